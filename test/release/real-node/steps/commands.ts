/** Commands that outlast their time or Temporal, that print passwords, and whose pods change before their rollback. */
import { it } from 'vitest';
import { API_VERSION } from '../../../../api/core/group.js';
import { poll } from '../../../support/poll.js';
import { BUSYBOX_IMAGE } from '../../../support/real-node/images.js';
import { PRODUCTS_IMAGE } from '../../../support/real-node/products.js';
import { createPlan, IN_SHOP, listActions, SHOP, site, startRun, waitForRun } from '../site.js';
import { killWorker } from './faults.js';
import { createInputSecret, createName, findWorkerPid, runAction, startPod, waitForAction } from './runs.js';

const inPod = async (pod: string, script: string) =>
  (
    await site.admin.shell(`kubectl exec -n plain ${pod} -- sh -ec "$SCRIPT"`, { env: { SCRIPT: script } })
  ).trim();
const query = (sql: string) => inPod('pg', `psql -Atc "${sql}"`);
const PG = { namespace: 'plain', name: 'pg' };

export async function startPostgres(): Promise<void> {
  await startPod('pg', {
    image: PRODUCTS_IMAGE,
    command: [
      'sh',
      '-ec',
      'cd /usr/lib/postgresql/*/bin; ./initdb -U postgres /tmp/data; exec ./postgres -k /tmp -D /tmp/data',
    ],
    env: Object.entries({ PGHOST: '/tmp', PGUSER: 'postgres', HOME: '/tmp' }).map(([name, value]) => ({
      name,
      value,
    })),
    securityContext: { runAsUser: 65_534 },
    readinessProbe: { exec: { command: ['psql', '-c', 'select 1'] }, periodSeconds: 2, timeoutSeconds: 10 },
  });
}

/** Starts 400 KB of SQL that pauses after its first line, and then deletes all but 1,000 of the rows, one by one. */
async function startDeletions(timeout: string): Promise<{ name: string; table: string }> {
  const [name, table] = [createName(), createName().replace('-', '_')];
  await query(
    `create table ${table} as select generate_series(1, 10000) as id; create index on ${table} (id)`,
  );
  const deletions = Array.from(
    { length: 9000 },
    (_, n) => `DELETE FROM ${table} WHERE id = ${1001 + n};   \n`,
  );
  await createInputSecret(name, `select pg_sleep(15); begin;\n${deletions.join('')}commit;`);
  await createPlan(name, {
    type: 'Exec',
    timeout,
    secrets: { sql: { secretKeyRef: { name, key: 'input' } } },
    exec: { pod: PG, command: ['psql', '-q', '-v', 'ON_ERROR_STOP=1'], stdin: '{{ .secrets.sql }}' },
  });
  await startRun(name);
  return { name, table };
}

const untilRows = (table: string, count: number) =>
  poll(
    () => query(`select count(*) from ${table}`),
    (found) => Number(found) === count,
  );

export function testPostgres(): void {
  it('gets all of 400 KB after its timeout', async ({ expect }) => {
    const { name, table } = await startDeletions('10s');
    expect(await waitForAction(name)).toMatchObject({ reason: 'Timeout', effect: 'Unknown' });
    await untilRows(table, 1000);
  });

  it('releases its lock after a timeout, although it goes on printing', async ({ expect }) => {
    await query('create table locked ()');
    const statements = [
      'begin; lock locked',
      'select pg_sleep(12)',
      'select generate_series(1, 200000)',
      'commit',
    ];
    const command = ['psql', ...statements.flatMap((sql) => ['-c', sql])];
    expect(await runAction({ type: 'Exec', timeout: '8s', exec: { pod: PG, command } })).toMatchObject({
      reason: 'Timeout',
    });
    expect(await query("set lock_timeout = '60s'; select count(*) from locked")).toMatch(/0$/);
  });

  it('shows its errors without passwords, and only to readers of Secrets in full', async ({ expect }) => {
    const [name, password] = [createName(), 'k3Jx9QpLm2Vb7ZtR4wYc'];
    await createInputSecret(`${name}-password`, password);
    await createInputSecret(`${name}-uri`, 'postgres://shop:Hd7%zK2@db/shop');
    const step = (own: string, key: string, command: string[], stdin: string) => ({
      name: own,
      type: 'Exec',
      emergency: { tolerateFailure: true },
      secrets: { value: { secretKeyRef: { name: `${name}-${key}`, key: 'input' } } },
      exec: { pod: PG, command, stdin },
    });
    const psql = ['psql', '-v', 'ON_ERROR_STOP=1'];
    await createPlan(name, [
      step('mistake', 'password', psql, "CREATE ROLE IF NOT EXISTS repl PASSWORD '{{ .secrets.value }}';"),
      step('uri', 'uri', ['sh', '-c', 'psql "$(cat)" -c "select 1"'], '{{ .secrets.value }}'),
      {
        name: 'check',
        type: 'Exec',
        exec: { pod: PG, command: ['psql', '-Atc', `select reverse('${[...password].reverse().join('')}')`] },
      },
    ]);
    await startRun(name, { spec: { runMode: 'Emergency', reason: 'test' } });
    const status = await waitForRun(name);
    expect(listActions(status)[0].message).toMatch(/last output: stderr .*syntax error/);
    const logs = await site.admin.shell(`drover logs ${name} ${IN_SHOP}`);
    const events = await site.admin.shell(`kubectl get events -n ${SHOP} -o json`);
    expect(logs).toMatch(/stderr +mistake in pg +ERROR: syntax error/);
    expect(events).not.toContain('syntax error');
    for (const part of [password.slice(0, 8), 'Hd7%zK2'])
      expect(JSON.stringify([status, logs, events])).not.toContain(part);
    const denied = await site.operator.run(`drover logs ${name} ${IN_SHOP}`);
    expect(denied).toMatchObject({
      code: 0,
      err: expect.stringContaining('skipping the output of failed commands'),
    });
  });
}

async function revert(name: string) {
  await site.operator.kube.create({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: { namespace: SHOP, name: `${name}-undo` },
    spec: { planRef: name, operationType: 'Revert', revertExecutionRef: name },
  });
  const { conditions } = await waitForRun(`${name}-undo`);
  return conditions?.find(({ type }) => type === 'FullyReverted');
}

async function createFence(role: string, exec: object, more: object = {}): Promise<string> {
  const name = createName();
  const pod = { namespace: 'plain', selector: { matchLabels: { role } } };
  await createPlan(name, {
    type: 'Exec',
    exec: { pod, command: ['touch', '/tmp/fenced'], ...exec },
    rollback: { exec: { pod, command: ['rm', '-f', '/tmp/fenced'], ...exec } },
    ...more,
  });
  return name;
}

const listFenced = async (pods: string[]) =>
  (await Promise.all(pods.map((pod) => inPod(pod, '[ ! -e /tmp/fenced ] || hostname')))).filter(Boolean);
const startPods = (pods: string[], role: string) =>
  Promise.all(pods.map((pod) => startPod(pod, { image: BUSYBOX_IMAGE }, { role })));

export function testRollbackPods(): void {
  it('fences the running pods beside one that is pending, and frees them', async ({ expect }) => {
    const pods = ['writer-0', 'writer-1', 'writer-2'];
    await startPods(pods, 'writer');
    await site.admin.shell(
      `kubectl run pending -n plain --image ${BUSYBOX_IMAGE} -l role=writer --overrides '{"spec":{"nodeSelector":{"no":"node"}}}'`,
    );
    const emergency = { timeout: '20s', retryLimit: 1, tolerateFailure: true };
    const name = await createFence('writer', { select: 'All' }, { emergency });
    await startRun(name, { spec: { runMode: 'Emergency', reason: 'test' } });
    expect(await waitForAction(name)).toMatchObject({
      reason: 'ToleratedInEmergency',
      message: expect.stringContaining('pod plain/pending is not running'),
    });
    expect(await listFenced(pods)).toEqual(pods);
    expect(await revert(name)).toMatchObject({ status: 'True' });
    expect(await listFenced(pods)).toEqual([]);
  });

  it('is not complete in the pod that has become the primary since', async ({ expect }) => {
    await Promise.all([startPods(['r0'], 'primary'), startPods(['r1'], 'replica')]);
    const name = await createFence('primary', {});
    await startRun(name);
    await waitForRun(name);
    await site.admin.shell(`
      kubectl label -n plain --overwrite pod r0 role=replica
      kubectl label -n plain --overwrite pod r1 role=primary`);
    expect(await revert(name)).toMatchObject({
      status: 'False',
      message: expect.stringContaining('the action ran in pod r0, but its rollback only in r1'),
    });
  });

  it('returns to the pod that Any has chosen, whatever its labels are', async ({ expect }) => {
    const pods = ['any-0', 'any-1'];
    await startPods(pods, 'any');
    const name = await createFence('any', { select: 'Any' });
    await startRun(name);
    const { outputs } = await waitForAction(name);
    await site.admin.shell(`kubectl label -n plain pod ${outputs?.exec?.pod} role-`);
    expect(await revert(name)).toMatchObject({ status: 'True' });
    expect(await listFenced(pods)).toEqual([]);
  });
}

export function testOutages(): void {
  it('of the worker leaves psql all of 400 KB', async ({ expect }) => {
    const { name, table } = await startDeletions('5m');
    await poll(
      () => query("select count(*) from pg_stat_activity where wait_event = 'PgSleep'"),
      (count) => count === '1',
    );
    await killWorker(await findWorkerPid());
    expect(await waitForAction(name)).toMatchObject({ reason: 'CommandResultLost' });
    await untilRows(table, 1000);
  });

  it('of Temporal loses no result [S11.5]', async ({ expect }) => {
    const name = createName();
    const code = 'echo >> /tmp/starts; for i in $(seq 60); do seq 3000; sleep 1; done; echo done >&2';
    await createPlan(name, {
      type: 'Exec',
      exec: { pod: PG, command: ['sh', '-c', code] },
      outputs: { end: 'stderr' },
    });
    await startRun(name);
    await poll(() => inPod('pg', 'ls /tmp | grep starts || :'), Boolean);
    await site.admin.shell('pid=$(pgrep -x temporal); kill -STOP "$pid"; sleep 20; kill -CONT "$pid"');
    expect(await waitForAction(name)).toMatchObject({
      phase: 'Succeeded',
      outputs: { values: { end: 'done' } },
    });
    expect(await inPod('pg', 'wc -l < /tmp/starts')).toBe('1');
  });
}

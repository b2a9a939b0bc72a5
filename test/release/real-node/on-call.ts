/** What the on-call pages describe, with only the operator role and the documented values. */
import { request } from 'undici';
import { it } from 'vitest';
import { GROUP } from '../../../api/core/group.js';
import { formatTopic, WRITE_HEADER } from '../../../components/console/protocol.js';
import type { StreamMessage } from '../../../components/console/protocol.js';
import type { KubeObject } from '../../../kube/object.js';
import { packageVersion } from '../../../runtime/package-version.js';
import { poll } from '../../support/poll.js';
import { createPlan, IN_SHOP, SHOP, site, startRun, SYSTEM, waitForRun } from './site.js';
import { runTerraform } from './terraform.js';

const WAIT = { type: 'Wait', wait: { duration: '1s' } };
/** `console.url` in values.yaml. */
const CONSOLE = new URL('http://localhost:8480');

const drover = (args: string): Promise<string> => site.operator.shell(`drover ${args} ${IN_SHOP} 2>&1`);

/** Signs in to the console as the operator, and returns what the Events tab of a run receives first. */
async function readConsoleEvents(name: string): Promise<StreamMessage | undefined> {
  const url = `http://127.0.0.1:${await site.node.forward({ namespace: SYSTEM, name: 'drover-console', port: 80 })}`;
  const { host, origin } = CONSOLE;
  const session = await request(`${url}/api/sign-in/token`, {
    method: 'POST',
    headers: { host, origin, 'content-type': 'application/json', [WRITE_HEADER]: '1' },
    body: JSON.stringify({ token: site.operator.token }),
  });
  const reply = await session.body.text();
  if (session.statusCode >= 300) throw new Error(`cannot sign in to the console: ${reply}`);
  const cookie = [session.headers['set-cookie'] ?? []]
    .flat()
    .map((each) => each.split(';')[0])
    .join('; ');
  const topic = formatTopic({
    type: 'events',
    group: GROUP,
    plural: 'drplanexecutions',
    namespace: SHOP,
    name,
  });
  const { body } = await request(`${url}/api/stream`, { query: { topic }, headers: { host, cookie } });
  let received = '';
  for await (const chunk of body.setEncoding('utf8')) {
    received += String(chunk);
    const [, message] = /^data: (.*"topic".*)\n/m.exec(received) ?? [];
    if (message !== undefined) return JSON.parse(message) as StreamMessage;
  }
  return undefined;
}

export function testOnCall(): void {
  it('the operator checks a plan, runs it after a preflight, and reads its Events', async ({ expect }) => {
    await createPlan('checked', WAIT, { readiness: {} });
    await drover('ready checked --now');
    await drover('run checked --name checked --preflight --yes --watch');
    const listEvents = () =>
      site.admin.kube.list<KubeObject & { reason: string }>(
        { apiVersion: 'v1', kind: 'Event' },
        { namespace: SHOP, fieldSelector: 'involvedObject.kind=DRPlanExecution,involvedObject.name=checked' },
      );
    const { reason } = (await poll(listEvents, ({ items }) => items.length > 0)).items[0]!;
    expect(await drover('logs checked')).toContain(reason);
    expect(JSON.stringify(await readConsoleEvents('checked'))).toContain(reason);
  });

  it('the operator reads the installed version', async ({ expect }) => {
    expect(await drover('version')).toContain(`bridge: ${packageVersion()}`);
  });

  it('the operator reads the log of a Terraform run that applied in a pod', async ({ expect }) => {
    const status = await runTerraform('standby', { resources: { requests: { cpu: '200m' } } });
    expect(status.phase, status.message).toBe('applied');
    // This entry stands in for an Ingress.
    await site.admin.shell(
      `kubectl get service drover-server -n ${SYSTEM} -o jsonpath='{.spec.clusterIP} drover-server.${SYSTEM}.svc{"\\n"}' >> /etc/hosts`,
    );
    expect(await drover('tf logs standby --server-ca server-pki/ca.crt')).toContain('terraform_data.standby');
  });

  it.for(['get secrets', 'impersonate serviceaccounts/shop-dr', 'patch drplans', 'create pods'])(
    'the operator cannot %s',
    async (permission, { expect }) => {
      for (const namespace of [SHOP, SYSTEM])
        expect((await site.operator.run(`kubectl auth can-i ${permission} -n ${namespace}`)).out).toBe(
          'no\n',
        );
    },
  );

  it('a run measures the replication lag', async ({ expect }) => {
    await site.admin.shell(`kubectl create configmap sync -n ${SHOP} --from-literal at=2020-01-01T00:00:00Z`);
    const manifestRef = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      namespace: SHOP,
      name: 'sync',
      jsonPath: '{.data.at}',
    };
    await createPlan('lag', WAIT, {
      readiness: { gate: false, interval: '30m' },
      objectives: { rpo: '5m', lastSyncFrom: { manifestRef } },
    });
    await startRun('lag');
    const { conditions } = await waitForRun('lag');
    expect(conditions).toContainEqual(expect.objectContaining({ reason: 'RPOMissed' }));
  });
}

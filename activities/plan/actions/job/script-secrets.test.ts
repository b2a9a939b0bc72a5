import { expect, it } from 'vitest';
import { withoutQuotedOutput } from '../../../../api/core/quoted-output.js';
import type { Action } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { runStep } from '../../pods/testing/run-step.js';
import type { StepOptions } from '../../pods/testing/run-step.js';

const script: Action = {
  name: 'promote',
  type: 'Job',
  secrets: { pw: { secretKeyRef: { name: 'db', key: 'key' } } },
  job: { script: { image: 'a', source: 'true', env: { PW: '{{ .secrets.pw }}' } } },
};

/** A cluster in which every Job ends at once, with this text in its log and its termination message. */
function createCluster(exitCode: number, text: string, log = text) {
  const source = { kind: 'Secret', metadata: { name: 'db' }, data: { key: btoa('canary-old') } };
  const objects: KubeObject[] = [source];
  const find = ({ kind, name }: Partial<ObjectKey>) =>
    objects.find((one) => one.kind === kind && one.metadata.name === name);
  const pod = {
    kind: 'Pod',
    metadata: { name: 'pod' },
    status: {
      phase: exitCode === 0 ? 'Succeeded' : 'Failed',
      containerStatuses: [{ name: 'script', state: { terminated: { exitCode, message: text } } }],
    },
  };
  const kube = {
    now: Date.now,
    get: (key: ObjectKey) => Promise.resolve(find(key)),
    list: ({ kind }: ObjectKey) =>
      Promise.resolve({ metadata: {}, items: [pod, ...objects].filter((one) => one.kind === kind) }),
    text: () => Promise.resolve(log),
    patch: () => Promise.resolve({}),
    create({ kind, metadata, ...rest }: KubeObject, { dryRun = false }) {
      if (find({ kind, name: metadata.name }) !== undefined)
        return Promise.reject(new KubeError('exists', { code: 409, reason: 'AlreadyExists' }));
      const status = { conditions: [{ type: exitCode === 0 ? 'Complete' : 'Failed', status: 'True' }] };
      const stored = { kind, ...rest, metadata: { ...metadata, uid: 'uid' }, status };
      if (!dryRun) objects.push(stored);
      return Promise.resolve(stored);
    },
  } as unknown as KubeClient;
  const run = (options: StepOptions = {}, more: Partial<Action> = {}) =>
    runStep(kube, { ...script, ...more }, { task: { name: 'promote' }, ...options });
  return { source, objects, run };
}

const REPEATED = { attempt: { isRepeated: true } };
const OUTPUTS = { outputs: { all: 'result' } };

it('starts no script whose variables would come from a Secret that it did not create [S11.7]', async () => {
  const { objects, run } = createCluster(0, '');
  await run();
  expect(objects.map(({ kind }) => kind)).toEqual(['Secret', 'Job', 'Secret']);
  objects.splice(1, 1);
  expect(await run()).toMatchObject({ kind: 'failed', reason: 'NotOurs', effect: 'None' });
  expect(objects.map(({ kind }) => kind)).toEqual(['Secret', 'Secret']);
});

it('follows its Job after a restart, and reports its log and its outputs [S11.7]', async () => {
  const [failing, passing] = [createCluster(1, 'denied: canary-old'), createCluster(0, 'done')];
  await Promise.all([failing.run(), passing.run({}, OUTPUTS)]);
  expect((await failing.run(REPEATED)).message).toContain('denied: [redacted]');
  expect(await passing.run(REPEATED, OUTPUTS)).toMatchObject({ outputs: { values: { all: 'done' } } });
});

it('treats the log and the termination message of any Job like the output of a command [S11.15]', async () => {
  const { objects, run } = createCluster(
    1,
    'no quorum {"token": "canary-a"}',
    'to postgres://u:canary-b@db/x',
  );
  const { message = '' } = await run(
    {},
    { secrets: undefined, job: { script: { image: 'a', source: 'true' } } },
  );
  const [stdout, stderr] = ['to postgres://u:[redacted]@db/x', 'no quorum {"token": "[redacted]"}'];
  expect(message).toContain(`; last output: ${stderr}; last log lines: ${stdout}`);
  expect(withoutQuotedOutput(message)).toMatch(/exited 1; its output is in the status$/);
  const { data } = objects.at(-1) as KubeObject & { data: { 'record.json': string } };
  expect(JSON.parse(atob(data['record.json']))).toHaveProperty('pods', [{ pod: 'pod', stdout, stderr }]);
});

it('redacts a secret that a script declares and does not receive [S11.10]', async () => {
  const { run } = createCluster(1, 'denied: canary-old');
  const job = { script: { image: 'a', source: 'true' } };
  for (const options of [{}, REPEATED])
    expect((await run(options, { job })).message).toContain('denied: [redacted]');
});

it.each([
  ['rotated', 0, 'OutputFailed'],
  ['rotated', 1, 'JobFailed'],
  ['deleted', 0, 'OutputFailed'],
  ['deleted', 1, 'JobFailed'],
])('reports no old value of a %s Secret after exit code %i [S11.10]', async (change, exitCode, reason) => {
  const { source, objects, run } = createCluster(exitCode, 'canary-old');
  await run({}, OUTPUTS);
  if (change === 'deleted') objects.shift();
  else source.data.key = btoa('another');
  const results = [await run(REPEATED, OUTPUTS), await run({ method: 'settle' }, OUTPUTS)];
  expect(results).toMatchObject([{ reason }, { reason }]);
  expect(JSON.stringify(results)).not.toContain('canary');
});

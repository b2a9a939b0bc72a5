/** What only a kubelet does to pods: probes, evictions, mounts, image pulls and memory limits. */
import type { V1Container, V1Deployment, V1Pod } from '@kubernetes/client-node';
import { it } from 'vitest';
import type { KubeObject } from '../../../kube/object.js';
import { poll } from '../../support/poll.js';
import { BUSYBOX_IMAGE } from '../../support/real-node/images.js';
import { createPlan, SHOP, site, startRun, SYSTEM, waitForRun } from './site.js';
import { describeWait, runTerraform } from './terraform.js';

interface FailingJob {
  name: string;
  script: string;
  timeout?: string;
  restartPolicy?: string;
  spec?: object;
  /** Mounted at /data. */
  volume?: object;
  /** What the action's message must have. */
  causes: RegExp[];
}

const HANG = 'echo waiting for a lock; sleep 999';
const FAILING_JOBS: FailingJob[] = [
  { name: 'hung', script: HANG, timeout: '60s', causes: [/waiting for a lock/] },
  {
    name: 'deadline',
    script: HANG,
    spec: { activeDeadlineSeconds: 45 },
    causes: [/DeadlineExceeded/, /waiting for a lock/],
  },
  {
    name: 'restarts',
    script: 'echo wrong password; exit 6',
    restartPolicy: 'OnFailure',
    spec: { backoffLimit: 1 },
    causes: [/exited 6/, /wrong password/],
  },
  {
    name: 'volume',
    script: 'true',
    timeout: '60s',
    volume: { secret: { secretName: 'absent' } },
    causes: [/FailedMount/, /secret "absent" not found/],
  },
  {
    name: 'evicted',
    script: 'head -c 20000000 /dev/zero > /data/x; sleep 999',
    volume: { emptyDir: { sizeLimit: '1Mi' } },
    causes: [/Evicted|was evicted/, /exceeds the limit "1Mi"/],
  },
  {
    name: 'long-lines',
    script: 'printf "%0900d\\n" `seq 30`; echo disk full; exit 1',
    causes: [/exited 1/, /disk full/],
  },
];

const SLOW_STARTS: { component: string; cause: string; change: (container: V1Container) => void }[] = [
  {
    component: 'bridge',
    cause: 'has a tenth of a CPU',
    change: (container) => (container.resources = { limits: { cpu: '100m', memory: '512Mi' } }),
  },
  {
    // A fast machine starts even a throttled bridge before the third liveness probe.
    component: 'console',
    cause: 'does not listen for a minute',
    change: ({ args }) =>
      args?.unshift('--import=data:text/javascript,await new Promise((done) => setTimeout(done, 60000))'),
  },
];

function buildJobAction({
  script,
  timeout = '4m',
  restartPolicy = 'Never',
  spec,
  volume = { emptyDir: {} },
}: FailingJob): object {
  const container = {
    name: 'main',
    image: BUSYBOX_IMAGE,
    command: ['sh', '-c', script],
    // A pod without requests starves on a busy node.
    resources: { requests: { cpu: '30m' } },
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const pod = {
    restartPolicy,
    terminationGracePeriodSeconds: 3,
    containers: [container],
    volumes: [{ name: 'data', ...volume }],
  };
  return {
    type: 'Job',
    timeout,
    job: { namespace: SHOP, template: { spec: { backoffLimit: 0, ...spec, template: { spec: pod } } } },
  };
}

export function testPodProblems(): void {
  it.for(FAILING_JOBS)('the Job $name fails with its cause', async (job, { expect }) => {
    await createPlan(job.name, buildJobAction(job));
    await startRun(job.name);
    const { phase, stageStatuses } = await waitForRun(job.name);
    expect(phase).toBe('Failed');
    const message = stageStatuses?.[0]?.workflowExecutions?.[0]?.actionStatuses?.[0]?.message;
    for (const cause of job.causes) expect(message).toMatch(cause);
  });

  it('a Terraform run reports an image that cannot be pulled', async ({ expect }) => {
    const cause = /ImagePullBackOff|ErrImagePull/;
    const status = await runTerraform('typo', { image: 'localhost/missing:1' }, (current) =>
      cause.test(describeWait(current)),
    );
    expect(describeWait(status)).toMatch(cause);
    expect(describeWait(status)).toContain('localhost/missing:1');
  });

  it('a Terraform run reports that its container ran out of memory', async ({ expect }) => {
    // Enough to start the container, and too little for the runner. With a little more, only the engine may fail.
    const status = await runTerraform('small', {
      resources: { requests: { cpu: '100m' }, limits: { memory: '12Mi' } },
    });
    expect(status.message).toMatch(/OOMKilled/);
  });

  it.for(SLOW_STARTS)(
    'a $component that $cause starts without a restart',
    async ({ component, change }, { expect }) => {
      const { kube } = site.admin;
      const deployment = await kube.get<KubeObject & V1Deployment>({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        namespace: SYSTEM,
        name: `drover-${component}`,
      });
      const spec = deployment!.spec!.template.spec!;
      change(spec.containers[0]!);
      // Without labels, the copy receives no requests of the other tests.
      const metadata = { namespace: SYSTEM, name: `slow-${component}` };
      const pod = { apiVersion: 'v1', kind: 'Pod' };
      await kube.create({ ...pod, metadata, spec });
      const container = await poll(
        async () =>
          (await kube.get<KubeObject & V1Pod>({ ...pod, ...metadata }))?.status?.containerStatuses?.[0],
        (status) => status !== undefined && (status.ready || status.restartCount > 0),
        5 * 60_000,
      );
      await kube.delete({ ...pod, ...metadata });
      expect(container).toMatchObject({ ready: true, restartCount: 0 });
    },
  );
}

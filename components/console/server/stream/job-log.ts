/** The log of a Job action, read with the user's own permissions on pods (O10.16). */
import { errorMessage } from '../../../../api/core/errors.js';
import { API_VERSION, LABELS } from '../../../../api/core/group.js';
import { isLivePod, selectPodLog, type DiagnosedPod } from '../../../../api/core/pod-status.js';
import { positionLabel } from '../../../../api/plan/naming.js';
import { findActionStatus } from '../../../../api/plan/progress.js';
import type { ActionAddress } from '../../../../api/plan/snapshot/run.js';
import { parsePosition } from '../../../../api/plan/steering/request.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { locateJob, type JobLocation } from '../../../../api/plan/view/job-location.js';
import { KubeError } from '../../../../kube/error.js';
import type { KubeMeta } from '../../../../kube/object.js';
import type { JobLogGap, JobLogState, TopicMessage } from '../../protocol.js';
import { createObjectReader } from '../cluster/read.js';
import { notFound } from '../http.js';
import { MAX_LOG_BYTES, MAX_LOG_LINES, readLogTail } from './log-tail.js';
import { pollState } from './poll.js';
import type { TopicRequest } from './source.js';

/** Polling follows a restarted container and a Job's next pod, which a followed log would not. */
const POLL_MS = 2000;

type Pod = DiagnosedPod & { metadata: KubeMeta };

export async function* streamJobLog(request: TopicRequest): AsyncGenerator<TopicMessage<JobLogState>> {
  const { user, topic, location, signal } = request;
  const { action, ...position } = parsePosition(topic.step) ?? { stage: 0, workflow: 0 };
  if (location.kind.kind !== 'DRPlanExecution' || action === undefined)
    throw notFound('Only a Job action of an execution has this log. Correct the address.');
  const at = { ...position, action };
  const read = createObjectReader(user);
  const key = {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    namespace: topic.namespace ?? '',
    name: topic.name,
  } as const;
  let job: JobLocation | undefined;
  /** The version of a finished pod whose log has been read. */
  let finished: string | undefined;

  async function readState(previous: JobLogState | undefined): Promise<JobLogState> {
    const run = await read<DRPlanExecution>(key);
    const status = findActionStatus(run?.status?.stageStatuses ?? [], at);
    if (run === undefined || status === undefined) throw notFound('The execution has no such action.');
    job ??= await locateJob(run, at, read);
    if (job.isRemote) return withGap('OtherCluster');
    const namespace = status.outputs?.jobRef?.namespace ?? job.namespace;
    try {
      const pod = await findNewestPod(request, { run, at, namespace });
      if (pod === undefined) return withGap(status.outputs?.jobRef === undefined ? 'NoPod' : 'PodGone');
      const version = `${pod.metadata.uid}/${pod.metadata.resourceVersion}`;
      if (previous !== undefined && version === finished) return previous;
      const state = await readPodLog(request, pod);
      finished = isLivePod(pod) ? undefined : version;
      return state ?? withGap('NotStarted');
    } catch (error) {
      // The API server relays the errors of a dead node, which are no outage of the page.
      if (!(error instanceof KubeError) || error.code === 401) throw error;
      finished = undefined;
      return withGap('Unreadable', error.message);
    }
  }
  yield* pollState(readState, POLL_MS, signal);
}

const withGap = (gap: JobLogGap, cause?: string): JobLogState => ({ lines: [], gaps: [gap], cause });

async function findNewestPod(
  { user, signal }: TopicRequest,
  { run, at, namespace }: { run: DRPlanExecution; at: ActionAddress; namespace: string },
): Promise<Pod | undefined> {
  const owner = run.status?.continues?.origin ?? run.metadata.uid;
  const { items } = await user.api.json<{ items: Pod[] }>({
    method: 'GET',
    path: `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods`,
    query: { labelSelector: `${LABELS.execution}=${owner},${LABELS.action}=${positionLabel(at)}` },
    signal,
  });
  const createdAt = ({ metadata }: Pod): string => metadata.creationTimestamp ?? '';
  return items.sort((a, b) => createdAt(a).localeCompare(createdAt(b))).at(-1);
}

/** Returns undefined if no container has started. */
async function readPodLog({ user, signal }: TopicRequest, pod: Pod): Promise<JobLogState | undefined> {
  const selected = selectPodLog(pod);
  if (selected === undefined) return undefined;
  const { namespace = '', name } = pod.metadata;
  const body = await user.api.stream({
    method: 'GET',
    path: `/api/v1/namespaces/${namespace}/pods/${name}/log`,
    // One more line than is kept shows whether the start is missing.
    query: { ...selected, tailLines: MAX_LOG_LINES + 1, limitBytes: MAX_LOG_BYTES },
    headers: { accept: 'text/plain, */*' },
    signal,
  });
  const tail = await readLogTail(body).catch((error: unknown) => {
    throw new KubeError(`the log broke off: ${errorMessage(error)}`, { code: 0, reason: 'Unreachable' });
  });
  return { source: { namespace, pod: name, container: selected.container }, ...tail };
}

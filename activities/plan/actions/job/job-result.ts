/** Reads the termination message of a completed Job, from which its declared outputs are computed (S8.2). */
import { parseJsonForCel } from '../../../../api/core/expressions/cel-json.js';
import { isRetryable, KubeError } from '../../../../kube/error.js';
import type { PermanentFailure, RetryableFailure } from '../../../core/attempt-failure.js';
import type { Attempt, OutputSource } from '../../attempt/handler.js';
import { listJobPods } from './job-state.js';
import type { Job } from './job-state.js';
import type { Pod } from '../../../core/pod-diagnosis.js';

const READ_TIMEOUT_MS = 10_000;
/** The kubelet keeps only this much of one container's message, and less if the pod has more than three. */
const CONTAINER_MESSAGE_BYTES = 4096;
const POD_MESSAGE_BYTES = 12 * 1024;

export async function readJobResult(
  job: Job,
  { kube, identity }: Attempt,
): Promise<{ kind: 'succeeded'; source: OutputSource } | PermanentFailure | RetryableFailure> {
  const failure = (why: string) =>
    ({
      reason: 'OutputFailed',
      message: `Job ${job.metadata.namespace}/${job.metadata.name} completed, but its result cannot be read: ${why}`,
      effect: 'Done',
    }) as const;
  try {
    // A cancellation must not lose the result of a Job that has completed.
    const found = findResult(await listJobPods(kube, job, { signal: AbortSignal.timeout(READ_TIMEOUT_MS) }));
    return 'why' in found
      ? { kind: 'failed', ...failure(found.why) }
      : { kind: 'succeeded', source: toSource(found.result) };
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return isRetryable(error)
      ? { kind: 'retry', ...failure(error.message), round: 'Unclear' }
      : { kind: 'failed', ...failure(`${error.message}; grant ${identity} list on pods`) };
  }
}

/** Containers without a message do not count, so that helpers in the pod and other pods need not write one. */
function findResult(pods: readonly Pod[]): { result: string } | { why: string } {
  const succeeded = pods.filter(({ status }) => status?.phase === 'Succeeded');
  if (succeeded.length === 0) return { why: 'its pods are gone' };
  const messages = new Set<string>();
  for (const { status: { containerStatuses = [], initContainerStatuses = [] } = {} } of succeeded) {
    const share = Math.floor(POD_MESSAGE_BYTES / (containerStatuses.length + initContainerStatuses.length));
    const limit = Math.min(CONTAINER_MESSAGE_BYTES, share);
    for (const { name, state } of containerStatuses) {
      const message = state?.terminated?.message ?? '';
      if (Buffer.byteLength(message) >= limit)
        return {
          why: `the termination message of container ${name} has ${limit} bytes, so Kubernetes may have truncated it; write less`,
        };
      if (message !== '') messages.add(message);
    }
  }
  const [result = ''] = messages;
  return messages.size > 1
    ? {
        why: `its containers wrote ${messages.size} different termination messages; let only one write to /dev/termination-log`,
      }
    : { result: result.replace(/\r?\n$/, '') };
}

function toSource(result: string): OutputSource {
  const json = parseJsonForCel(result);
  const found = result === '' ? 'empty; write it to /dev/termination-log' : 'not JSON, so resultJson is null';
  return {
    variables: { result, resultJson: json ?? null },
    explain: (error, expression) =>
      json === undefined && /\bresultJson\b/.test(expression) ? `the termination message is ${found}` : error,
  };
}

/** Treats the log and the termination message of a Job's pod like the output of a command (S11.15). */
import { findFailedRun, formatLastLines } from '../../../../api/core/pod-status.js';
import { LAST_LOG_LINES, LAST_OUTPUT } from '../../../../api/core/quoted-output.js';
import type { Redactor } from '../../../../api/core/redact.js';
import type { PodStreams } from '../../../../api/plan/actions/failure-streams.js';
import { explainPod, readPodLog, toLogEvidence } from '../../../core/pod-diagnosis.js';
import type { Evidence, Pod, PodReader } from '../../../core/pod-diagnosis.js';
import { redactStream } from '../../pods/failure-streams.js';

/**
 * The cause ends with both, so that Events leave them out. `output` has the log as stdout and the message as stderr.
 *
 * @param options.log the pod's log, if that was read earlier
 */
export async function explainJobPod(
  reader: PodReader,
  pod: Pod,
  { log, redact = (text) => text }: { log: Evidence | undefined; redact: Redactor | undefined },
): Promise<{ cause: string; output: PodStreams | undefined }> {
  const read = log ?? (await readPodLog(reader, pod));
  const clean = (text = ''): string => (text === '' ? '' : redactStream(text, redact));
  const stdout = clean(read.kind === 'read' ? read.tail : '');
  const stderr = clean(findFailedRun(pod)?.message);
  const evidence = read.kind === 'read' ? toLogEvidence(stdout) : read;
  const explained = await explainPod(reader, withoutTerminationMessages(pod), evidence);
  const message = formatLastLines(stderr);
  // With terminationMessagePolicy FallbackToLogsOnError, the message repeats the log.
  const quote = message === '' || stdout.trim() === stderr.trim() ? '' : `; ${LAST_OUTPUT}: ${message}`;
  const at = explained.indexOf(`; ${LAST_LOG_LINES}: `);
  return {
    cause: at < 0 ? explained + quote : explained.slice(0, at) + quote + explained.slice(at),
    output: `${stdout}${stderr}`.trim() === '' ? undefined : { pod: pod.metadata.name, stdout, stderr },
  };
}

function withoutTerminationMessages(pod: Pod): Pod {
  const copy = structuredClone(pod);
  const { initContainerStatuses = [], containerStatuses = [] } = copy.status ?? {};
  for (const { state, lastState } of [...initContainerStatuses, ...containerStatuses])
    for (const end of [state?.terminated, lastState?.terminated]) delete end?.message;
  return copy;
}

/**
 * Adds a pod's log and Events to what its status shows (S3.28). A read that fails never fails the diagnosis: the result
 * names what is missing, and the permission if that is the cause.
 */
import { errorMessage } from '../../api/core/errors.js';
import {
  describeBlockedPod,
  describePodStatus,
  formatLastLines,
  selectPodLog,
} from '../../api/core/pod-status.js';
import type { DiagnosedPod, LogSource } from '../../api/core/pod-status.js';
import { cutText, printable } from '../../api/core/text.js';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { LAST_LOG_LINES } from '../../api/core/quoted-output.js';

export type Pod = KubeObject &
  DiagnosedPod & { spec?: { containers?: unknown[]; terminationGracePeriodSeconds?: number } };

/** The reads of one diagnosis, which share a time limit. */
export interface PodReader {
  kube: KubeClient;
  namespace: string;
  signal: AbortSignal;
}

const DIAGNOSIS_TIMEOUT_MS = 5000;
const MAX_LOG_LINES = 100;
const MAX_QUOTED_LINES = 10;
const MAX_LOG_BYTES = 256 * 1024;
/** The kubelet sends its own errors in place of the log, with status 200. They name the container's ID or its log file. */
const KUBELET_LOG_ERROR =
  /^(unable to retrieve container logs for |failed to [\w ]+ "[^"]*_[\da-f-]{36}\/[^"/]+\/\d+\.log": )/;
const MAX_ERROR_CHARACTERS = 200;
/** A younger pod is probably just starting. */
const SLOW_START_MS = 30_000;

export const createPodReader = (kube: KubeClient, namespace = 'default'): PodReader => ({
  kube,
  namespace,
  signal: AbortSignal.timeout(DIAGNOSIS_TIMEOUT_MS),
});

/** `text` fits into a message. `tail` is the end of a log as it was read. */
export type Evidence = { kind: 'read'; text: string; tail?: string } | { kind: 'unread'; why: string };

const PERMISSIONS = { pods: 'list on pods', log: 'get on pods/log', Events: 'list on events' } as const;

export function describeFailedRead(
  { namespace }: PodReader,
  what: keyof typeof PERMISSIONS,
  error: unknown,
): string {
  const why =
    error instanceof KubeError && error.code === 403
      ? `grant ${PERMISSIONS[what]} in namespace ${namespace}`
      : cutText(printable(errorMessage(error)), MAX_ERROR_CHARACTERS, '…');
  return `its ${what} could not be read (${why})`;
}

/** Reads the end of the log that is most likely to show the cause. The text is empty if there is no such log. */
export async function readPodLog(reader: PodReader, pod: Pod): Promise<Evidence> {
  const source = selectPodLog(pod);
  if (source === undefined) return { kind: 'read', text: '' };
  try {
    let text = await readLog(reader, pod, { ...source, tailLines: MAX_LOG_LINES });
    // The byte limit drops the last line, which matters most.
    if (Buffer.byteLength(text) >= MAX_LOG_BYTES)
      text = await readLog(reader, pod, { ...source, tailLines: 1 });
    if (KUBELET_LOG_ERROR.test(text))
      return { kind: 'unread', why: 'the node has removed its log, or cannot read it' };
    return toLogEvidence(text);
  } catch (error) {
    return { kind: 'unread', why: describeFailedRead(reader, 'log', error) };
  }
}

export const toLogEvidence = (tail: string): Evidence => ({
  kind: 'read',
  text: formatLastLines(tail.trimEnd().split('\n').slice(-MAX_QUOTED_LINES).join('\n')),
  tail,
});

/** @throws KubeError */
export const readLogStart = (reader: PodReader, pod: Pod, container: string): Promise<string> =>
  readLog(reader, pod, { container, previous: false });

const readLog = (
  { kube, namespace, signal }: PodReader,
  { metadata }: Pod,
  query: LogSource & { tailLines?: number },
): Promise<string> =>
  kube.text(
    {
      method: 'GET',
      path: `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(metadata.name)}/log`,
      query: { ...query, limitBytes: MAX_LOG_BYTES },
      headers: { accept: 'text/plain, */*' },
      signal,
    },
    MAX_LOG_BYTES,
  );

interface Event extends KubeObject {
  reason?: string;
  message?: string;
  lastTimestamp?: string | null;
}

const timeOf = ({ lastTimestamp, metadata }: Event): string =>
  lastTimestamp ?? metadata.creationTimestamp ?? '';

/** Quotes the latest matching Event. The text is empty if there is none after the given time. */
async function readLatestEvent(reader: PodReader, fieldSelector: string, after = ''): Promise<Evidence> {
  const { kube, namespace, signal } = reader;
  try {
    const { items } = await kube.list<Event>(
      { apiVersion: 'v1', kind: 'Event' },
      { namespace, fieldSelector, signal },
    );
    const latest = items.sort((a, b) => timeOf(a).localeCompare(timeOf(b))).at(-1);
    const isCurrent = latest !== undefined && timeOf(latest) > after;
    return { kind: 'read', text: isCurrent ? printable(`${latest.reason}: ${latest.message}`) : '' };
  } catch (error) {
    return { kind: 'unread', why: describeFailedRead(reader, 'Events', error) };
  }
}

/** The kubelet reports a volume or network that it cannot set up only in Events. */
const isBeingCreated = (pod: Pod): boolean =>
  pod.status?.phase === 'Pending' && describeBlockedPod(pod) === undefined && selectPodLog(pod) === undefined;

const readKubeletWarning = (reader: PodReader, { metadata }: Pod): Promise<Evidence> =>
  readLatestEvent(reader, `involvedObject.uid=${metadata.uid},type=Warning,reason!=FailedScheduling`);

function describeWithEvidence(pod: Pod, label: string, evidence: Evidence): string {
  const summary = describePodStatus(pod);
  if (evidence.kind === 'unread') return `${summary}; ${evidence.why}`;
  // With terminationMessagePolicy FallbackToLogsOnError, the summary already ends with the log.
  return evidence.text === '' || summary.endsWith(`: ${evidence.text})`)
    ? summary
    : `${summary}; ${label}: ${evidence.text}`;
}

/**
 * Explains in one line why a pod failed or did not finish.
 *
 * @param log its log, if that was read earlier
 */
export const explainPod = async (reader: PodReader, pod: Pod, log?: Evidence): Promise<string> =>
  isBeingCreated(pod)
    ? describeWithEvidence(pod, 'last warning', await readKubeletWarning(reader, pod))
    : describeWithEvidence(pod, LAST_LOG_LINES, log ?? (await readPodLog(reader, pod)));

/** Explains why one of the pods does not start. Returns undefined if all are running or starting normally. */
export async function explainUnstartedPods(
  reader: PodReader,
  pods: readonly Pod[],
): Promise<string | undefined> {
  const blocked = pods.map(describeBlockedPod).find(Boolean);
  const pod = pods.find(isBeingCreated);
  if (blocked !== undefined || pod === undefined) return blocked;
  const warning = await readKubeletWarning(reader, pod);
  const isSlow = reader.kube.now() - Date.parse(pod.metadata.creationTimestamp ?? '') > SLOW_START_MS;
  const hasWarning = warning.kind === 'read' && warning.text !== '';
  return hasWarning || isSlow ? describeWithEvidence(pod, 'last warning', warning) : undefined;
}

/**
 * Quotes a Job's latest FailedCreate Event, unless a pod has been created since.
 *
 * @param pods the Job's pods, including terminated ones
 */
export async function explainFailedCreate(
  reader: PodReader,
  { name, uid }: KubeObject['metadata'],
  pods: readonly Pod[],
): Promise<string | undefined> {
  const job =
    uid === undefined ? `involvedObject.kind=Job,involvedObject.name=${name}` : `involvedObject.uid=${uid}`;
  const lastCreated = pods
    .map(({ metadata }) => metadata.creationTimestamp ?? '')
    .sort()
    .at(-1);
  const event = await readLatestEvent(reader, `${job},reason=FailedCreate`, lastCreated);
  if (event.kind === 'unread') return pods.length === 0 ? `it has no pods, and ${event.why}` : undefined;
  return event.text === '' ? undefined : `it cannot create pods (${event.text})`;
}

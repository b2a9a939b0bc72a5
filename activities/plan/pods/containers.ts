/** Finds the containers in which an Exec runs (S11.2). */
import { randomInt } from 'node:crypto';
import { isLivePod } from '../../../api/core/pod-status.js';
import { formatFieldValue } from '../../../api/core/schemas/fields.js';
import { formatTruncatedList } from '../../../api/core/text.js';
import type { ExecAction } from '../../../api/plan/actions/exec.js';
import { renderSelector } from '../../../api/plan/template/render-selector.js';
import { listPages } from '../../../kube/pages.js';
import type { PodCommand } from '../../../kube/pods/pod-exec.js';
import type { RetryableFailure } from '../../core/attempt-failure.js';
import type { KubeFailure } from '../../core/kube-errors.js';
import type { Pod } from '../../core/pod-diagnosis.js';
import { refuseAction } from '../attempt/failure.js';
import type { Attempt } from '../attempt/handler.js';
import { POD_TYPE, checkNamespaceAccess, checkReachablePod, renderObjectName } from './pod-access.js';
import type { PodContext } from './pod-access.js';

export type FoundContainer = Pick<PodCommand, 'pod' | 'container'> & { node: string };

export interface FoundContainers {
  containers: FoundContainer[];
  /** The selected pods in which no command can start. */
  unreached: { pod: string; result: KubeFailure }[];
}

/** The pods to which a rollback returns. Unless they are required, the selector replaces those that do not come back. */
export interface PodPreference {
  names: readonly string[];
  isRequired: boolean;
}

const DEFAULT_CONTAINER = 'kubectl.kubernetes.io/default-container';
const MAX_LISTED = 8;

const notRunning = (message: string): RetryableFailure => ({
  kind: 'retry',
  reason: 'PodNotRunning',
  message,
  round: 'Refused',
});

const isReady = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp === undefined &&
  status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true;

const formatPods = (pods: readonly Pod[]): string =>
  formatTruncatedList(
    pods.map(({ metadata }) => metadata.name),
    MAX_LISTED,
  );

/** @throws RenderError, KubeError */
export async function findContainers(
  exec: ExecAction,
  context: Attempt & PodContext,
  preference?: PodPreference,
): Promise<FoundContainers | KubeFailure> {
  const { scope, task } = context;
  const namespace = renderObjectName(
    exec.pod.namespace || task.run.plan.namespace,
    'exec.pod.namespace',
    'label',
    scope,
  );
  const wanted = exec.container && renderObjectName(exec.container, 'exec.container', 'label', scope);
  const pods =
    checkNamespaceAccess('exec', namespace, context) ??
    (await findPods(exec, { namespace, wanted }, context, preference));
  if (!Array.isArray(pods)) return pods;
  const found: FoundContainers = { containers: [], unreached: [] };
  for (const pod of pods) {
    const one = checkReachablePod('exec', pod, context) ?? findContainer(pod, wanted);
    if ('kind' in one) found.unreached.push({ pod: pod.metadata.name, result: one });
    else found.containers.push(one);
  }
  for (const name of preference === undefined ? [] : listAwaited(preference, pods, exec, context)) {
    const message = `pod ${namespace}/${name}, in which the action ran, does not exist or has ended`;
    found.unreached.push({ pod: name, result: notRunning(message) });
  }
  return found;
}

const listMissing = ({ names }: PodPreference, pods: readonly Pod[]): string[] =>
  names.filter((name) => !pods.some(({ metadata }) => metadata.name === name));

/** A poll has no further attempt. */
const mayWait = ({ until }: ExecAction, { hasRetriesLeft }: Attempt): boolean =>
  hasRetriesLeft === true && until === undefined;

/** A pod with an ordinal, as in a StatefulSet, comes back under its name and with its volumes. */
export const canReturn = (name: string): boolean => /-\d+$/.test(name);

const listAwaited = (
  preference: PodPreference,
  pods: readonly Pod[],
  exec: ExecAction,
  attempt: Attempt,
): string[] =>
  listMissing(preference, pods).filter(
    (name) => preference.isRequired || (mayWait(exec, attempt) && canReturn(name)),
  );

async function findPods(
  exec: ExecAction,
  { namespace, wanted }: { namespace: string; wanted: string | undefined },
  attempt: Attempt,
  preference: PodPreference | undefined,
): Promise<Pod[] | KubeFailure> {
  const [{ pod, select = 'Single' }, { kube, scope, signal }] = [exec, attempt];
  if (pod.selector === undefined) {
    const name = renderObjectName(pod.name ?? '', 'exec.pod.name', 'subdomain', scope);
    const found = await kube.get<Pod>({ ...POD_TYPE, namespace, name }, { signal });
    return found === undefined
      ? notRunning(`exec.pod.name: pod ${namespace}/${name} does not exist`)
      : [found];
  }
  const listLive = async (
    selection: { labelSelector: string } | { fieldSelector: string },
  ): Promise<Pod[]> => {
    const pods: Pod[] = [];
    for await (const { items } of listPages<Pod>(kube, POD_TYPE, { namespace, ...selection, signal }))
      pods.push(...items.filter(isLivePod));
    return pods;
  };
  const labelSelector = renderSelector(pod.selector, scope);
  const live = await listLive({ labelSelector });
  const shown = `exec.pod.selector ${labelSelector} in namespace ${namespace}`;
  if (preference === undefined) return selectPods(live, select, shown);
  // Their labels may have changed. A plan with a selector need not be allowed to get a pod.
  const relabelled = await Promise.all(
    listMissing(preference, live).map((name) => listLive({ fieldSelector: `metadata.name=${name}` })),
  );
  const known = [...live, ...relabelled.flat()];
  const preferred = preference.names.flatMap(
    (name) => known.find(({ metadata }) => metadata.name === name) ?? [],
  );
  if (preference.isRequired || listAwaited(preference, preferred, exec, attempt).length > 0) return preferred;
  const isDown =
    select !== 'All' &&
    !mayWait(exec, attempt) &&
    preferred.every((one) => 'kind' in findContainer(one, wanted));
  if (preferred.length === 0 || isDown) return selectPods(live, select, shown);
  return select === 'All' && preferred.length < preference.names.length
    ? [...new Set([...preferred, ...live])]
    : preferred;
}

function selectPods(live: Pod[], select: ExecAction['select'], shown: string): Pod[] | KubeFailure {
  if (live.length === 0) return notRunning(`${shown} matches no running pod`);
  // A pod that is not ready can still accept writes, so a command for all pods must not leave it out.
  if (select === 'All') return live;
  const ready = live.filter(isReady);
  if (ready.length === 0)
    return notRunning(`${shown} matches only pods that are not ready: ${formatPods(live)}`);
  if (ready.length > 1 && select === 'Single')
    return refuseAction(
      'SeveralPods',
      `${shown} matches ${ready.length} ready pods: ${formatPods(ready)}; narrow it, or set exec.select to Any or All`,
    );
  // A pod on a lost node stays ready for a while, so a retry should get another one.
  return ready.splice(randomInt(ready.length), 1);
}

function findContainer(
  { metadata, spec, status }: Pod,
  wanted: string | undefined,
): FoundContainer | KubeFailure {
  const { namespace = '', name, annotations } = metadata;
  const main = (spec?.containers ?? []) as { name: string }[];
  const names = [...main, ...(spec?.initContainers ?? [])].map((one) => one.name);
  const container = wanted ?? (main.length === 1 ? names[0] : annotations?.[DEFAULT_CONTAINER]);
  if (container === undefined || !names.includes(container))
    return refuseAction(
      'ContainerNotFound',
      `exec.container is ${formatFieldValue(container)}; pod ${namespace}/${name} has ${names.join(', ')}`,
    );
  const { state } =
    [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].find(
      (one) => one.name === container,
    ) ?? {};
  return state?.running === undefined
    ? notRunning(
        `container ${container} of pod ${namespace}/${name} is not running: ${(state?.waiting ?? state?.terminated)?.reason ?? status?.phase}`,
      )
    : { pod: { namespace, name }, container, node: spec?.nodeName ?? '' };
}

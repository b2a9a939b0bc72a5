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
): Promise<FoundContainer[] | KubeFailure> {
  const { scope, task } = context;
  const namespace = renderObjectName(
    exec.pod.namespace || task.run.plan.namespace,
    'exec.pod.namespace',
    'label',
    scope,
  );
  const wanted = exec.container && renderObjectName(exec.container, 'exec.container', 'label', scope);
  const pods = checkNamespaceAccess('exec', namespace, context) ?? (await findPods(exec, namespace, context));
  if (!Array.isArray(pods)) return pods;
  const containers: FoundContainer[] = [];
  for (const pod of pods) {
    const found = checkReachablePod('exec', pod, context) ?? findContainer(pod, wanted);
    if ('kind' in found) return found;
    containers.push(found);
  }
  return containers;
}

async function findPods(
  { pod, select = 'Single' }: ExecAction,
  namespace: string,
  { kube, scope, signal }: Attempt,
): Promise<Pod[] | KubeFailure> {
  if (pod.selector === undefined) {
    const name = renderObjectName(pod.name ?? '', 'exec.pod.name', 'subdomain', scope);
    const found = await kube.get<Pod>({ ...POD_TYPE, namespace, name }, { signal });
    return found === undefined
      ? notRunning(`exec.pod.name: pod ${namespace}/${name} does not exist`)
      : [found];
  }
  const labelSelector = renderSelector(pod.selector, scope);
  const live: Pod[] = [];
  for await (const { items } of listPages<Pod>(kube, POD_TYPE, { namespace, labelSelector, signal }))
    live.push(...items.filter(isLivePod));
  const shown = `exec.pod.selector ${labelSelector} in namespace ${namespace}`;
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

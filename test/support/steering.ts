/** Helpers for tests that steer runs and run fenced drills. */
import { API_VERSION, GROUP, LABELS } from '../../api/core/group.js';
import type { DRPlanExecution, Intervention } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import { unique } from './stack.js';
import type { Stack } from './stack.js';

/** Sets an annotation of Drover's group on an execution, as `kubectl annotate` does. */
export const annotate = (
  kube: KubeClient,
  { metadata }: DRPlanExecution,
  name: string,
  value: string | object,
) =>
  kube.patch<DRPlanExecution>(
    { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace: metadata.namespace, name: metadata.name },
    {
      metadata: {
        annotations: { [`${GROUP}/${name}`]: typeof value === 'string' ? value : JSON.stringify(value) },
      },
    },
    { kind: 'merge' },
  );

export const newestRequestId = ({ metadata }: DRPlanExecution): string =>
  (JSON.parse(metadata.annotations[`${GROUP}/requests`]) as { id: string }[]).at(-1).id;

export async function resultOf(stack: Stack, execution: DRPlanExecution, id: string): Promise<Intervention> {
  const find = ({ status }: DRPlanExecution) => status?.interventions?.find((entry) => entry.id === id);
  return find(await stack.until(execution, (now) => find(now) !== undefined));
}

/** Makes a request and waits for its result. */
export const steer = async (
  stack: Stack,
  execution: DRPlanExecution,
  verb: string,
  value: string | object = '',
  kube = stack.kube,
) => resultOf(stack, execution, newestRequestId(await annotate(kube, execution, verb, value)));

export const untilWaiting = (stack: Stack, execution: DRPlanExecution, waitingFor: string) =>
  stack.until(execution, ({ status }) => status?.waitingFor === waitingFor);

/** Creates a namespace that is open to drills. */
export async function createDrillNamespace(kube: KubeClient): Promise<string> {
  const name = unique('fence');
  await kube.create({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { [LABELS.drillTarget]: 'allowed' } },
  });
  return name;
}

/** The messages of an object's Events with one reason. */
export async function eventMessages(
  { kube, namespace }: Stack,
  name: string,
  reason: string,
): Promise<string[]> {
  const { items } = await kube.list<{ reason: string; note: string; regarding: { name: string } }>(
    { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
    { namespace },
  );
  return items
    .filter((event) => event.regarding.name === name && event.reason === reason)
    .map(({ note }) => note);
}

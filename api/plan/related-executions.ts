import { ANNOTATIONS } from '../core/group.js';
import type { DRPlanExecution } from './types.js';

/** An execution's UID at the site where it was created. It identifies copies, and authorizes nothing. */
export function originOf({ metadata: { annotations, uid = '' } }: Pick<DRPlanExecution, 'metadata'>): string {
  const stamp = annotations?.[ANNOTATIONS.stamp] ?? '';
  return /^[0-9a-f-]{36}$/.test(stamp) ? stamp : uid;
}

/** The UID in the label of the execution's prior state. */
export const priorStateOwnerOf = (execution: DRPlanExecution): string =>
  execution.status?.continues?.origin ?? originOf(execution);

export const findParentReference = ({
  metadata,
}: Pick<DRPlanExecution, 'metadata'>): { name: string; uid: string } | undefined =>
  metadata.ownerReferences?.find(({ kind }) => kind === 'DRPlanExecution');

export const parentNameOf = (execution: DRPlanExecution): string | undefined =>
  findParentReference(execution)?.name;

/** The name of the execution that this one reverts or continues. */
export const earlierExecutionOf = (spec: DRPlanExecution['spec']): string | undefined =>
  spec.revertExecutionRef || spec.continueExecutionRef;

/** The names of the executions that this one refers to. They are in its namespace. */
export function listReferencedExecutions(execution: DRPlanExecution): string[] {
  const { spec, status: { continues, continuedBy, revertedBy, preemptedBy } = {} } = execution;
  const links = [...(continues?.parts ?? []), continuedBy, revertedBy, preemptedBy].map((link) => link?.name);
  return [...links, parentNameOf(execution), spec.revertExecutionRef, spec.continueExecutionRef].flatMap(
    (name) => name || [],
  );
}

export const hasStarted = ({ status }: DRPlanExecution): boolean => status?.temporal !== undefined;

/** Follows `status.continuedBy` for as long as `find` knows the successor. */
export function lastPartOf<Execution extends DRPlanExecution>(
  execution: Execution,
  find: (link: { name: string; uid: string }) => Execution | undefined,
): Execution {
  const link = execution.status?.continuedBy;
  const next = link && find(link);
  return next === undefined ? execution : lastPartOf(next, find);
}

/** What one execution records about the others that it belongs to. */
import { ANNOTATIONS } from '../../core/group.js';
import { isTerminalExecution } from '../../core/phase.js';
import { readNesting, type Nesting } from '../order/nesting.js';
import type { DRPlanExecution } from '../types.js';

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

/** A reference within a namespace. Users refer by name, and the bridge also by UID. */
export interface RunLink {
  name: string;
  uid?: string | undefined;
}

export const nestingOf = ({ metadata }: Pick<DRPlanExecution, 'metadata'>): Nesting | undefined =>
  readNesting(metadata.annotations?.[ANNOTATIONS.nestedIn]);

/**
 * Admission protects the annotation, whereas any user can add an owner. A restore updates only the owner's UID, and may
 * drop the annotation. An owner alone therefore counts only for a finished execution, which can gain nothing from it.
 */
export function parentLinkOf(execution: DRPlanExecution): RunLink | undefined {
  const [annotated, owner] = [nestingOf(execution)?.parent, findParentReference(execution)];
  if (annotated === undefined) return isOpenRun(execution) ? undefined : owner;
  return owner?.name === annotated.name ? owner : annotated;
}

/** The execution, and the earlier parts of its chain. */
export const listPartLinks = ({ metadata, status }: DRPlanExecution): RunLink[] => [
  metadata,
  ...(status?.continues?.parts ?? []),
];

export const isOpenRun = ({ status }: DRPlanExecution): boolean => !isTerminalExecution(status?.phase);

export const startedAt = ({ status, metadata }: DRPlanExecution): number =>
  Date.parse(status?.startTime ?? metadata.creationTimestamp ?? '');

export const byNewestStart = (a: DRPlanExecution, b: DRPlanExecution): number => startedAt(b) - startedAt(a);

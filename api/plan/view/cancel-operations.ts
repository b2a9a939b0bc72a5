/** The ways to stop a run. */
import { buildCancelAnnotations, parseCancelAnnotation, type CancelKind } from '../../core/cancel.js';
import { ANNOTATIONS } from '../../core/group.js';
import type { ViewOperation } from '../../core/view/model.js';
import {
  findViewedCondition,
  hasFlag,
  optionalFlags,
  optionalText,
  readTextInput,
  toWrites,
} from '../../core/view/parts.js';
import type { DRPlanExecution } from '../types.js';
import { isFencedDrill, listRequestPermissions } from './steering.js';

/** Reasons of the Progressing condition that mean a normal cancel cannot reach the run. */
export const UNCANCELABLE_REASONS: ReadonlySet<string> = new Set([
  'WorkflowTaskFailing',
  'NoWorker',
  'Settling',
]);

const FORCED = 'A rollback in progress stops too, and finally stages are skipped.';

const TEXTS: Record<CancelKind, Pick<ViewOperation, 'id' | 'label' | 'description'>> = {
  cancel: {
    id: 'cancel',
    label: 'Cancel the run',
    description: 'The run stops. Completed actions are not undone until the run is reverted.',
  },
  force: { id: 'force-cancel', label: 'Force the cancel', description: FORCED },
  terminate: {
    id: 'terminate',
    label: 'Terminate the run',
    description:
      'The run ends without its workers and fails. Actions in progress are located and stopped, and the plan is unlocked.',
  },
  temporalLost: {
    id: 'temporal-lost',
    label: 'End the run without Temporal',
    description:
      'Use this only if its Temporal is permanently lost, because the run otherwise continues there. Its actions are not stopped.',
  },
};

export function listCancelOperations(execution: DRPlanExecution, user: string | undefined): ViewOperation[] {
  const { metadata, status } = execution;
  const requested = parseCancelAnnotation(metadata.annotations);
  const stall = findViewedCondition(status, 'Progressing')?.reason ?? '';
  const isCancelled = status?.cancelRequest !== undefined;
  const offers: Record<CancelKind, boolean> = {
    cancel: !isCancelled && (requested ?? 'cancel') === 'cancel',
    force: isCancelled && (requested ?? 'cancel') === 'cancel',
    terminate: UNCANCELABLE_REASONS.has(stall) && requested !== 'terminate',
    temporalLost: stall === 'TemporalMismatch' && requested !== 'temporalLost',
  };
  const isRequester = user !== undefined && user === metadata.annotations?.[ANNOTATIONS.requestedBy];
  return (Object.keys(offers) as CancelKind[])
    .filter((kind) => offers[kind])
    .map((kind) => ({
      ...TEXTS[kind],
      ...(kind === 'cancel' &&
        isFencedDrill(execution) && { description: 'The drill stops and undoes its changes.' }),
      permissions: isRequester
        ? listRequestPermissions(execution)
        : listRequestPermissions(execution, 'cancel'),
      inputs: [optionalText('reason'), ...(kind === 'cancel' ? [optionalFlags({ force: FORCED })] : [])],
      isDangerous: true,
      ...toWrites((inputs) => ({
        kind: 'annotations',
        annotations: buildCancelAnnotations(
          hasFlag(inputs, 'force') ? 'force' : kind,
          readTextInput(inputs, 'reason'),
        ),
      })),
    }));
}

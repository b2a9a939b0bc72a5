/** Requests and shows what a revert would do (S14.5). */
import { countOf } from '../../core/text.js';
import type { ViewOperation, ViewTable } from '../../core/view/model.js';
import { toAnnotationWrites } from '../../core/view/parts.js';
import { CHECK_REVERT_ANNOTATION } from '../read-back/names.js';
import type { RevertPreview } from '../schema/read-back.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../types.js';
import { listPlacedActions } from '../undo/placed-actions.js';
import { listRequestPermissions } from './steering.js';
import { mergeRisks } from '../consent.js';

/** The ID of the operation and of its table. */
export const CHECK_REVERT = 'check-revert';

export const buildRevertCheck = (execution: DRPlanExecution): ViewOperation => ({
  id: CHECK_REVERT,
  label: 'Check the revert',
  description: 'The targets are read to show what a revert would do. Nothing is changed.',
  permissions: listRequestPermissions(execution),
  inputs: [],
  isDangerous: false,
  // Any value that status does not answer yet is a new request.
  ...toAnnotationWrites(
    CHECK_REVERT_ANNOTATION,
    `after ${execution.status?.revertPreview?.checkedAt ?? 'the run'}`,
  ),
});

/** The entries of `accept` without which a revert would keep something, or be refused. */
export const listPreviewedRisks = (preview: RevertPreview | undefined): string[] =>
  mergeRisks(...(preview?.steps ?? []).map(({ unaccepted }) => unaccepted));

/** Status has the conflicts first, so that no limit hides one. A revert begins with what ended last, and ends with earlier attempts. */
function inOrderOfUndo(
  steps: RevertPreview['steps'],
  { stageStatuses = [] }: DRPlanExecutionStatus,
): RevertPreview['steps'] {
  const order = listPlacedActions(stageStatuses)
    .toSorted((a, b) => (a.status.completionTime ?? '').localeCompare(b.status.completionTime ?? ''))
    .map(({ position }) => position);
  const ranks = new Map(order.map((position, index) => [position, index]));
  const rankOf = ({ execution, at }: RevertPreview['steps'][number]): number =>
    execution === undefined ? (ranks.get(at) ?? -1) : -1;
  return steps.toSorted((a, b) => rankOf(b) - rankOf(a));
}

/** @param status of the run that would be reverted */
export const toRevertPreviewTable = (
  { steps, omitted, checkedAt }: RevertPreview,
  status: DRPlanExecutionStatus = {},
): ViewTable => ({
  id: CHECK_REVERT,
  title: 'What a revert would do',
  columns: ['Undo', 'Action', 'Object', 'Details'],
  rows: inOrderOfUndo(steps, status).map(({ undo, execution, at, action, object = '', message = '' }) => ({
    cells: [undo, `${action} (${execution === undefined ? at : `${at} of ${execution}`})`, object, message],
  })),
  note: `Read at ${checkedAt}.${omitted === undefined ? '' : ` ${countOf(omitted, 'further step')} not listed.`}`,
});

/** The result describes nothing once everything has been undone. */
export function listRevertPreviewTables(status: DRPlanExecutionStatus): ViewTable[] {
  const { revertPreview, conditions = [] } = status;
  const isUndone = conditions.some((one) => one.type === 'FullyReverted' && one.status === 'True');
  return revertPreview === undefined || isUndone ? [] : [toRevertPreviewTable(revertPreview, status)];
}

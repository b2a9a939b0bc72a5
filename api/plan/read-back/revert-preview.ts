/** Says what a revert would do with each object and action (S14.5). */
import { MAX_READINGS, type RevertPreview, type RevertStep } from '../schema/read-back.js';
import type { UndoStageInput } from '../snapshot/run.js';
import type { DRPlanExecution } from '../types.js';
import { mayCommandOutlive } from '../undo/action-effect.js';
import { isRequestKind } from '../undo/job-work.js';
import { listPlacedActions } from '../undo/placed-actions.js';
import { positionOf } from '../undo/undo.js';
import { UNDO_FORECASTS, type Readings, type UndoForecast } from './types.js';
import { writesObjects } from './writing-actions.js';
import { countUnlisted } from './readings.js';
import { formatRisk } from '../consent.js';
import { isMissingUndo, MISSING_UNDO_RISK } from '../undo/missing-undo.js';

type Step = RevertStep & { undo: UndoForecast };

/** The steps that have no object to read, from the plan of a revert. */
export function listUnreadSteps(
  { metadata: { name: execution }, spec: { planRef: plan }, status = {} }: DRPlanExecution,
  undo: readonly UndoStageInput[],
): Step[] {
  const planned = new Map(undo.flatMap(({ steps }) => steps.map((step) => [positionOf(step.at), step])));
  return listPlacedActions(status.stageStatuses ?? []).flatMap(
    ({ position, path, name, status: forward }): Step[] => {
      const [stage = 0, workflow = 0, index = 0] = position.split('/').map(Number);
      const own = { execution, at: position, action: name };
      const step = planned.get(position);
      if (step === undefined) {
        const { reason, message } =
          undo.find((one) => one.index === stage)?.status.workflowExecutions?.[workflow]?.actionStatuses?.[
            index
          ] ?? {};
        const isLeft = ['NoRollback', 'MayHaveRun'].includes(reason ?? '');
        return isLeft ? [{ ...own, undo: 'Leave', message }] : [];
      }
      if (isMissingUndo(step)) {
        const unaccepted = [formatRisk('NoRollback', `${plan}/${path}`)];
        return [
          { ...own, undo: 'Conflict', message: `it has no undo, and ${MISSING_UNDO_RISK}`, unaccepted },
        ];
      }
      if (step.hook === true) return [{ ...own, undo: 'Rollback', message: 'runs as a rollback hook' }];
      const doubt = mayCommandOutlive(forward, 'endedRun')
        ? ', although its command may still be running'
        : '';
      if (step.input.rollback !== undefined)
        return [
          { ...own, undo: 'Rollback', message: `runs its rollback (${step.input.rollback.type})${doubt}` },
        ];
      const request = forward.outputs?.created?.find(isRequestKind);
      if (request !== undefined && step.input.leavesWork === true)
        return [{ ...own, undo: 'Leave', message: `deleting the ${request.kind} does not undo its work` }];
      if (writesObjects(forward) || forward.type === 'Plan') return [];
      return forward.type === 'Job'
        ? [{ ...own, undo: 'Delete', message: 'deletes the Job, which does not undo its work' }]
        : [
            {
              ...own,
              undo: 'NotChecked',
              message: ['Failover', 'Relocate'].includes(forward.type ?? '')
                ? 'relocates back, after the later actions are undone; that waits until the applications are Protected'
                : `only a revert shows how a ${forward.type} action is undone`,
            },
          ];
    },
  );
}

export function buildRevertPreview(
  execution: string,
  readings: Readings,
  unread: readonly Step[],
): Pick<RevertPreview, 'steps' | 'omitted'> {
  const read = readings.listed.flatMap(({ execution: of, at, name, object, undo }): Step[] =>
    undo === undefined
      ? []
      : [
          {
            execution: of,
            at,
            action: name,
            object,
            undo: undo.forecast,
            message: undo.detail,
            canOverwrite: undo.canOverwrite,
            unaccepted: undo.unaccepted,
          },
        ],
  );
  const all = [...read, ...unread]
    .map((step) => ({ ...step, execution: step.execution === execution ? undefined : step.execution }))
    .sort((a, b) => UNDO_FORECASTS.indexOf(a.undo) - UNDO_FORECASTS.indexOf(b.undo));
  return {
    steps: all.slice(0, MAX_READINGS),
    omitted: countUnlisted(readings) + Math.max(0, all.length - MAX_READINGS) || undefined,
  };
}

import { ANNOTATIONS, API_VERSION } from '../../core/group.js';
import { isTerminalExecution } from '../../core/phase.js';
import type { ViewOperation } from '../../core/view-model.js';
import { verbsForExecution } from '../plan-verbs.js';
import { steerAnnotation, type SteerArguments, type SteerVerb } from '../steering/request.js';
import { failureRoundOf, listWaitingWorkflows } from '../steering/targets.js';
import type { DRPlanExecution } from '../types.js';
import { hasEffects } from '../undo/effects.js';
import type { RunWait } from './waits.js';

/** `id` is also the name of the CLI command. */
export type RunOperation = ViewOperation & { id: SteerVerb | 'approve' | 'reject' | 'cancel' | 'revert' };

const optional = (name: string) => ({ name, isRequired: false });

const STEERING: Record<SteerVerb, Pick<ViewOperation, 'label' | 'verbs' | 'inputs' | 'isDangerous'>> = {
  pause: { label: 'Pause', verbs: ['steer'], inputs: [optional('reason')], isDangerous: false },
  resume: { label: 'Resume', verbs: ['steer'], inputs: [optional('reason')], isDangerous: false },
  retry: {
    label: 'Retry',
    verbs: ['steer'],
    inputs: [optional('reason'), optional('params')],
    isDangerous: false,
  },
  skip: {
    label: 'Skip',
    verbs: ['override'],
    inputs: [{ name: 'reason', isRequired: true }],
    isDangerous: true,
  },
  abort: { label: 'Abort', verbs: ['steer'], inputs: [optional('reason')], isDangerous: true },
  'clean-up': { label: 'Clean up now', verbs: ['steer'], inputs: [optional('reason')], isDangerous: false },
};

/** Lists what a user can do with a run. The answers to its waits come first, in the order of the waits. */
export function listRunOperations(execution: DRPlanExecution, waits: readonly RunWait[]): RunOperation[] {
  const { status = {} } = execution;
  if (isTerminalExecution(status.phase)) return listRevert(execution);
  const steer = (verb: SteerVerb, args: SteerArguments = {}): RunOperation => ({
    ...STEERING[verb],
    id: verb,
    step: args.at,
    verbs: [...STEERING[verb].verbs, ...(isFencedDrill(execution) ? ['drill'] : [])],
    write: { kind: 'annotation', name: steerAnnotation(verb), value: JSON.stringify(args) },
  });
  const failures = new Map(
    listWaitingWorkflows(status.stageStatuses ?? []).map(({ at, failed }) => [at, failed]),
  );
  const answers = waits.flatMap(({ kind, step = '' }) => {
    if (kind === 'Pause') return [steer('resume')];
    if (kind === 'Hold') return [steer('clean-up')];
    if (kind !== 'Failure') return [answer('approve', step), answer('reject', step)];
    // The round keeps a late request from answering a newer failure (O1.5).
    const args = { at: step, round: failureRoundOf(failures.get(step) ?? []) };
    return [steer('retry', args), steer('skip', args), steer('abort', args)];
  });
  if (status.cancelRequest !== undefined) return answers;
  const canPause =
    status.phase === 'Running' && !waits.some(({ kind }) => kind === 'Pause' || kind === 'Hold');
  return [...answers, ...(canPause ? [steer('pause')] : []), CANCEL];
}

export const isFencedDrill = ({ status }: DRPlanExecution): boolean => status?.drillCoverage !== undefined;

const answer = (id: 'approve' | 'reject', position: string): RunOperation => ({
  id,
  label: id === 'approve' ? 'Approve' : 'Reject',
  step: position === '' ? undefined : position,
  verbs: ['approve'],
  inputs: [optional('comment')],
  isDangerous: true,
  write: { kind: 'annotation', name: ANNOTATIONS[id], value: position === '' ? 'true' : position },
});

const CANCEL: RunOperation = {
  id: 'cancel',
  label: 'Cancel',
  verbs: ['cancel'],
  inputs: [],
  isDangerous: true,
  write: { kind: 'annotation', name: ANNOTATIONS.cancel, value: 'true' },
};

function listRevert(execution: DRPlanExecution): RunOperation[] {
  const { metadata, spec, status = {} } = execution;
  // A fenced drill can be reverted only if it has leftovers (O4.8).
  const hasChanges = isFencedDrill(execution)
    ? status.conditions?.some(({ type, status: is }) => type === 'CleanedUp' && is === 'False') === true
    : hasEffects(status.stageStatuses, status.undone);
  if (spec.operationType !== 'Execute' || status.revertedBy !== undefined || !hasChanges) return [];
  const revert = {
    planRef: spec.planRef,
    operationType: 'Revert',
    revertExecutionRef: metadata.name,
  } as const;
  const object = {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: { namespace: metadata.namespace },
    spec: revert,
  };
  const verbs = verbsForExecution(revert, spec.runMode);
  return [
    {
      id: 'revert',
      label: 'Revert',
      verbs,
      inputs: [optional('reason')],
      isDangerous: true,
      write: { kind: 'object', object },
    },
  ];
}

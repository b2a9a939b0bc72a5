import { findSimilarNames } from '../../../../api/core/similar-names.js';
import { listAgeFacts } from '../../../../api/plan/steering/kept-results.js';
import type { SteerArguments } from '../../../../api/plan/steering/request.js';
import {
  listWaitingWorkflows,
  needsApprovers,
  wasInterrupted,
} from '../../../../api/plan/steering/targets.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import { findPlacedAction } from '../../../../api/plan/undo/revert-choices.js';
import { submitSteerRequest } from '../../../shared/steering.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { parseParams } from '../params.js';
import type { FailureAnswer } from '../request-texts.js';
import { confirmRequest, openSteeredRun, reportRequests, requestNotRecorded } from '../requests.js';
import type { RequestOptions, SteeredRun } from '../requests.js';
import { workflowIdOf } from '../temporal.js';
import { PARAMS_SCOPE } from '../../../../api/plan/view/steering.js';

/** Options of `drover retry`, `skip` and `abort`. */
export interface ResolveOptions extends RequestOptions {
  stage?: string;
  action?: string;
  param?: string[];
  force?: boolean;
  continue?: boolean;
  repeat?: string[];
}

/** A workflow or an action that a request is for. */
interface Target extends Pick<SteerArguments, 'at' | 'round' | 'repeat'> {
  label: string;
}

const FORCED_SKIP = [
  'force',
  'A running action is given up. It may have taken effect, or do so later.',
] as const;

/** Makes a retry, skip or abort request for each workflow that waits after a failure, or for one action. */
export async function answerFailure(
  context: CommandContext,
  answer: FailureAnswer,
  text: string,
  options: ResolveOptions,
): Promise<number> {
  const shared = buildArguments(answer, options);
  const run = await openSteeredRun(context, answer, text);
  // Fails if the run has not started.
  workflowIdOf(run.execution);
  const targets = withRepeats(run, findTargets(run, options), options);
  if (targets.length === 0)
    throw new CliError(`no workflow of execution "${run.key.name}" waits after a failure`);
  const labels = targets.map(({ label }) => label).join(', ');
  const params =
    options.param === undefined
      ? []
      : ([
          ['parameters', options.param.join(' ')],
          ['warning', PARAMS_SCOPE],
        ] as const);
  await confirmRequest(
    run,
    [
      ['actions', labels],
      ...params,
      ...(answer === 'retry' && options.continue !== true ? describeRepeatedPlans(run, targets) : []),
      ...describeKeptResults(run, targets, answer),
      ...(answer === 'skip' && options.force === true ? [FORCED_SKIP] : []),
    ],
    options,
  );
  const ids: string[] = [];
  try {
    for (const { at, round, repeat } of targets) {
      const id = await submitSteerRequest(run.cluster.kube, run.key, answer, {
        at,
        round,
        repeat,
        ...shared,
      });
      if (id === undefined) throw requestNotRecorded(answer);
      ids.push(id);
    }
  } catch (error) {
    if (ids.length > 0)
      context.terminal.note(`sent ${answer} for ${ids.length} of ${targets.length} workflows`);
    throw error;
  }
  return reportRequests(run, ids, options);
}

/** A name is repeated in each of the workflows that has such an action, as in the copies of a `forEach`. */
function withRepeats(
  { execution }: SteeredRun,
  targets: Target[],
  { repeat = [] }: ResolveOptions,
): Target[] {
  if (targets.length === 0) return targets;
  const all = listPlacedActions(execution.status?.stageStatuses ?? []);
  const repeated = repeat.flatMap((entry) => {
    const matches = all.filter(
      ({ name, path, position }) =>
        [name, path, position].includes(entry) && targets.some(({ at }) => isSameWorkflow(at, position)),
    );
    if (matches.length > 0) return matches;
    const found = findPlacedAction(entry, all, 'the execution');
    if (typeof found === 'string') throw new CliError(`--repeat is ${JSON.stringify(entry)}, ${found}`);
    throw new CliError(`--repeat is ${JSON.stringify(entry)}, which is not in a workflow that is retried`, {
      hints: ['abort the run, then continue it with --repeat'],
    });
  });
  return targets.map((target) => {
    const names = repeated.flatMap(({ name, position }) => (isSameWorkflow(target.at, position) ? name : []));
    return names.length === 0 ? target : { ...target, repeat: [...new Set(names)] };
  });
}

const isSameWorkflow = (a: string | undefined, b: string): boolean =>
  a?.split('/', 2).join() === b.split('/', 2).join();

/** The run goes on with these results, however old they are. */
function describeKeptResults(
  { execution: { status = {} } }: SteeredRun,
  targets: readonly Target[],
  answer: FailureAnswer,
): (readonly [string, string])[] {
  if (answer === 'abort') return [];
  const kept = listWaitingWorkflows(status.stageStatuses ?? []).flatMap(({ at, succeeded }) => {
    const target = targets.find((one) => isSameWorkflow(one.at, at));
    return target === undefined ? [] : succeeded.filter(({ name }) => target.repeat?.includes(name) !== true);
  });
  const repeats = [...new Set(targets.flatMap(({ repeat = [] }) => repeat))];
  return [
    ...(repeats.length === 0 ? [] : [['repeats', repeats.join(', ')] as const]),
    ...listAgeFacts(status, kept, Date.now()),
  ];
}

function describeRepeatedPlans(
  { execution }: SteeredRun,
  targets: readonly Target[],
): (readonly [string, string])[] {
  return listWaitingWorkflows(execution.status?.stageStatuses ?? [])
    .filter(({ at }) => targets.some((target) => target.at?.startsWith(`${at}/`)))
    .flatMap(({ failed }) => failed.filter(({ type, effect }) => type === 'Plan' && effect !== 'None'))
    .map(({ name }) => [
      'repeats',
      `the whole nested plan of ${name}; --continue keeps its finished actions`,
    ]);
}

function buildArguments(
  answer: FailureAnswer,
  { reason, param, force, action, repeat, continue: continues }: ResolveOptions,
): SteerArguments {
  if (answer === 'skip') {
    if (force === true && action === undefined)
      throw usageError('--force needs the running action to give up', 'add --action');
    if (reason === undefined)
      throw usageError('skipping an action needs a reason for the audit trail', 'add --reason');
    return { reason, force };
  }
  if ((param ?? repeat) === undefined && force === true)
    throw usageError('--force applies only with -p or --repeat', 'remove --force');
  if (param === undefined) return { reason, continue: continues, force };
  if (continues === true)
    throw usageError('--continue keeps the parameters of a nested execution', 'remove -p or --continue');
  if (reason === undefined)
    throw usageError('changing a parameter needs a reason for the audit trail', 'add --reason');
  const params = Object.fromEntries(parseParams(param).map(({ name, value = '' }) => [name, value]));
  return { reason, params, force };
}

function findTargets({ execution, key, verb }: SteeredRun, { stage, action }: ResolveOptions): Target[] {
  const stages = execution.status?.stageStatuses ?? [];
  const names = stages.map(({ name }) => name);
  if (stage !== undefined && !names.includes(stage)) {
    const near = findSimilarNames(stage, names, 1)[0];
    throw new CliError(`execution "${key.name}" has no stage "${stage}"`, {
      hints: [near === undefined ? `its stages: ${names.join(', ')}` : `did you mean "${near}"?`],
    });
  }
  const waiting = listWaitingWorkflows(stages).filter((one) => stage === undefined || one.stage === stage);
  const describe = ({ at, stage: name, failed, cause }: (typeof waiting)[number], named = action): Target => {
    const chosen = listPlacedActions(stages).find(
      (one) => one.position.startsWith(`${at}/`) && one.name === named,
    );
    const repeated = failed.filter(
      (one) => verb === 'skip' && wasInterrupted(one) && (one.name !== named || needsApprovers(one)),
    );
    const listNames = (some: typeof failed): string => some.map((one) => one.name).join(', ');
    const note = repeated.length === 0 ? '' : ` (interrupted, and run again: ${listNames(repeated)})`;
    return {
      at: chosen?.position ?? cause.at,
      round: (chosen?.status ?? cause).round ?? 0,
      label: `${listNames(failed.filter((one) => !repeated.includes(one)))} in stage ${name}${note}`,
    };
  };
  if (action === undefined) return waiting.map((one) => describe(one));
  // A name that several workflows use means the one that has failed.
  const [only, ...others] = waiting.filter(({ failed }) => failed.some(({ name }) => name === action));
  if (only !== undefined && others.length === 0) return [describe(only)];
  const prefix = stage === undefined ? '' : `${names.indexOf(stage)}/`;
  const candidates = listPlacedActions(stages).filter(({ position }) => position.startsWith(prefix));
  const found = findPlacedAction(action, candidates, 'the execution');
  if (typeof found === 'string') throw new CliError(`--action is ${JSON.stringify(action)}, ${found}`);
  const failure = waiting.find(
    ({ at, failed }) => found.position.startsWith(`${at}/`) && failed.some(({ name }) => name === found.name),
  );
  return [failure === undefined ? { at: found.position, label: found.path } : describe(failure, found.name)];
}

/** `drover failover`, for one application and for all that leave a site (O12.17). */
import { countOf } from '../../../../api/core/text.js';
import { findOtherSite, findSiteState, movePlanName } from '../../../../api/plan/application/moves.js';
import { formatDataAge } from '../../../../api/plan/application/data-age.js';
import { APPLICATION_KIND_NAME, APPLICATION_TYPE } from '../../../../api/plan/application/names.js';
import { decideNextMove } from '../../../../api/plan/application/next-move.js';
import type { Move, MoveRequest, NextMove } from '../../../../api/plan/application/next-move.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import { quoteShellWord, type CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { parseObjectArgument } from '../../core/kind-words.js';
import { buildMissingObjectError } from '../../core/not-found.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import type { NewExecutionOptions } from '../commands/shared.js';
import type { GroupOptions } from './group-flags.js';
import { watchExecution } from '../watch-execution.js';
import { runContinueCommand } from '../work/continue.js';
import { assertPreemptOptions, executePlanCommand } from '../work/run.js';
import { buildContextFact, qualifiedNameOf, readRuns, selectMoves } from './group.js';
import { startMoves } from './start-moves.js';

export interface FailoverOptions extends NewExecutionOptions {
  to?: string;
  runMode?: 'Planned' | 'Emergency';
  reason?: string;
  preempt?: boolean;
  dryRun?: boolean;
}

export async function moveApplication(
  context: CommandContext,
  text: string,
  options: FailoverOptions,
): Promise<number> {
  assertPreemptOptions(options);
  const { name } = parseObjectArgument(text, [APPLICATION_KIND_NAME]);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const application = await kube.get<DRApplication>({
    ...APPLICATION_TYPE,
    namespace,
    name,
  });
  if (application === undefined)
    throw await buildMissingObjectError(kube, [APPLICATION_KIND_NAME], { ...context, namespace, name });
  const to = chooseDestination(application, options);
  const [move = { application, to, runs: [] }] = await readRuns(cluster, namespace, [
    { application, to, runs: [] },
  ]);
  const next = decideNextMove(move, options);
  // The last survey may be five minutes old, and a Planned run decides by a new one.
  if (
    next.kind === 'there' &&
    options.runMode !== 'Emergency' &&
    findSiteState(application, findOtherSite(application, to)) === 'Stopped'
  )
    return executePlanCommand(context, movePlanName(name, to), options);
  if ('message' in next) throw new CliError(oneLine(next.message));
  if (next.kind !== 'moving')
    assertModeIsClear([move], options, (flag) =>
      context.formatCommand(`failover ${name} --to ${to} ${flag}`),
    );
  if (next.kind === 'start')
    return executePlanCommand(context, next.spec.planRef, { ...options, preempt: next.spec.preempt });
  const { name: run } = next.run.metadata;
  if (next.kind === 'continue' && options.dryRun !== true)
    return runContinueCommand(context, run, { ...options, preempt: next.spec.preempt });
  context.terminal.note(`application ${name}: ${describeNextMove(next)}`);
  if (options.watch === true && next.kind === 'moving')
    return watchExecution(context, kube, { namespace, name: run }, options.output);
  return EXIT.ok;
}

/** There is no default, with which a repeated command would move the application back. */
function chooseDestination({ metadata, spec, status }: DRApplication, { to }: FailoverOptions): string {
  if (to !== undefined && spec.sites.includes(to)) return to;
  const active = status?.activeSite === undefined ? '' : `, and it runs at ${status.activeSite}`;
  throw usageError(
    to === undefined ? '--to SITE is missing' : oneLine(`--to: "${to}" is not a site of this application`),
    `the sites of ${metadata.name} are ${spec.sites.join(' and ')}${active}`,
  );
}

/** An Emergency run can lose data, so only a person chooses it. */
function assertModeIsClear(
  moves: readonly Move[],
  { runMode }: MoveRequest,
  formatCommand: (flag: string) => string,
): void {
  const silent = moves
    .map(({ application, to }) => ({ application, from: findOtherSite(application, to) }))
    .find(({ application, from }) => findSiteState(application, from) === 'Silent');
  if (runMode !== undefined || silent === undefined) return;
  throw new CliError(`${silent.from} did not answer at its last check, so a Planned run cannot stop it`, {
    hints: [
      `if it is lost: ${formatCommand('--run-mode Emergency')}`,
      `if it is back: ${formatCommand('--run-mode Planned')}`,
    ],
  });
}

export async function moveGroup(
  context: CommandContext,
  selection: GroupOptions,
  options: FailoverOptions,
): Promise<number> {
  assertPreemptOptions(options);
  const { terminal } = context;
  const { from } = selection;
  const group = await selectMoves(context, selection);
  const entries = group.moves.map((move) => ({ ...move, next: decideNextMove(move, options) }));
  const print = options.dryRun === true ? terminal.out : terminal.note;
  for (const line of renderEntries(entries, group.cluster.kube.now())) print(line);
  const wanted = entries.flatMap((one) =>
    'spec' in one.next ? { ...one, subject: one.application, spec: one.next.spec } : [],
  );
  const kept = [
    ...(options.reason === undefined ? [] : [`--reason ${quoteShellWord(options.reason)}`]),
    ...(options.dryRun === true ? ['--dry-run'] : []),
  ];
  assertModeIsClear(wanted, options, (flag) => group.formatCommand('failover', flag, ...kept));
  const count = countOf(wanted.length, 'application');
  if (wanted.length > 0 && options.dryRun !== true)
    await confirmAction(
      terminal,
      {
        question: `Move ${count} from ${from}?`,
        facts: [buildContextFact(group.cluster), ['moves', `${count} from ${from}`]],
      },
      options.yes === true,
    );
  const watched = entries.filter(({ next }) => next.kind === 'moving');
  const code = await startMoves(context, group, { wanted, watched }, options);
  const isLeftOut = entries.some(({ next }) => next.kind === 'refused');
  return code === EXIT.ok && isLeftOut ? EXIT.runFailed : code;
}

function describeNextMove(next: NextMove): string {
  switch (next.kind) {
    case 'start':
      return `start ${next.spec.runMode ?? 'Planned'}`;
    case 'continue':
      return `continue ${next.run.metadata.name} as ${next.spec.runMode ?? 'Planned'}`;
    case 'moving':
      return `under way in ${next.run.metadata.name}`;
    case 'there':
      return 'already there';
    case 'refused':
      return `left out: ${next.message}`;
  }
}

const renderEntries = (entries: readonly (Move & { next: NextMove })[], now: number): string[] =>
  renderTextTable(
    ['APPLICATION', 'PRIORITY', 'TO', 'GAPS', 'DATA AGE', 'MOVE'],
    entries.map(({ application, to, next }) =>
      [
        qualifiedNameOf(application),
        String(application.spec.priority ?? 0),
        to,
        application.status?.surveyedAt === undefined
          ? 'unknown'
          : String(application.status.gaps?.length ?? 0),
        next.kind === 'there' ? '' : formatDataAge(application, to, now),
        describeNextMove(next),
      ].map(oneLine),
    ),
  );

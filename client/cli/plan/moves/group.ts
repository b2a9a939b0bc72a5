/** Finds the applications that `--from`, `-A` and `-l` select, with their executions (O12.17). */
import { describeListScope } from '../../../../api/core/text.js';
import { listMovesFrom, listPlanKeys, planKeyOf, withRuns } from '../../../../api/plan/application/group.js';
import { APPLICATION_TYPE } from '../../../../api/plan/application/names.js';
import type { Move } from '../../../../api/plan/application/next-move.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import type { ObjectMeta } from '../../../../api/core/schema.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { EXECUTION_TYPE } from '../../../shared/executions.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { quoteShellWord, type CommandContext } from '../../core/context.js';
import { collectListPages } from '../../core/list-all.js';
import { oneLine } from '../../core/render/text.js';
import { sendToEach } from '../../core/send-to-each.js';
import type { GroupOptions } from './group-flags.js';

export interface MoveGroup {
  cluster: ClusterConnection;
  /** Undefined for all namespaces. */
  namespace: string | undefined;
  /** Highest priority first. */
  moves: Move[];
  /** A command for the same group, such as `approve` and its further flags. */
  formatCommand: (verb: string, ...flags: string[]) => string;
}

const CONCURRENT_REQUESTS = 8;

export const qualifiedNameOf = ({ metadata }: { metadata: ObjectMeta }): string =>
  `${metadata.namespace}/${metadata.name}`;

export const buildContextFact = ({ context, kube }: ClusterConnection): readonly [string, string] => [
  'context',
  `${context} (${kube.server})`,
];

export async function selectMoves(context: CommandContext, options: GroupOptions): Promise<MoveGroup> {
  const group = await selectApplications(context, options);
  return { ...group, moves: await readRuns(group.cluster, group.namespace, group.moves) };
}

/**
 * The group without its executions.
 *
 * @throws CliError if no application is selected that has the site
 */
export async function selectApplications(context: CommandContext, options: GroupOptions): Promise<MoveGroup> {
  const { from, allNamespaces = false, selector } = options;
  const cluster = await context.openCluster();
  const namespace = allNamespaces ? undefined : cluster.namespace;
  const all = await collectListPages<DRApplication, DRApplication>(cluster.kube, APPLICATION_TYPE, {
    namespace,
    labelSelector: selector,
    keep: (page) => page,
  });
  const moves = listMovesFrom(all, from);
  if (moves.length === 0) throw explainEmptyGroup(all, options, namespace);
  const selection = [
    `--from ${quoteShellWord(from)}`,
    ...(allNamespaces ? ['-A'] : []),
    ...(selector === undefined ? [] : [`-l ${quoteShellWord(selector)}`]),
  ];
  return {
    cluster,
    namespace,
    moves,
    formatCommand: (verb, ...flags) => context.formatCommand([verb, ...selection, ...flags].join(' ')),
  };
}

function explainEmptyGroup(
  all: readonly DRApplication[],
  { from, selector }: GroupOptions,
  namespace: string | undefined,
): CliError {
  const scope = describeListScope({ namespace, labelSelector: selector });
  const sites = [...new Set(all.flatMap(({ spec }) => spec.sites))].sort();
  const known = sites.length === 0 ? '' : `; their sites are ${sites.join(', ')}`;
  return new CliError(oneLine(`no application ${scope} has the site "${from}"${known}`), {
    hints: namespace === undefined ? [] : ['add -A to select from all namespaces'],
  });
}

/** The executions are listed, because a plan's status does not yet have one that was created a moment ago. */
export async function readRuns(
  { kube }: ClusterConnection,
  namespace: string | undefined,
  moves: readonly Move[],
): Promise<Move[]> {
  const plans = new Set(moves.flatMap(listPlanKeys));
  const executions = await collectListPages<DRPlanExecution, DRPlanExecution>(kube, EXECUTION_TYPE, {
    namespace,
    keep: (page) => page.filter((one) => plans.has(planKeyOf(one))),
  });
  return withRuns(moves, executions);
}

/** Sends one request for each item. A failure is printed, and stops no other. */
export const sendForEach = <T extends { subject: { metadata: ObjectMeta } }, R>(
  context: CommandContext,
  items: readonly T[],
  send: (item: T) => Promise<R>,
): Promise<R[]> =>
  sendToEach(
    context,
    { items, nameOf: ({ subject }) => qualifiedNameOf(subject), limit: CONCURRENT_REQUESTS },
    send,
  );

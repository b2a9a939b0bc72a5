import type { KindDescriptor } from '../../../../api/core/kind-descriptor.js';
import type { KubeClient } from '../../../../kube/client.js';
import { usageError } from '../../core/cli-error.js';
import { findOtherKind, loadOtherKinds } from '../other-kinds.js';
import { listObjectsOfKind, buildObjectTable } from '../../core/any-kind.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { buildKindTable } from '../render/rows.js';
import { columnWidths, renderTextTable } from '../../core/render/table.js';
import { truncateToWidth } from '../../core/render/text.js';
import { collectObjects, isNamespaced, parsePlanKind, PLAN_KINDS, getPluralKindName } from '../resources.js';
import type { PlanKind, PlanObjects } from '../resources.js';

/** Options of `drover get`. */
export interface GetOptions {
  plan?: string;
  allNamespaces?: boolean;
  output?: OutputFormat;
}

/** Lists the objects of one kind, or of the default kinds. */
export async function runGetCommand(
  context: CommandContext,
  word: string | undefined,
  options: GetOptions,
): Promise<number> {
  const other = word === undefined ? undefined : await findOtherKind(word);
  if (other !== undefined) return getOther(context, other, options);
  const kinds = await resolveKinds(word, options);
  const cluster = await context.openCluster();
  const namespace = options.allNamespaces === true ? undefined : cluster.namespace;
  const { terminal } = context;
  const filter = { namespace, plan: options.plan };
  if (options.output !== undefined) {
    const lists = await Promise.all(
      kinds.map((kind) => listSorted(cluster.kube, kind, filter, withoutManagedFields)),
    );
    await printValue(terminal, asList(lists.flat()), options.output);
    return EXIT.ok;
  }
  const tables = await Promise.all(
    kinds.map(async (kind) => {
      const { header, rowOf } = buildKindTable(kind, {
        style: terminal.outStyle,
        now: context.now(),
        withNamespace: namespace === undefined && isNamespaced(kind),
      });
      return { header, rows: await listSorted(cluster.kube, kind, filter, rowOf) };
    }),
  );
  const shown = tables.filter(({ rows }) => rows.length > 0);
  if (shown.length === 0) {
    printNoneFound(context, {
      words: kinds.map(getPluralKindName).join(', '),
      isNamespaced: kinds.some(isNamespaced),
      namespace,
    });
    return EXIT.ok;
  }
  shown.forEach(({ header, rows }, index) => {
    if (index > 0) terminal.out('');
    for (const line of renderTextTable(...fitToWidth(header, rows, terminal.width))) terminal.out(line);
  });
  return EXIT.ok;
}

function printNoneFound(
  { terminal }: CommandContext,
  none: { words: string; isNamespaced: boolean; namespace: string | undefined },
): void {
  const where = none.namespace === undefined ? 'any namespace' : `namespace ${none.namespace}`;
  terminal.note(none.isNamespaced ? `no ${none.words} in ${where}` : `no ${none.words}`);
}

/** Lists a kind that has no dedicated table, using its printer columns. */
async function getOther(context: CommandContext, kind: KindDescriptor, options: GetOptions): Promise<number> {
  const cluster = await context.openCluster();
  const namespace = options.allNamespaces === true ? undefined : cluster.namespace;
  const objects = await listObjectsOfKind(cluster.kube, kind, namespace);
  const { terminal } = context;
  if (options.output !== undefined) {
    await printValue(terminal, asList(objects.map(withoutManagedFields)), options.output);
  } else if (objects.length === 0) {
    printNoneFound(context, { words: kind.words, isNamespaced: kind.scope === 'Namespaced', namespace });
  } else {
    const withNamespace = namespace === undefined && kind.scope === 'Namespaced';
    const { header, rows } = buildObjectTable(kind, objects, { now: context.now(), withNamespace });
    for (const line of renderTextTable(header, rows)) terminal.out(line);
  }
  return EXIT.ok;
}

async function resolveKinds(word: string | undefined, options: GetOptions): Promise<PlanKind[]> {
  if (word === undefined) {
    return options.plan === undefined ? ['DRPlan', 'DRPlanExecution', 'DRWorkflow'] : ['DRPlanExecution'];
  }
  const kind = parsePlanKind(word);
  if (kind === undefined) {
    const others = await loadOtherKinds();
    throw usageError(
      `unknown kind "${word}"; expected one of ${[...PLAN_KINDS.map(getPluralKindName), ...others.map(({ words }) => words)].join(', ')}`,
      'to show a single object: describe NAME',
    );
  }
  if (options.plan !== undefined && kind !== 'DRPlanExecution') {
    throw usageError('--plan applies only to executions', 'remove it, or use "get executions"');
  }
  return [kind];
}

/**
 * Lists and formats objects: executions newest first, other kinds by name. Only the formatted results are kept in
 * memory, because there can be 100,000 objects.
 */
async function listSorted<Shown>(
  kube: KubeClient,
  kind: PlanKind,
  { namespace, plan }: { namespace: string | undefined; plan: string | undefined },
  show: (object: PlanObjects[PlanKind]) => Shown,
): Promise<Shown[]> {
  const all = await collectObjects(kube, kind, {
    namespace,
    keep: (page) =>
      page
        .filter(({ spec }) => plan === undefined || ('planRef' in spec && spec.planRef === plan))
        .map((object) => ({ place: namespacedName(object), created: created(object), shown: show(object) })),
  });
  all.sort((a, b) => (kind === 'DRPlanExecution' ? b.created - a.created : a.place.localeCompare(b.place)));
  return all.map(({ shown }) => shown);
}

const namespacedName = ({ metadata }: PlanObjects[PlanKind]): string =>
  `${metadata.namespace ?? ''}/${metadata.name}`;

const created = ({ metadata }: PlanObjects[PlanKind]): number =>
  Date.parse(metadata.creationTimestamp ?? '') || 0;

/** Truncates the last column, MESSAGE, so that each row fits on one terminal line. */
function fitToWidth(header: string[], rows: string[][], width: number | undefined): [string[], string[][]] {
  const last = header.length - 1;
  if (rows.every((row) => row[last] === '')) {
    return [header.slice(0, last), rows.map((row) => row.slice(0, last))];
  }
  if (width === undefined) return [header, rows];
  const GAP = 2;
  const MIN_MESSAGE = 16;
  const before = columnWidths(header.slice(0, last), rows).reduce((sum, one) => sum + GAP + one, 0);
  const messageWidth = Math.max(MIN_MESSAGE, width - before);
  return [header, rows.map((row) => [...row.slice(0, last), truncateToWidth(row[last]!, messageWidth)])];
}

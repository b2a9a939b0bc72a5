/** `watch KIND` and `get --watch`: prints the current rows, and then a row for each change (O12.3). */
import type { KubeObject } from '../../../../kube/object.js';
import { followList, type ListChange } from '../../../shared/follow-list.js';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { formatObjectName, toKindArgument, typeOfKind } from '../../core/kind-words.js';
import { toOutputFormat } from '../../core/output-format.js';
import { printStreamedValue, withoutManagedFields } from '../../core/output.js';
import { columnWidths } from '../../core/render/table.js';
import { clipLine, padTo } from '../../core/render/text.js';
import { limitWatch } from '../../core/watch-limit.js';
import type { InspectRequest } from '../request.js';
import { listSources, matchesOwner, reportNoneFound, type Selection } from '../selection.js';
import type { KindSource } from '../source.js';
import { buildTable } from '../table.js';

type Change = ListChange<KubeObject>;
type Printer = (changes: readonly Change[]) => void | Promise<void>;

export async function watchList(
  context: CommandContext,
  selection: Selection,
  request: InspectRequest,
): Promise<number> {
  const { flags } = request;
  const [source, ...others] = listSources(selection);
  if (source === undefined || others.length > 0) {
    const example = source === undefined ? 'KIND' : toKindArgument(source.kind.words);
    throw usageError('--watch needs one kind', `name it, as in "get ${example} --watch"`);
  }
  const print = await createPrinter(context, source, request);
  const filter = {
    namespace: source.namespace,
    labelSelector: flags.selector,
    fieldSelector: selection.by === 'name' ? `metadata.name=${selection.name}` : undefined,
  };
  const limit = limitWatch(context);
  let isFirst = true;
  try {
    for await (const event of followList<KubeObject>(source.cluster.kube, typeOfKind(source.kind), {
      ...filter,
      signal: limit.signal,
    })) {
      if (event.kind === 'unreachable') {
        context.terminal.note(`${event.message}; retrying`);
        continue;
      }
      const changes = event.changes.filter(({ object }) => matchesOwner(object, flags));
      if (isFirst && changes.length === 0) reportNoneFound(context, selection, request);
      isFirst = false;
      await print(changes);
    }
  } catch (error) {
    source.rethrow(error);
  } finally {
    limit.dispose();
  }
  return limit.reportStop();
}

async function createPrinter(
  context: CommandContext,
  source: KindSource,
  { flags }: InspectRequest,
): Promise<Printer> {
  const { terminal } = context;
  const format = toOutputFormat(flags.output);
  const printChanges =
    format === undefined && flags.output !== 'name'
      ? await createRowPrinter(context, source, flags.output === 'wide')
      : undefined;
  return async (changes) => {
    const present = changes.filter(({ isGone }) => !isGone);
    if (printChanges !== undefined) await printChanges(present);
    else
      for (const { object } of present)
        if (format === undefined) terminal.out(formatObjectName(source.kind, object.metadata.name));
        else await printStreamedValue(terminal, withoutManagedFields(object), format);
    for (const { metadata } of changes.flatMap(({ isGone, object }) => (isGone ? [object] : []))) {
      const name = source.spansNamespaces ? `${metadata.namespace}/${metadata.name}` : metadata.name;
      terminal.note(
        `${source.kind.word} ${name} was deleted${flags.selector === undefined ? '' : ' or lost its labels'}`,
      );
    }
  };
}

async function createRowPrinter(
  context: CommandContext,
  source: KindSource,
  isWide: boolean,
): Promise<Printer> {
  const { out, outStyle: style, width } = context.terminal;
  const table = await buildTable(source, { isWide });
  const printed = new Map<string | undefined, string>();
  let widths: number[] = [];
  return (changes) => {
    const rows = changes.flatMap(({ object }) => {
      // A fixed time keeps the passing of time from counting as a change.
      const content = table.row(object, { style, now: 0 }).join('\n');
      if (printed.get(object.metadata.uid) === content) return [];
      printed.set(object.metadata.uid, content);
      return [table.row(object, { style, now: context.now() })];
    });
    if (rows.length === 0) return;
    const lines = widths.length === 0 ? [table.header, ...rows] : rows;
    widths = columnWidths(table.header, rows).map((needed, column) => Math.max(needed, widths[column] ?? 0));
    for (const cells of lines) {
      const line = cells
        .map((cell, column) => padTo(cell, widths[column] ?? 0))
        .join('  ')
        .trimEnd();
      out(width === undefined ? line : clipLine(line, width, style.unicode));
    }
  };
}

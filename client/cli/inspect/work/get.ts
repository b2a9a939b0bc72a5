import type { KubeObject } from '../../../../kube/object.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { formatObjectName } from '../../core/kind-words.js';
import { toOutputFormat } from '../../core/output-format.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import { columnWidths, renderTextTable } from '../../core/render/table.js';
import { truncateToWidth } from '../../core/render/text.js';
import { isOneObject } from '../print-matches.js';
import type { InspectRequest } from '../request.js';
import { listInOrder, listSources, reportNoneFound, type Selection } from '../selection.js';
import type { KindSource } from '../source.js';
import { buildTable } from '../table.js';

interface Table {
  source: KindSource;
  header: readonly string[];
  rows: string[][];
}

/** `get`. */
export async function listSelection(
  context: CommandContext,
  selection: Selection,
  request: InspectRequest,
): Promise<number> {
  const { terminal } = context;
  const { output } = request.flags;
  const format = toOutputFormat(output);
  const sources = listSources(selection);
  const read = async <Shown>(source: KindSource, show: (object: KubeObject) => Shown): Promise<Shown[]> =>
    selection.by === 'kind'
      ? listInOrder(source, request, show)
      : selection.matches.filter((match) => match.source === source).map(({ object }) => show(object));

  if (format !== undefined) {
    const objects = (await Promise.all(sources.map((source) => read(source, withoutManagedFields)))).flat();
    await printValue(terminal, isOneObject(selection, request) ? objects[0] : asList(objects), format);
    return EXIT.ok;
  }
  const toNames = (source: KindSource): Promise<string[]> =>
    read(source, ({ metadata }) => formatObjectName(source.kind, metadata.name));
  const toTable = async (source: KindSource): Promise<Table> => {
    const table = await buildTable(source, { isWide: output === 'wide' });
    const options = { style: terminal.outStyle, now: context.now() };
    return { source, header: table.header, rows: await read(source, (object) => table.row(object, options)) };
  };
  const lines =
    output === 'name'
      ? (await Promise.all(sources.map(toNames))).flat()
      : renderTables(await Promise.all(sources.map(toTable)), terminal.width);
  if (lines.length === 0) reportNoneFound(context, selection, request);
  for (const line of lines) terminal.out(line);
  return EXIT.ok;
}

function renderTables(tables: readonly Table[], width: number | undefined): string[] {
  return mergeTables(tables.filter(({ rows }) => rows.length > 0)).flatMap((table, index) => [
    ...(index === 0 ? [] : ['']),
    ...renderTextTable(...fitToWidth(table, width)),
  ]);
}

/** The kinds of operators share one table, whose names include the kind. */
function mergeTables(tables: readonly Table[]): Table[] {
  const merged: Table[] = [];
  for (const table of tables) {
    const last = merged.at(-1);
    const isSame = table.source.kind.role === 'flows' && last?.header.join() === table.header.join();
    if (isSame) last.rows = [...last.rows, ...table.rows];
    else merged.push({ ...table });
  }
  return merged;
}

const GAP = 2;
const MIN_MESSAGE = 16;

/** Truncates the last column, MESSAGE, so that each row fits on one terminal line. */
function fitToWidth(
  { source, header, rows }: Table,
  width: number | undefined,
): [readonly string[], string[][]] {
  const last = header.length - 1;
  if (source.support.table === undefined || header[last] !== 'MESSAGE') return [header, rows];
  if (rows.every((row) => row[last] === ''))
    return [header.slice(0, last), rows.map((row) => row.slice(0, last))];
  if (width === undefined) return [header, rows];
  const before = columnWidths(header.slice(0, last), rows).reduce((sum, one) => sum + GAP + one, 0);
  const messageWidth = Math.max(MIN_MESSAGE, width - before);
  return [header, rows.map((row) => [...row.slice(0, last), truncateToWidth(row[last]!, messageWidth)])];
}

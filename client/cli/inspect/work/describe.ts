import { toConditionTables, readConditions } from '../../../../api/core/view/conditions.js';
import { toFacts } from '../../../../api/core/view/model.js';
import { CHANGE_CAUSE } from '../../../../api/core/group.js';
import type { CommandContext } from '../../core/context.js';
import type { Subject, KindDetails } from '../../core/kind-support.js';
import { withoutManagedFields } from '../../core/output.js';
import { formatPrinterCell } from '../../core/printer-columns.js';
import { fieldLines } from '../../core/render/fields.js';
import { oneLine } from '../../core/render/text.js';
import { printMatches } from '../print-matches.js';
import { describeView } from '../render/describe.js';
import type { InspectFlags, InspectRequest } from '../request.js';
import type { Selection } from '../selection.js';
import type { KindSource } from '../source.js';
import { buildObjectView } from '../view.js';

/** `describe`. */
export const describeSelection = (
  context: CommandContext,
  selection: Selection,
  request: InspectRequest,
): Promise<number> =>
  printMatches(context, selection, request, {
    verb: 'describe',
    toValue: ({ object }) => withoutManagedFields(object),
    print: (subject, source) => printDetails(subject, source, request.flags),
  });

async function printDetails(subject: Subject, source: KindSource, flags: InspectFlags): Promise<void> {
  const { context, kind, object } = subject;
  const { out, outStyle: style, width } = context.terminal;
  const { support } = source;
  const view = buildObjectView(kind, object, await support.loadViewOptions?.(subject));
  const details = await (support.loadDetails?.(subject, view, flags) ?? readColumns(subject, source));
  const options = { style, width, now: context.now(), formatCommand: context.formatCommand };
  for (const line of describeView({ word: kind.word, metadata: object.metadata, view, details }, options))
    out(line);
  const { labels = {}, annotations = {} } = object.metadata;
  const labelText = Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(', ');
  const footer = fieldLines(
    [
      ['Change cause', oneLine(annotations[CHANGE_CAUSE] ?? '')],
      ['Labels', flags.output === 'wide' ? oneLine(labelText) || 'none' : undefined],
    ],
    style,
  );
  if (footer.length > 0) for (const line of ['', ...footer]) out(line);
}

const readColumns = async ({ context, object }: Subject, source: KindSource): Promise<KindDetails> => ({
  facts: (await source.loadColumns())
    .filter(({ jsonPath }) => !['.metadata.creationTimestamp', '.status.phase'].includes(jsonPath))
    .flatMap((column) => toFacts({ [column.name]: formatPrinterCell(column, object, context.now()) })),
  tables: toConditionTables(readConditions(object.status)),
});

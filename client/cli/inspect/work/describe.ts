import { CHANGE_CAUSE } from '../../core/change-cause.js';
import type { CommandContext } from '../../core/context.js';
import type { Subject } from '../../core/kind-support.js';
import { withoutManagedFields } from '../../core/output.js';
import { describeGenericObject } from '../../core/printer-columns.js';
import { fieldLines } from '../../core/render/fields.js';
import { oneLine } from '../../core/render/text.js';
import { printMatches } from '../print-matches.js';
import type { InspectFlags, InspectRequest } from '../request.js';
import type { Selection } from '../selection.js';
import type { KindSource } from '../source.js';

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
  const { out, outStyle: style } = context.terminal;
  if (source.support.describe !== undefined) await source.support.describe(subject, flags);
  else {
    const described = { word: kind.word, columns: await source.loadColumns() };
    for (const line of describeGenericObject(described, object, { style, now: context.now() })) out(line);
  }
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

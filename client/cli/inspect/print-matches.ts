import type { CommandContext } from '../core/context.js';
import { EXIT } from '../core/exit-codes.js';
import type { Subject } from '../core/kind-support.js';
import { formatObjectName } from '../core/kind-words.js';
import { toOutputFormat } from '../core/output-format.js';
import { asList, printValue } from '../core/output.js';
import type { InspectRequest } from './request.js';
import { readMatches, reportNoneFound, type Selection } from './selection.js';
import type { KindSource } from './source.js';

export interface Presentation {
  verb: 'describe' | 'explain';
  toValue(subject: Subject, source: KindSource): unknown;
  print(subject: Subject, source: KindSource): Promise<void>;
}

/** Prints each selected object in the requested format (O12.2). */
export async function printMatches(
  context: CommandContext,
  selection: Selection,
  request: InspectRequest,
  presentation: Presentation,
): Promise<number> {
  const { terminal } = context;
  const format = toOutputFormat(request.flags.output);
  const matches = await readMatches(selection, request);
  const values: unknown[] = [];
  for (const [index, { source, object }] of matches.entries()) {
    const subject = source.toSubject(object);
    if (format !== undefined) {
      const released = request.scope === 'all' ? undefined : source.support.groupOutput?.[presentation.verb];
      values.push(await (released === undefined ? presentation.toValue(subject, source) : released(subject)));
    } else if (request.flags.output === 'name')
      terminal.out(formatObjectName(source.kind, object.metadata.name));
    else {
      if (index > 0) terminal.out('');
      await presentation.print(subject, source);
    }
  }
  if (format !== undefined)
    await printValue(terminal, isOneObject(selection, request) ? values[0] : asList(values), format);
  else if (matches.length === 0) reportNoneFound(context, selection, request);
  return EXIT.ok;
}

/** With `-A`, the shape of the output must not depend on how many namespaces have the name. */
export const isOneObject = (selection: Selection, { flags }: InspectRequest): boolean =>
  selection.by === 'name' && selection.matches.length === 1 && flags.allNamespaces !== true;

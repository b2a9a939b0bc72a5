import { usageError } from '../../core/cli-error.js';
import { withOutputAsNotes, type CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { formatObjectName } from '../../core/kind-words.js';
import { toOutputFormat } from '../../core/output-format.js';
import type { InspectRequest } from '../request.js';
import { listSources, type Selection } from '../selection.js';

/** `watch`: follows one object to its end, or prints the changes of a kind (O12.3). */
export async function watchSelection(
  context: CommandContext,
  selection: Selection,
  request: InspectRequest,
): Promise<number> {
  const { output, until, untilEnd } = request.flags;
  const isPlacement =
    selection.by === 'name' && listSources(selection)[0]?.kind.kind === 'DRPlacementControl';
  if (until !== undefined && !isPlacement)
    throw usageError('--until applies only to one placement', 'remove it');
  if (selection.by === 'kind')
    return (await import('./watch-list.js')).watchList(context, selection, request);

  const { source, object } = selection.matches[0]!;
  const names = selection.matches.map(
    (match) => `${match.source.kind.word}/${selection.name} -n ${match.object.metadata.namespace}`,
  );
  if (names.length > 1)
    throw usageError(`several objects are named "${selection.name}"`, `select one: ${names.join(', or ')}`);
  const found = source.toSubject(object);
  const subject = output === 'name' ? { ...found, context: withOutputAsNotes(found.context) } : found;
  const flags = { output: toOutputFormat(output), until, untilEnd };
  const code = await (source.support.watch?.(subject, flags) ??
    (await import('./watch-view-model.js')).watchViewModel(subject, flags));
  if (output === 'name' && code !== EXIT.interrupted && code !== EXIT.timedOut)
    context.terminal.out(formatObjectName(source.kind, selection.name));
  return code;
}

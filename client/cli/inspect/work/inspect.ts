import type { CommandContext } from '../../core/context.js';
import type { InspectRequest } from '../request.js';
import { resolveSelection } from '../selection.js';

/** Runs `get`, `describe`, `explain` or `watch`, and loads only the code of that verb. */
export async function inspect(given: CommandContext, request: InspectRequest): Promise<number> {
  const context = prepareContext(given, request);
  const selection = await resolveSelection(context, request);
  switch (request.verb) {
    case 'get':
      return request.flags.watch === true
        ? (await import('./watch-list.js')).watchList(context, selection, request)
        : (await import('./get.js')).listSelection(context, selection, request);
    case 'describe':
      return (await import('./describe.js')).describeSelection(context, selection, request);
    case 'explain':
      return (await import('./explain.js')).explainSelection(context, selection, request);
    case 'watch':
      return (await import('./watch.js')).watchSelection(context, selection, request);
  }
}

/** Shares one connection, so that a credential plugin runs once. `-o wide` ignores the size of the terminal. */
function prepareContext(context: CommandContext, { flags }: InspectRequest): CommandContext {
  let cluster: ReturnType<CommandContext['openCluster']> | undefined;
  return {
    ...context,
    openCluster: () => (cluster ??= context.openCluster()),
    ...(flags.output === 'wide' && {
      terminal: { ...context.terminal, width: undefined, screen: undefined },
    }),
  };
}

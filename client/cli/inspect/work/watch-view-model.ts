import type { ViewModel } from '../../../../api/core/view/model.js';
import { joinParts } from '../../../../api/core/view/parts.js';
import type { KubeObject } from '../../../../kube/object.js';
import { followObject } from '../../../shared/follow.js';
import { EXIT } from '../../core/exit-codes.js';
import type { Subject, WatchFlags } from '../../core/kind-support.js';
import { typeOfKind } from '../../core/kind-words.js';
import { printStreamedValue, withoutManagedFields } from '../../core/output.js';
import { oneLine } from '../../core/render/text.js';
import { limitWatch } from '../../core/watch-limit.js';
import { buildObjectView } from '../view.js';

/** Prints what changes in the view of an object that has no end, such as a plan, until it is deleted or the watch stops. */
export async function watchViewModel(
  { context, cluster, kind, object }: Subject,
  { output }: WatchFlags,
): Promise<number> {
  const { terminal } = context;
  const { namespace, name, uid } = object.metadata;
  const print = (text: string): void =>
    terminal.out(
      `${terminal.outStyle.dim(new Date(context.now()).toISOString().replace(/\.\d+/, ''))}  ${text}`,
    );
  const limit = limitWatch(context);
  let shown = new Map<string, string>();
  try {
    for await (const event of followObject<KubeObject>(
      cluster.kube,
      { type: typeOfKind(kind), namespace, name, uid },
      limit.signal,
    )) {
      if (event.kind === 'deleted') {
        terminal.note(`${kind.word} ${name} was deleted`);
        return EXIT.ok;
      }
      if (event.kind === 'unreachable') terminal.note(`${event.message}; retrying`);
      else if (output !== undefined)
        await printStreamedValue(terminal, withoutManagedFields(event.object), output);
      else {
        const current = summarizeView(`${kind.word} ${name}`, buildObjectView(kind, event.object));
        for (const line of listChanges(shown, current)) print(oneLine(line));
        shown = current;
      }
    }
  } finally {
    limit.dispose();
  }
  return limit.reportStop();
}

/** Maps each topic of a view to its current state. */
function summarizeView(title: string, view: ViewModel): Map<string, string> {
  return new Map([
    [title, joinParts(': ', view.phase, view.reason, view.message)],
    ...view.facts.map(({ label, value }) => [label, value] as const),
    ...view.links.map(({ label, name }) => [label, name] as const),
    ...view.problems.map(
      ({ subject, reason, message }) => [joinParts(': ', subject, reason), message] as const,
    ),
    ...view.waits.map(({ kind, message }) => [`Waiting (${kind})`, message] as const),
  ]);
}

const listChanges = (before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): string[] => [
  ...[...after]
    .filter(([topic, state]) => before.get(topic) !== state)
    .map(([topic, state]) => joinParts(': ', topic, state)),
  ...[...before.keys()].filter((topic) => !after.has(topic)).map((topic) => `${topic}: cleared`),
];

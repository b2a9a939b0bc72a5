import { GROUP } from '../../../../api/core/group.js';
import { findReason } from '../../../../api/plan/reasons.js';
import type { ViewOptions } from '../../../../api/view-models.js';
import type { CommandContext } from '../../core/context.js';
import type { Subject } from '../../core/kind-support.js';
import { toKindArgument, typeOfKind } from '../../core/kind-words.js';
import { printMatches } from '../print-matches.js';
import { explainView, type Explanation } from '../render/explain.js';
import type { InspectRequest } from '../request.js';
import type { Selection } from '../selection.js';
import type { KindSource } from '../source.js';
import { buildObjectView } from '../view.js';

/** `explain` (O9.2). */
export const explainSelection = (
  context: CommandContext,
  selection: Selection,
  request: InspectRequest,
): Promise<number> =>
  printMatches(context, selection, request, {
    verb: 'explain',
    toValue: async (subject, source) => toValue(subject, await buildExplanation(subject, source)),
    async print(subject, source) {
      const { terminal, now, formatCommand } = subject.context;
      const options = { style: terminal.outStyle, width: terminal.width, now: now(), formatCommand };
      const lines = explainView(
        await buildExplanation(subject, source, await source.support.loadViewOptions?.(subject)),
        {
          ...options,
          isComplete: request.flags.output === 'wide',
        },
      );
      terminal.out(lines.join('\n'));
    },
  });

async function buildExplanation(
  subject: Subject,
  { support, spansNamespaces }: KindSource,
  options?: ViewOptions,
): Promise<Explanation> {
  const { kind, object } = subject;
  const { name, namespace } = object.metadata;
  const view = buildObjectView(kind, object, options);
  return {
    word: kind.word,
    name: spansNamespaces ? `${namespace}/${name}` : name,
    view,
    next: (await support.suggest?.(subject, view)) ?? { commands: [] },
    details: `describe ${toKindArgument(kind.word)}/${name}`,
    // Other systems use some of the same reasons with other causes.
    findReason: kind.group === GROUP ? findReason : () => undefined,
  };
}

function toValue({ context, kind, object }: Subject, explanation: Explanation): unknown {
  const { phase, tone, reason, message, problems, waits, clock, facts, links } = explanation.view;
  const advise = (about: string | undefined): { cause: string | undefined; fix: string | undefined } => {
    const { cause, fix } = explanation.findReason(about) ?? {};
    return { cause, fix };
  };
  const { namespace, name } = object.metadata;
  return {
    object: { ...typeOfKind(kind), namespace, name },
    phase,
    tone,
    reason,
    message,
    ...advise(reason),
    problems: problems.map((problem) => ({ ...problem, ...advise(problem.reason) })),
    waits: waits.map(({ subjects: _, requests: __, ...wait }) => wait),
    clock,
    facts,
    links,
    commands: explanation.next.commands.map(context.formatCommand),
    notes: explanation.next.notes ?? [],
  };
}

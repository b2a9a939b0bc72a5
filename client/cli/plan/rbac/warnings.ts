import { formatTruncatedList } from '../../../../api/core/text.js';
import { asWarning, rewordWarning, type Warning } from '../../../../api/core/warning.js';
import type { CommandContext } from '../../core/context.js';
import { oneLine } from '../../core/render/text.js';
import type { GeneratedRbac } from './generate.js';

const MAX_SOURCES = 3;

export const describeGaps = ({ warnings, advice }: GeneratedRbac, { withAdvice = true } = {}): Warning[] =>
  [...warnings]
    .filter(([message]) => withAdvice || !advice.has(message))
    .map(([message, sources]) =>
      rewordWarning(message, `${formatTruncatedList([...sources], MAX_SOURCES)}: ${message}`),
    );

export const describeTargets = ({ targets }: GeneratedRbac): Warning[] =>
  [...targets.keys()].map((secret) =>
    asWarning(
      'RbacIncomplete',
      `the cluster of Secret ${secret} needs RBAC of its own; "join" creates it, and "rbac" prints it with --target-secret ${secret} --target-user USER`,
    ),
  );

export function printWarnings({ terminal }: CommandContext, messages: readonly Warning[]): void {
  for (const message of messages) terminal.note(`${terminal.noteStyle.warn('warning:')} ${oneLine(message)}`);
}

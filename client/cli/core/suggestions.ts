/** Corrections for mistyped commands and flags. A user who wanted to read is never led to a change (O12.6). */
import { Command, type ErrorOptions } from 'commander';
import { editDistance } from '../../../api/core/similar-names.js';

/** The commands that change nothing. Every other command counts as a change, so a new one is safe by default. */
export const READING_VERBS: ReadonlySet<string> = new Set([
  ...['get', 'describe', 'explain', 'watch', 'logs', 'show', 'output', 'resources', 'deliveries'],
  ...['versions', 'diff', 'pull', 'clusters', 'key', 'verify', 'status', 'doctor', 'ready', 'validate'],
  'rbac',
  ...['preflight', 'version', 'completion', 'help'],
]);

/** What users of other tools type in order to read. */
const READING_WORDS = [
  ...READING_VERBS,
  ...[
    'list',
    'ls',
    'ps',
    'top',
    'cat',
    'log',
    'info',
    'view',
    'read',
    'inspect',
    'print',
    'events',
    'history',
    'tail',
  ],
  ...[
    'state',
    'stat',
    'wait',
    'plan',
    'preview',
    'check',
    'lint',
    'find',
    'search',
    'look',
    'report',
    'review',
  ],
  ...['result', 'results', 'about', 'runs', 'locks', 'tests', 'drills', 'backups', 'approvals'],
];

/** Flags that make a command write, or skip a safeguard. */
const CHANGING_FLAGS = new Set([
  ...['--write', '--force', '--yes', '--destroy', '--replace', '--terminate', '--interrupt', '--overwrite'],
  ...['--rerun', '--now', '--on', '--off', '--merge', '--abandon-runs', '--cancel-runs', '--temporal-lost'],
  ...['--down', '--reconcile', '--create-namespaces'],
]);

/** A group only prints its help, or runs a default command that reads. */
export const onlyReads = (command: Command): boolean =>
  command.commands.length > 0 || READING_VERBS.has(command.name());

/** Returns the closest candidates, if they are close enough to be what the user meant. */
function findClosest(typed: string, candidates: readonly string[]): string[] {
  const scored = candidates
    .map((candidate) => ({ candidate, distance: editDistance(typed, candidate) }))
    .filter(
      ({ candidate, distance }) => distance <= 3 && distance <= Math.max(typed.length, candidate.length) / 2,
    );
  const best = Math.min(...scored.map(({ distance }) => distance));
  return scored.filter(({ distance }) => distance === best).map(({ candidate }) => candidate);
}

/** Suggests a changing command only for a plain typo of it that resembles no reading word as much. */
export function suggestCommands(parent: Command, word: string): string[] {
  const typed = word.toLowerCase();
  const distanceToReading = Math.min(...READING_WORDS.map((reading) => editDistance(typed, reading)));
  const isPlainTypo = (name: string): boolean => {
    const distance = editDistance(typed, name);
    return distance < distanceToReading && distance <= (name.length > 5 ? 2 : 1);
  };
  const commands = parent.createHelp().visibleCommands(parent);
  const names = commands
    .filter((command) => onlyReads(command) || isPlainTypo(command.name()))
    .map((command) => command.name());
  return findClosest(typed, names);
}

function suggestFlags(command: Command, flag: string): string[] {
  if (!flag.startsWith('--')) return [];
  const help = command.createHelp();
  const candidates = [...help.visibleOptions(command), ...help.visibleGlobalOptions(command)].flatMap(
    ({ long }) => (long === undefined || CHANGING_FLAGS.has(long) ? [] : long.slice(2)),
  );
  return findClosest(flag.slice(2).replace(/=.*/s, ''), [...new Set(candidates)]).map((name) => `--${name}`);
}

const formatSuggestions = (names: readonly string[]): string | undefined =>
  names.length === 0 ? undefined : `(Did you mean ${names.length > 1 ? 'one of ' : ''}${names.join(', ')}?)`;

/** Replaces commander's suggestions, which go by spelling alone. */
export class SuggestingCommand extends Command {
  override createCommand(name?: string): Command {
    return new SuggestingCommand(name);
  }

  override error(message: string, options?: ErrorOptions): never {
    const hint = this.findHint(message, options?.code);
    return super.error(hint === undefined ? message : `${message}\n${hint}`, options);
  }

  private findHint(message: string, code: string | undefined): string | undefined {
    if (code === 'commander.unknownOption')
      return formatSuggestions(suggestFlags(this, /'(.*)'/s.exec(message)?.[1] ?? ''));
    if (code !== 'commander.unknownCommand') return undefined;
    return (
      formatSuggestions(suggestCommands(this, this.args[0] ?? '')) ??
      `(Run "${formatCommandPath(this)} --help" to list the commands.)`
    );
  }
}

export const formatCommandPath = (command: Command): string =>
  command.parent === null ? command.name() : `${formatCommandPath(command.parent)} ${command.name()}`;

import { parseFlags } from './flags.js';
import { DEFAULT_PREFIX, environmentVariablesFor } from './option.js';
import type { Option, OptionTable, OptionValues, ComponentDefinition } from './option.js';

/** The result of reading a component's flags and environment variables. */
export type ReadOptionsResult<V> =
  | {
      kind: 'values';
      values: V;
      /** Configuration issues that the user should fix. */
      warnings: string[];
    }
  | { kind: 'help'; text: string }
  | { kind: 'invalid'; problems: string[] };

type Environment = Readonly<Record<string, string | undefined>>;

/** Maximum length of a value quoted in a message. */
const MAX_SHOWN_CHARACTERS = 100;
/** A variable within this edit distance of a known one is probably a typo. */
const MAX_EDITS = 2;
/**
 * Match the names and the address value of the service link variables that Kubernetes injects into pods for a Service
 * named `drover-…`.
 */
const SERVICE_LINK = /_SERVICE_(HOST|PORT(_.*)?)$|_PORT(_\d+_[A-Z]+(_(PROTO|PORT|ADDR))?)?$/;
const SERVICE_ADDRESS = /^(tcp|udp|sctp):\/\/\S+:\d+$/;

/**
 * Reads a component's options from flags, then environment variables, then defaults. An empty variable counts as unset,
 * with two exceptions: it clears a list, and it is an error for a path.
 *
 * @param argv the arguments, without the executable and script
 */
export function readOptions<O extends OptionTable>(
  program: ComponentDefinition<O>,
  argv: readonly string[],
  env: Environment,
): ReadOptionsResult<OptionValues<O>> {
  const flags = parseFlags(program, argv);
  if (flags.kind === 'help') return flags;
  if (flags.kind === 'invalid') return { kind: 'invalid', problems: [flags.problem] };
  const problems: string[] = [];
  const warnings: string[] = [];
  const values: Record<string, unknown> = {};
  for (const [name, option] of Object.entries<Option<unknown>>(program.options)) {
    values[name] = option.absent;
    const source = findSource({
      flag: `--${name}`,
      text: flags.given.get(name),
      variables: environmentVariablesFor(name, option, program.prefix),
      acceptsEmpty: option.type.onEmpty === 'read',
      env,
    });
    if (source === undefined) continue;
    const parsed = option.read(source.text);
    if ('problem' in parsed) problems.push(`${formatSource(source)}: ${parsed.problem}`);
    else values[name] = parsed.value;
    if ('warning' in parsed) warnings.push(`${formatSource(source)}: ${parsed.warning}`);
  }
  // The option table determines the type of each value.
  const typed = values as OptionValues<O>;
  if (problems.length === 0) problems.push(...(program.check?.(typed) ?? []));
  if (problems.length > 0) return { kind: 'invalid', problems };
  return {
    kind: 'values',
    values: typed,
    warnings: [...warnings, ...warnAboutMisspelledVariables(program, env)],
  };
}

/** Where a value comes from. */
interface Source {
  text: string;
  /** The flag or variable. */
  by: string;
  /** The alternative way to set it. */
  or: string;
}

function findSource(option: {
  flag: string;
  /** The flag's value, if given. */
  text: string | undefined;
  variables: readonly string[];
  acceptsEmpty: boolean;
  env: Environment;
}): Source | undefined {
  const { flag, text, variables, acceptsEmpty, env } = option;
  const isSet = (given: string | undefined): given is string =>
    given !== undefined && (given !== '' || acceptsEmpty);
  if (isSet(text)) return { text, by: flag, or: variables[0] ?? '' };
  for (const variable of variables) {
    const value = env[variable];
    // Ignore service links, such as the DROVER_WEBHOOK_PORT that Kubernetes injects for Service drover-webhook.
    if (SERVICE_LINK.test(variable) && SERVICE_ADDRESS.test(value ?? '')) continue;
    if (isSet(value)) return { text: value, by: variable, or: flag };
  }
  return undefined;
}

function formatSource({ text: given, by, or }: Source): string {
  // A URL may contain a password.
  const text = given.replace(/\/\/[^/]*@/, '//…@');
  const shown = text.length <= MAX_SHOWN_CHARACTERS ? text : `${text.slice(0, MAX_SHOWN_CHARACTERS - 1)}…`;
  return `${by}=${JSON.stringify(shown)} (or ${or})`;
}

/** Warns about unknown environment variables whose names are close to a known one. */
function warnAboutMisspelledVariables(
  program: Pick<ComponentDefinition<OptionTable>, 'options' | 'prefix' | 'editDistance'>,
  env: Environment,
): string[] {
  const { options, prefix = DEFAULT_PREFIX, editDistance } = program;
  if (editDistance === undefined) return [];
  const known = Object.entries(options).flatMap(([name, option]) =>
    environmentVariablesFor(name, option, prefix),
  );
  return Object.keys(env)
    .filter((name) => name.startsWith(`${prefix}_`) && !known.includes(name) && !SERVICE_LINK.test(name))
    .flatMap((name) => {
      const near = known.find((other) => editDistance(name, other) <= MAX_EDITS);
      return near === undefined
        ? []
        : [`${name} has no effect: there is no such setting; did you mean ${near}?`];
    });
}

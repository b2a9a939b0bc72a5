/** Defines the settings of a component. Each setting has a flag and an environment variable. */

/** A parsed value, with a warning if it had to be adjusted, or a description of what was expected. */
export type OptionParseResult<T> = { value: T; warning?: string } | { problem: string };

/** The type of an option's value, with its parser. */
export interface ValueType<T> {
  /** The placeholder in help, such as `duration`. */
  readonly placeholder: string;
  /** A flag of this type can be given without a value, which means `true`. */
  readonly isSwitch?: true;
  /** How an empty string is handled: as unset (the default), or parsed like any other value, which may reject it. */
  readonly onEmpty?: 'unset' | 'read';
  read(text: string): OptionParseResult<T>;
}

/** The user-facing documentation of an option. */
export interface OptionDocs {
  /** A short phrase that describes the option. */
  readonly description: string;
  /** The manual page with more details, such as `encryption.md`. */
  readonly see?: string;
  /**
   * The environment variables that set it, in order of precedence. Default: the component's prefix plus the uppercase
   * option name.
   */
  readonly variables?: readonly string[];
  /** Accepted but undocumented. For tests that shorten a delay, or for debugging Drover. */
  readonly hidden?: true;
}

/** An option of a component. Its name is its key in the table, and its flag is `--<name>`. */
export interface Option<T> extends OptionDocs {
  readonly type: ValueType<unknown>;
  /** The heading under which the help and the manual list it. */
  readonly group: string;
  /** The default value. */
  readonly absent: T;
  /** The default as shown in help. */
  readonly absentText: string | undefined;
  readonly read: (text: string) => OptionParseResult<T>;
}

/** A component's options by name, such as `plan-wait`. */
export type OptionTable = Readonly<Record<string, Option<unknown>>>;

/** The values of a table's options. */
export type OptionValues<O extends OptionTable> = {
  readonly [Name in keyof O]: O[Name] extends Option<infer T> ? T : never;
};

/** A component and its options. */
export interface ComponentDefinition<O extends OptionTable> {
  readonly name: string;
  /** A one-sentence description. */
  readonly summary: string;
  readonly options: O;
  /** The prefix of its environment variables (default `DROVER`, which all deployed components share). */
  readonly prefix?: string;
  /** Validates combinations of values that are individually valid. Returns the problems. */
  readonly check?: (values: OptionValues<O>) => readonly string[];
  /**
   * Computes the edit distance between two strings. If set, a misspelled environment variable causes a warning instead
   * of being silently ignored.
   */
  readonly editDistance?: (a: string, b: string) => number;
}

/**
 * Defines an option that has a default value.
 *
 * @param byDefault the default, written as a user would write it
 * @throws Error if the default is invalid for the type
 */
export function setting<T>(type: ValueType<T>, byDefault: string, text: OptionDocs): Option<T> {
  const parsed = type.read(byDefault);
  if ('problem' in parsed) throw new Error(`default "${byDefault}": ${parsed.problem}`);
  return {
    ...text,
    type,
    group: '',
    absent: parsed.value,
    absentText: byDefault === '' ? undefined : byDefault,
    read: (given) => type.read(given),
  };
}

/**
 * Defines an option that can be unset.
 *
 * @param text.otherwise describes the behavior when it is unset, if that needs explaining
 */
export function optional<T>(
  type: ValueType<T>,
  { otherwise, ...text }: OptionDocs & { otherwise?: string },
): Option<T | undefined> {
  return {
    ...text,
    type,
    group: '',
    absent: undefined,
    absentText: otherwise,
    read: (given) => type.read(given),
  };
}

/** The default prefix of environment variables. */
export const DEFAULT_PREFIX = 'DROVER';

/** Groups options under one heading in the help and the manual. */
export const group = <O extends OptionTable>(heading: string, options: O): O =>
  Object.fromEntries(
    Object.entries(options).map(([name, option]) => [name, { ...option, group: heading }]),
  ) as O;

/** Returns the environment variables that set an option, in order of precedence. */
export const environmentVariablesFor = (
  name: string,
  { variables }: OptionDocs,
  prefix: string = DEFAULT_PREFIX,
): readonly string[] => variables ?? [`${prefix}_${name.toUpperCase().replaceAll('-', '_')}`];

/** Returns the options that are not hidden. */
export const listDocumentedOptions = (options: OptionTable): [string, Option<unknown>][] =>
  Object.entries(options).filter(([, { hidden }]) => hidden === undefined);

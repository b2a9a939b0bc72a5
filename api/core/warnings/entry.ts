/** `Requested`: the effect can hurt, but the user has asked for it with a command, a flag or a field that names it. */
type Harmless = 'Harmless' | 'Requested';
type Harmful = 'WrongResult' | 'LostData' | 'Leak';

export type WarningEntry = readonly [verdict: Harmless | Harmful, cause: string, ifIgnored: string];

/**
 * Keyed by code: the reason that users see if the warning has one, followed by `.variant` if that reason stands for
 * several consequences. Call sites share an entry only if ignoring them has the same consequence.
 */
export type WarningEntries = Readonly<Record<string, WarningEntry>>;

export const isHarmful = ([verdict]: WarningEntry): boolean =>
  verdict !== 'Harmless' && verdict !== 'Requested';

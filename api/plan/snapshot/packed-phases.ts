/**
 * A compact encoding of the phases of many actions or stages. A condition over all of them, such as "nothing has failed
 * so far", can appear in each of 2,000 actions. Sending the phases by name would make the history grow quadratically.
 */

const LETTERS: ReadonlyMap<string, string> = new Map([
  ['Pending', 'P'],
  ['Running', 'R'],
  ['Succeeded', 'S'],
  ['Failed', 'F'],
  ['Skipped', 'K'],
]);
const PHASES = new Map([...LETTERS].map(([phase, letter]) => [letter, phase]));
const RUN = /([A-Z]|"(?:[^"\\]|\\.)*")(\d*)/y;

/** Up to this many characters, names and phases are sent unpacked, which saves looking up the names. */
const MAX_UNPACKED_CHARACTERS = 1024;
/** Characters per entry in addition to the name: the phase, quotes and a comma. */
const ENTRY_OVERHEAD = 16;

/** Whether the phases for these names are sent by position instead of by name. */
export const shouldPackPhases = (names: readonly string[]): boolean =>
  names.reduce((sum, name) => sum + name.length + ENTRY_OVERHEAD, 0) > MAX_UNPACKED_CHARACTERS;

/** Run-length encodes phases by position: `S1200R1P799`. */
export function packPhases(phases: readonly string[]): string {
  let text = '';
  for (let at = 0; at < phases.length;) {
    const phase = phases[at] ?? '';
    let end = at + 1;
    while (end < phases.length && phases[end] === phase) end += 1;
    const length = end - at;
    text += (LETTERS.get(phase) ?? JSON.stringify(phase)) + (length === 1 ? '' : String(length));
    at = end;
  }
  return text;
}

/**
 * Decodes packed phases into a map by name.
 *
 * @param names the names in position order
 * @throws Error if the text is not output of {@link packPhases} or has a different number of phases
 */
export function unpackPhases(packed: string, names: readonly string[]): Record<string, string> {
  const phases: [string, string][] = [];
  const mismatchError = (): Error =>
    new Error(`packed phases ${JSON.stringify(packed.slice(0, 80))} do not match ${names.length} names`);
  RUN.lastIndex = 0;
  while (RUN.lastIndex < packed.length) {
    const [, letter = '', count = ''] = RUN.exec(packed) ?? [];
    const phase = letter.startsWith('"') ? (JSON.parse(letter) as string) : PHASES.get(letter);
    const length = count === '' ? 1 : Number(count);
    if (phase === undefined || length === 0 || phases.length + length > names.length) throw mismatchError();
    for (let left = length; left > 0; left -= 1) phases.push([names[phases.length] ?? '', phase]);
  }
  if (phases.length !== names.length) throw mismatchError();
  return Object.fromEntries(phases);
}

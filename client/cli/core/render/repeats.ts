/** Shorter strings can match by coincidence. */
const MIN_REPEATED = 16;

/**
 * Removes text that is already displayed elsewhere. A run, its stages and its workflows all repeat the message of the
 * failed action, which is easier to find if it appears once.
 *
 * @param shown the texts that are displayed elsewhere
 */
export function withoutRepeats(text: string, shown: readonly string[]): string {
  let short = text;
  for (const other of [...shown].sort((a, b) => b.length - a.length)) {
    if (other.length < MIN_REPEATED) continue;
    // The punctuation that introduces or encloses a repeated text goes with it.
    for (const form of [` (${other})`, ` "${other}"`, `: ${other}`, `; ${other}`, other])
      short = short.replaceAll(form, '');
  }
  return short === text ? text : short.replaceAll(/^[\s:;,]+|[\s:;,(]+$/g, '');
}

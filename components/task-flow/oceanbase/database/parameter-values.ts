/** Compares the values of parameters, which the database may report in another form than they were set in. */

const BOOLEANS: Readonly<Record<string, readonly string[]>> = {
  true: ['true', 't', 'yes', 'y', 'on', '1'],
  false: ['false', 'f', 'no', 'n', 'off', '0'],
};

/** Older versions do not report the type of a parameter, so it is inferred from the reported value. */
export function isSameParameterValue(reported: string, wanted: string): boolean {
  const [left, right] = [reported.trim().toLowerCase(), wanted.trim().toLowerCase()];
  if (left === 'true' || left === 'false') return BOOLEANS[left]?.includes(right) === true;
  return left === right;
}

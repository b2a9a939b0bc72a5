import { randomInt } from 'node:crypto';

/** Without vowels and look-alikes, as Kubernetes' own generated names. */
const ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';
const SUFFIX_LENGTH = 5;

/**
 * What makes a name new, such as `x7k2p`. Made here and not by the API server, so that a create whose answer was lost can
 * be sent again without making a second object.
 */
export const nameSuffix = (): string =>
  Array.from({ length: SUFFIX_LENGTH }, () => ALPHABET[randomInt(ALPHABET.length)]).join('');

import { randomInt } from 'node:crypto';

/** No vowels or easily confused characters, as in the names that Kubernetes generates. */
const ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';
const SUFFIX_LENGTH = 5;

/**
 * Generates a random name suffix such as `x7k2p`. It is generated on the client, not by the API server, so that a
 * create whose response was lost can be retried without creating a second object.
 */
export const nameSuffix = (): string =>
  Array.from({ length: SUFFIX_LENGTH }, () => ALPHABET[randomInt(ALPHABET.length)]).join('');

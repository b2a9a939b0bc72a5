import { sha256 as digest } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';

/**
 * Returns the hexadecimal SHA-256 of UTF-8 text. This is for workflow code, because Temporal's sandbox has no
 * `node:crypto`.
 */
export const sha256 = (text: string): string => bytesToHex(digest(new TextEncoder().encode(text)));

/** Validates user-supplied HTTP header names. */

const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
/** Only the HTTP client may set framing headers. User-supplied values would allow request smuggling. */
const FRAMING = new Set([
  'connection',
  'content-length',
  'keep-alive',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** Why a header name is rejected. */
export type HeaderFault = 'NoName' | 'Framing';

/** Returns why a header name is rejected, or undefined if it is valid. */
export function checkHeaderName(name: string): HeaderFault | undefined {
  if (!HEADER_NAME.test(name)) return 'NoName';
  return FRAMING.has(name.toLowerCase()) ? 'Framing' : undefined;
}

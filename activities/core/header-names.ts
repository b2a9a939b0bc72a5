/** Names of headers that somebody asks for. */

const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
/** Headers that frame the message belong to the client; set by others they could smuggle a second request. */
const FRAMING = new Set([
  'connection',
  'content-length',
  'keep-alive',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** Why a name is not allowed. */
export type HeaderFault = 'NoName' | 'Framing';

/** What is wrong with a name; undefined where nothing is. */
export function headerFault(name: string): HeaderFault | undefined {
  if (!HEADER_NAME.test(name)) return 'NoName';
  return FRAMING.has(name.toLowerCase()) ? 'Framing' : undefined;
}

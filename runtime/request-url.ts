import type { IncomingMessage } from 'node:http';

const ORIGIN = 'http://localhost';

/**
 * Parses the path and query of an incoming request. Never throws: Node.js accepts request targets that are not valid
 * URLs, such as `//`, and an exception in a request listener would crash the process. Such a target is treated as `/`.
 */
export function requestUrl({ url = '/' }: Pick<IncomingMessage, 'url'>): URL {
  return new URL(URL.canParse(url, ORIGIN) ? url : '/', ORIGIN);
}

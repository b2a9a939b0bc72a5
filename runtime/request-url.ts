import type { IncomingMessage } from 'node:http';

const ORIGIN = 'http://localhost';

/**
 * Path and query of a request that a server has received. Never throws: Node accepts targets that are no URL, such as `//`,
 * and an exception in a request listener ends the process. Such a target is read as `/`.
 */
export function requestUrl({ url = '/' }: Pick<IncomingMessage, 'url'>): URL {
  return new URL(URL.canParse(url, ORIGIN) ? url : '/', ORIGIN);
}

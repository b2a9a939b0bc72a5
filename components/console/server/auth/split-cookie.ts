/** A value that may be too long for one cookie (O10.2). */
import type { IncomingMessage } from 'node:http';
import type { Exchange } from '../http.js';
import { defineCookie } from './cookie.js';

export interface SplitCookie {
  read(request: IncomingMessage): string | undefined;
  /** @param value base64url text of at most `MAX_SPLIT_LENGTH` characters */
  write(exchange: Exchange, value: string, seconds: number): void;
  clear(exchange: Exchange): void;
}

/** Browsers silently drop a cookie whose name and value exceed 4,096 bytes. */
const PART_LENGTH = 4000;
const MAX_PARTS = 5;
export const MAX_SPLIT_LENGTH = MAX_PARTS * PART_LENGTH;

/** If there are several parts, the first starts with their number and a dot, so a leftover part does no harm. */
export function defineSplitCookie(url: URL, purpose: string): SplitCookie {
  const cookies = Array.from({ length: MAX_PARTS }, (_, index) =>
    defineCookie(url, index === 0 ? purpose : `${purpose}${index + 1}`, 'Strict'),
  );
  const readParts = (request: IncomingMessage): (string | undefined)[] =>
    cookies.map((cookie) => cookie.read(request));

  function replace({ request, response }: Exchange, parts: string[], seconds: number): void {
    const sent = readParts(request);
    // The navigation from the issuer carries no Strict cookies, so the browser may have any of them.
    const mayHideParts = request.method === 'GET' && sent[0] === undefined;
    for (const [index, cookie] of cookies.entries()) {
      const part = parts[index];
      if (part !== undefined) cookie.write(response, part, seconds);
      else if (index === 0 || mayHideParts || sent[index] !== undefined) cookie.clear(response);
    }
  }

  return {
    read(request) {
      const [first, ...others] = readParts(request);
      if (first?.[1] !== '.') return first;
      return [first.slice(2), ...others.slice(0, Number(first[0]) - 1)].join('');
    },
    write(exchange, value, seconds) {
      const parts = value.match(new RegExp(`.{1,${PART_LENGTH}}`, 'g')) ?? [value];
      if (parts.length > 1) parts[0] = `${parts.length}.${parts[0]}`;
      replace(exchange, parts, seconds);
    },
    clear: (exchange) => replace(exchange, [], 0),
  };
}

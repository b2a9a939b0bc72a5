import type { IncomingMessage, ServerResponse } from 'node:http';

export interface Cookie {
  read(request: IncomingMessage): string | undefined;
  /** @param value base64url text */
  write(response: ServerResponse, value: string, seconds: number): void;
  clear(response: ServerResponse): void;
}

export function defineCookie(url: URL, purpose: string, sameSite: 'Strict' | 'Lax'): Cookie {
  const isSecure = url.protocol === 'https:';
  // Browsers do not separate cookies by port, and one machine can run several consoles.
  const name = isSecure ? `__Host-drover-${purpose}` : `drover-${purpose}-${url.port}`;
  const attributes = `Path=/; HttpOnly; SameSite=${sameSite}${isSecure ? '; Secure' : ''}`;
  const write: Cookie['write'] = (response, value, seconds) => {
    response.appendHeader('set-cookie', `${name}=${value}; Max-Age=${Math.ceil(seconds)}; ${attributes}`);
  };
  return {
    read: ({ headers }) =>
      headers.cookie
        ?.split(/;\s*/)
        .find((pair) => pair.startsWith(`${name}=`))
        ?.slice(name.length + 1),
    write,
    clear: (response) => write(response, '', 0),
  };
}

/** Serves the built pages from memory, so no request names a file. */
import { readdir, readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Exchange } from './http.js';

interface Asset {
  type: string;
  bytes: Buffer;
  gzipped: Buffer;
}

/** By URL path. */
export type Assets = ReadonlyMap<string, Asset>;

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

export async function loadAssets(folder: string): Promise<Assets> {
  const names = await readdir(folder).catch((cause: unknown) => {
    throw new Error(
      `the console's pages are missing from ${folder}; reinstall Drover, or rebuild the checkout`,
      { cause },
    );
  });
  const assets = new Map<string, Asset>();
  for (const name of names) {
    const type = TYPES[extname(name)];
    if (type === undefined) continue;
    const bytes = await readFile(join(folder, name));
    assets.set(`/${name}`, { type, bytes, gzipped: gzipSync(bytes) });
  }
  return assets;
}

export function sendAsset({ request, response }: Exchange, { type, bytes, gzipped }: Asset): void {
  const isGzipped = /\bgzip\b/.test(request.headers['accept-encoding'] ?? '');
  response.writeHead(200, {
    'content-type': type,
    vary: 'accept-encoding',
    // All other files have a hash of their content in their name.
    ...(!type.startsWith('text/html') && { 'cache-control': 'public, max-age=31536000, immutable' }),
    ...(isGzipped && { 'content-encoding': 'gzip' }),
  });
  response.end(isGzipped ? gzipped : bytes);
}

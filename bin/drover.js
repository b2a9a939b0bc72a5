#!/usr/bin/env node
/**
 * Starts the command line from dist/. In a checkout, dist/ is built first when it is missing or older than a source file.
 *
 * This file avoids newer syntax, so that an old Node.js prints the version error instead of a syntax error.
 */
import { existsSync } from 'node:fs';
import module from 'node:module';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { requireSupportedNode } from './node-version.js';

requireSupportedNode();
void start();

async function start() {
  // An installed package has no sources and never builds.
  if (existsSync(new URL('../tsconfig.build.json', import.meta.url)))
    (await import('../scripts/ensure-built.js')).ensureBuilt('build');
  enableCompileCache();
  // The HTTP parser is WebAssembly. Optimizing it takes a quarter of a short command's time, and the exit waits for that.
  setFlagsFromString('--liftoff-only');
  const { main } = await import(new URL('../dist/programs/drover.js', import.meta.url).href);
  await main(process);
}

/** Keeps compiled code for the next start, on Node.js 22.8 and newer. An unwritable cache only costs time. */
function enableCompileCache() {
  if (module.enableCompileCache === undefined) return;
  const cache = process.env.XDG_CACHE_HOME;
  const base = cache !== undefined && isAbsolute(cache) ? cache : join(homedir(), '.cache');
  module.enableCompileCache(join(base, 'drover', 'compiled'));
}

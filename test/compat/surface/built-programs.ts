import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const PROGRAMS = 'dist/programs';
const PATTERNS = {
  metric: /\bname: ?["'`](drover_\w+)["'`]/g,
  variable: /\benv\??(?:\.|\[["'`])(DROVER_[A-Z0-9_]+)\b/g,
};

/** Finds the metrics and environment variables that no table declares, by searching the built bundles for them. */
export function listBuiltNames(): string[] {
  const files = readdirSync(PROGRAMS, { recursive: true, encoding: 'utf8' });
  return files
    .filter((file) => file.endsWith('.js'))
    .flatMap((file) => {
      const code = readFileSync(join(PROGRAMS, file), 'utf8');
      return Object.entries(PATTERNS).flatMap(([kind, pattern]) =>
        [...code.matchAll(pattern)].map(([, name]) => `${kind} ${name}`),
      );
    });
}

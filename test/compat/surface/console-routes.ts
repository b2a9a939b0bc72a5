import { readFileSync } from 'node:fs';
import { OIDC_CALLBACK_PATH, OIDC_START_PATH } from '../../../components/console/server/auth/oidc.js';

const findAll = (file: string, pattern: RegExp): string[] =>
  [...readFileSync(`components/console/${file}`, 'utf8').matchAll(pattern)].map(([, found = '']) => found);

/** The routes of the console's server, and the pages that users link to. Both tables are read from their source. */
export const listConsoleRoutes = (): string[] => [
  ...findAll('server/routes.ts', /'([A-Z]+ \/[^']*)'/g).map((route) => `route console ${route}`),
  ...[OIDC_START_PATH, OIDC_CALLBACK_PATH].map((path) => `route console GET ${path}`),
  ...findAll('web/app.tsx', /<Route path="([^"]+)"/g)
    .flatMap(expandOptionalSegments)
    .map((path) => `page console ${path.replaceAll(/:\w+/g, '{}')}`),
];

/** A page keeps its lines when it gains another optional segment. */
const expandOptionalSegments = (path: string): string[] =>
  path.endsWith('?')
    ? [path.replaceAll('?', ''), ...expandOptionalSegments(path.slice(0, path.lastIndexOf('/')))]
    : [path];

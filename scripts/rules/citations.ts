/** Checks that the rule IDs, pages and headings cited in source files and pages exist. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listRepositoryFiles } from './files.js';

/** The extensions of files that may contain citations. */
const CITING_EXTENSIONS = ['.ts', '.js', '.md', '.yaml', '.sh'];
/** Recorded, copied and generated files, and the text of released messages, which are not checked. */
const EXCLUDED = [
  /^test\/compat\/releases\//,
  /^test\/samples\//,
  /^deploy\/crds\//,
  /^workflows\/placement\/legacy\/(reworded|upgrade)-messages/,
];

export interface TextFile {
  path: string;
  text: string;
}

export function readCitingFiles(root: string): TextFile[] {
  return listRepositoryFiles(root)
    .filter((path) => CITING_EXTENSIONS.some((end) => path.endsWith(end)))
    .filter((path) => !EXCLUDED.some((pattern) => pattern.test(path)))
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));
}

/**
 * Lists broken citations as `<file>: <citation>`. A citation is a rule ID such as `S3.4`, `T9.2` or `SEC5`, or, in
 * code, a page such as `docs/operate/security.md#seals`. A section sign in code is always reported, because it cites a
 * document outside the repository.
 *
 * @param ids the IDs of all rules
 */
export function findBrokenCitations(files: readonly TextFile[], ids: ReadonlySet<string>): string[] {
  const headings = new Map(
    files.filter(({ path }) => path.endsWith('.md')).map(({ path, text }) => [path, anchorsOf(text)]),
  );
  return files.flatMap(({ path, text }) => {
    const rules = [...text.matchAll(/\b(?:[FST]\d+\.\d+|SEC\d+)\b/g)]
      .map(([id]) => id)
      .filter((id) => !ids.has(id));
    const isPage = path.endsWith('.md');
    // scripts/pages.test.ts checks the links in Markdown pages.
    const pages = isPage
      ? []
      : [...text.matchAll(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g)].map(([cited]) => cited);
    const missing = pages.filter((cited) => {
      const [page = '', anchor] = cited.split('#');
      const known = headings.get(page);
      return known === undefined || (anchor !== undefined && !known.has(anchor));
    });
    const signs = isPage ? [] : [...text.matchAll(/\u00a7\w*/g)].map(([sign]) => sign);
    return [...new Set([...rules, ...missing, ...signs])].map((cited) => `${path}: ${cited}`);
  });
}

/** Returns the anchors of a page's headings. */
export function anchorsOf(page: string): Set<string> {
  return new Set([...page.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => anchorOf(heading)));
}

/** Converts a heading to its anchor, as GitHub does. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

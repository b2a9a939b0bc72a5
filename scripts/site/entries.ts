/**
 * Finds the site's content: the manual's pages and every repository file or folder that they link to, so that the site
 * is self-contained.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { resolveLinkTarget, findLocalLinks } from '../rules/links.js';

export type SiteEntry =
  | {
      /** A `page` is a Markdown file. A `listing` displays another file or a folder. */
      kind: 'page' | 'listing';
      /** The repository path that links are resolved against, with forward slashes. */
      source: string;
      /** The path in the site. */
      output: string;
      /** Markdown. */
      text: string;
    }
  | { kind: 'picture'; source: string; output: string };

/** All entries, keyed by repository path. */
export type SiteEntries = ReadonlyMap<string, SiteEntry>;

/** The pages outside `docs/` that are always included. */
const ROOT_PAGES = ['README.md', 'CHANGELOG.md'];
const IMAGES = /\.(png|svg)$/;

/**
 * Finds the manual's pages and everything that they link to.
 *
 * @param root the repository root
 * @throws Error listing every link to a missing file
 */
export function findSiteEntries(root: string): SiteEntries {
  const places = new Map<string, SiteEntry>();
  const missing: string[] = [];
  const queue = [...ROOT_PAGES, ...listMarkdownPages(root, 'docs')];
  for (let path = queue.shift(); path !== undefined; path = queue.shift()) {
    if (places.has(path)) continue;
    const place = readEntry(root, path);
    places.set(path, place);
    if (place.kind === 'picture') continue;
    for (const link of findLocalLinks(place.text)) {
      const target = resolveLinkTarget(place.source, link);
      if (existsSync(posix.join(root, target))) queue.push(target);
      else missing.push(`${place.source}: ${link}`);
    }
  }
  if (missing.length > 0) throw new Error(`broken links:\n  ${missing.join('\n  ')}`);
  return places;
}

/** Lists the Markdown files under a folder, recursively and relative to the root. */
export function listMarkdownPages(root: string, folder: string): string[] {
  return readdirSync(posix.join(root, folder), { recursive: true, encoding: 'utf8' })
    .map((name) => posix.join(folder, name.replaceAll('\\', '/')))
    .filter((path) => path.endsWith('.md'))
    .sort();
}

function readEntry(root: string, path: string): SiteEntry {
  if (IMAGES.test(path)) return { kind: 'picture', source: path, output: path };
  const file = posix.join(root, path);
  if (statSync(file).isDirectory()) return readFolderEntry(root, path);
  const text = readFileSync(file, 'utf8');
  if (path.endsWith('.md')) return { kind: 'page', source: path, output: outputOf(path), text };
  return { kind: 'listing', source: path, output: `${path}.html`, text: fileText(path, text) };
}

/** Renders a folder as its README, if it has one, followed by a list of its files. */
function readFolderEntry(root: string, path: string): SiteEntry {
  const source = posix.join(path, 'README.md');
  const entries = readdirSync(posix.join(root, path)).sort();
  const list = entries
    .filter((name) => name !== 'README.md')
    .map((name) => `- [\`${name}\`](${name})`)
    .join('\n');
  const output = outputOf(source);
  if (!entries.includes('README.md'))
    return { kind: 'listing', source, output, text: `# ${path}\n\n${list}\n` };
  const text = readFileSync(posix.join(root, source), 'utf8');
  return { kind: 'page', source, output, text: `${text}\n## Files in this folder\n\n${list}\n` };
}

function fileText(path: string, text: string): string {
  const fence = '`'.repeat(Math.max(3, ...[...text.matchAll(/`+/g)].map(([run]) => run.length + 1)));
  return `# ${posix.basename(path)}\n\n\`${path}\`\n\n${fence}\n${text.trimEnd()}\n${fence}\n`;
}

/** Maps `docs/plans/concepts.md` to `docs/plans/concepts.html`, and a README to its folder's `index.html`. */
const outputOf = (source: string): string =>
  source.replace(/(^|\/)README\.md$/, '$1index.md').replace(/\.md$/, '.html');

/** Returns the first heading as plain text. */
export const readPageTitle = (text: string): string =>
  (/^# (.+)$/m.exec(text)?.[1] ?? '').replaceAll(/[`*]|\]\([^)]*\)|\[/g, '').trim();

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, posix, relative, resolve } from 'node:path';
import Eleventy from '@11ty/eleventy';
import type { UserConfig } from '@11ty/eleventy';
import { findBrokenSiteLinks } from './check.js';
import { INDEX_PAGE, parseManualIndex, findUnlistedPages } from './manual-index.js';
import { configureMarkdown } from './markdown.js';
import { findSiteEntries, listMarkdownPages, readPageTitle } from './entries.js';
import type { SiteEntry, SiteEntries } from './entries.js';
import { readSearchOptions, buildSearchIndex, splitIntoSections } from './search-index.js';

const THEME = 'scripts/site/theme';
const THEME_FILES = ['style.css', 'search-options.js', 'search.js', 'diagrams.js'];
const INDEX_SCRIPT = 'search-index.js';

/**
 * Builds the site. The working directory must be the repository root.
 *
 * @param to the output folder, which is deleted first; it must be empty or contain an earlier build
 * @returns the number of pages and of searchable sections
 * @throws Error listing the broken links and anchors, or the pages missing from the index
 */
export async function buildSite(to: string): Promise<{ pages: number; sections: number }> {
  if (existsSync(to) && readdirSync(to).length > 0 && !existsSync(join(to, INDEX_SCRIPT)))
    throw new Error(
      `${to} is not empty and does not contain a built site; choose another folder or remove it`,
    );
  const places = findSiteEntries('.');
  const index = readFileSync(INDEX_PAGE, 'utf8');
  const missing = findUnlistedPages(index, listMarkdownPages('.', 'docs'));
  if (missing.length > 0) throw new Error(`${INDEX_PAGE} does not list ${missing.join(', ')}`);
  rmSync(to, { recursive: true, force: true });
  mkdirSync(to, { recursive: true });
  // Marks the folder as a site, so that the next build may replace it. The content is written last.
  writeFileSync(join(to, INDEX_SCRIPT), '');
  const eleventy = new Eleventy(THEME, relative('.', resolve(to)), {
    configPath: false,
    quietMode: true,
    config: (config) => configure(config, places, index),
  });
  await eleventy.write();

  const files = new Map(
    listFiles(to).map((path) => [
      path,
      path.endsWith('.html') ? readFileSync(join(to, path), 'utf8') : undefined,
    ]),
  );
  const brokenLinks = findBrokenSiteLinks(files);
  if (brokenLinks.length > 0) throw new Error(`broken links:\n  ${brokenLinks.join('\n  ')}`);
  const pages = [...new Set([...places.values()].filter(({ kind }) => kind === 'page'))];
  const outputs = [...new Set(pages.map(({ output }) => output))];
  const sections = outputs.flatMap((output) => splitIntoSections(output, files.get(output) ?? ''));
  const options = readSearchOptions(join(THEME, 'search-options.js'));
  writeFileSync(join(to, INDEX_SCRIPT), buildSearchIndex(sections, options));
  return { pages: outputs.length, sections: sections.length };
}

function configure(config: UserConfig, places: SiteEntries, index: string): void {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  config.setUseGitIgnore(false);
  config.setTemplateFormats(['md', 'njk']);
  config.addGlobalData('version', version);
  config.addGlobalData('groups', buildNavigation(places, index));
  config.addFilter('sections', (html) =>
    [...html.matchAll(/<h2 id="([^"]*)"[^>]*>([^]*?)<\/h2>/g)].map(([, id, title]) => ({ id, title })),
  );
  config.amendLibrary('md', (library) => configureMarkdown(library, places));
  for (const name of THEME_FILES) config.addPassthroughCopy({ [join(THEME, name)]: name });
  config.addPassthroughCopy({
    [packageFile('minisearch', 'dist/umd/index.js')]: 'minisearch.js',
    [packageFile('@mermaid-js/tiny', 'dist/mermaid.tiny.js')]: 'mermaid.js',
  });
  // A README can be linked directly or through its folder. The folder's version wins, because it also lists the other
  // files.
  const inOrder = [...places].sort(([a], [b]) => Number(b.endsWith('.md')) - Number(a.endsWith('.md')));
  const byOutput = new Map(inOrder.map(([, place]) => [place.output, place]));
  for (const place of byOutput.values()) addSiteEntry(config, place);
}

function addSiteEntry(config: UserConfig, place: SiteEntry): void {
  const { kind, source, output } = place;
  if (kind === 'picture') {
    config.addPassthroughCopy({ [source]: output });
    return;
  }
  const depth = output.split('/').length - 1;
  config.addTemplate(`${output.replace(/\.html$/, '')}.md`, place.text, {
    layout: 'page.njk',
    // Double braces in pages are literal text, not template syntax.
    templateEngineOverride: 'md',
    permalink: output,
    dynamicPermalink: false,
    title: readPageTitle(place.text),
    language: source.startsWith('docs/zh/') ? 'zh' : 'en',
    hasDiagrams: place.text.includes('```mermaid'),
    root: '../'.repeat(depth) || './',
    source,
    output,
  });
}

function buildNavigation(places: SiteEntries, index: string): { title: string; entries: object[] }[] {
  return parseManualIndex(index).map(({ title, entries }) => ({
    title,
    entries: entries.map(({ label, source }) => ({ label, output: places.get(source)?.output })),
  }));
}

function packageFile(name: string, path: string): string {
  const entry = createRequire(import.meta.url).resolve(name);
  const folder = entry.slice(0, entry.lastIndexOf(`node_modules/${name}/`) + `node_modules/${name}/`.length);
  return relative('.', join(folder, path));
}

function listFiles(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(folder, name)).isFile())
    .map((name) => posix.normalize(name.replaceAll('\\', '/')));
}

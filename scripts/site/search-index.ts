/** Builds the search index from the sections of the rendered pages. */
import { readFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import MiniSearch from 'minisearch';
import type { Options } from 'minisearch';

/** The part of a page from one heading to the next. */
export interface SearchSection {
  /** The path in the site, including the anchor. */
  id: string;
  /** The page's title. */
  title: string;
  heading: string;
  text: string;
}

export function splitIntoSections(path: string, html: string): SearchSection[] {
  const [, main = ''] = /<main[^>]*>([^]*)<\/main>/.exec(html) ?? [];
  const parts = main.split(/(?=<h[1-6] id=")/);
  const title = textOf(/<h1[^>]*>([^]*?)<\/h1>/.exec(main)?.[1] ?? '');
  return parts.flatMap((part) => {
    const [whole = '', anchor = '', heading = ''] =
      /^<h[1-6] id="([^"]*)"[^>]*>([^]*?)<\/h[1-6]>/.exec(part) ?? [];
    if (whole === '') return [];
    const text = textOf(part.slice(whole.length));
    return [{ id: `${path}#${anchor}`, title, heading: textOf(heading), text }];
  });
}

const ENTITIES: Record<string, string> = { lt: '<', gt: '>', quot: '"', amp: '&', '#39': "'" };

const textOf = (html: string): string =>
  html
    .replaceAll(/<pre class="mermaid">[^]*?<\/pre>/g, ' ')
    .replaceAll(/<(?:br|\/?(?:p|li|tr|td|th|pre|h\d))\b[^>]*>/g, ' ')
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll(/&(lt|gt|quot|amp|#39);/g, (_, name: string) => ENTITIES[name] ?? '')
    .replaceAll(/\s+/g, ' ')
    .trim();

/**
 * Loads the tokenizer and search options that the search page uses. They are in a classic script, because browsers do
 * not load modules from `file:` URLs.
 *
 * @param file the theme's `search-options.js`
 */
export function readSearchOptions(file: string): Options<SearchSection> {
  const context: { droverSearch?: Options<SearchSection> } = {};
  runInNewContext(readFileSync(file, 'utf8'), context);
  if (context.droverSearch === undefined) throw new Error(`${file} does not set droverSearch`);
  return context.droverSearch;
}

/** Serializes the index as a script, because a page opened from disk cannot fetch JSON. */
export function buildSearchIndex(
  sections: readonly SearchSection[],
  options: Options<SearchSection>,
): string {
  const index = new MiniSearch<SearchSection>(options);
  index.addAll(sections);
  return `globalThis.droverIndex = ${JSON.stringify(index)};\n`;
}

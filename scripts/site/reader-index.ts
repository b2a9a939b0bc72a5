/** Parses the manual's index, `docs/README.md`, which also defines the site's navigation. */
import { fileOfLink, linksOf } from '../rules/links.js';

export const INDEX_PAGE = 'docs/README.md';

/** A section of the index. */
export interface ReaderGroup {
  title: string;
  entries: { label: string; source: string }[];
}

const capital = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export function readIndex(text: string): ReaderGroup[] {
  return text
    .split(/^## /m)
    .slice(1)
    .map((part) => ({
      title: part.split('\n', 1)[0] ?? '',
      entries: [...part.matchAll(/\[([^\]]+)\]\(([^)\s]+)\)/g)].map(([, label = '', link = '']) => ({
        label: capital(label.replaceAll('`', '')),
        source: fileOfLink(INDEX_PAGE, link),
      })),
    }));
}

/**
 * Lists the pages that the index links to neither directly nor through their folder.
 *
 * @param pages all pages of the manual
 */
export function unlisted(text: string, pages: readonly string[]): string[] {
  const listed = linksOf(text).map((link) => fileOfLink(INDEX_PAGE, link));
  return pages.filter(
    (page) => page !== INDEX_PAGE && !listed.some((path) => path === page || page.startsWith(`${path}/`)),
  );
}

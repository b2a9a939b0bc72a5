/** Parses the manual's index, `docs/README.md`, which also defines the site's navigation. */
import { resolveLinkTarget, findLocalLinks } from '../rules/links.js';

export const INDEX_PAGE = 'docs/README.md';

/** A section of the index. */
export interface IndexGroup {
  title: string;
  entries: { label: string; source: string }[];
}

const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export function parseManualIndex(text: string): IndexGroup[] {
  return text
    .split(/^## /m)
    .slice(1)
    .map((part) => ({
      title: part.split('\n', 1)[0] ?? '',
      entries: [...part.matchAll(/\[([^\]]+)\]\(([^)\s]+)\)/g)].map(([, label = '', link = '']) => ({
        label: capitalize(label.replaceAll('`', '')),
        source: resolveLinkTarget(INDEX_PAGE, link),
      })),
    }));
}

/**
 * Lists the pages that the index links to neither directly nor through their folder.
 *
 * @param pages all pages of the manual
 */
export function findUnlistedPages(text: string, pages: readonly string[]): string[] {
  const listed = findLocalLinks(text).map((link) => resolveLinkTarget(INDEX_PAGE, link));
  return pages.filter(
    (page) => page !== INDEX_PAGE && !listed.some((path) => path === page || page.startsWith(`${path}/`)),
  );
}

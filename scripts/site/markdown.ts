/** Configures Markdown rendering: heading anchors, links between pages, diagrams and scrollable tables. */
import { posix } from 'node:path';
import type { Markdown, MarkdownState, Token } from '@11ty/eleventy';
import { anchorOf } from '../rules/citations.js';
import { resolveLinkTarget } from '../rules/links.js';
import type { SiteEntries } from './entries.js';

interface PageData {
  source: string;
  output: string;
}

export function configureMarkdown(library: Markdown, places: SiteEntries): void {
  library.core.ruler.push('drover', (state: MarkdownState) => {
    const page = state.env as unknown as PageData;
    const used = new Map<string, number>();
    state.tokens.forEach((token, at) => {
      if (token.type === 'heading_open')
        token.attrSet('id', nextAnchor(anchorOf(state.tokens[at + 1]?.content ?? ''), used));
      for (const child of token.children ?? []) rewriteLink(child, page, places);
    });
  });
  const { rules } = library.renderer;
  rules.table_open = () => '<div class="table"><table>\n';
  rules.table_close = () => '</table></div>\n';
  const { fence } = rules;
  rules.fence = (tokens, index, ...more) => {
    const token = tokens[index];
    if (token?.info === 'mermaid')
      return `<pre class="mermaid">${library.utils.escapeHtml(token.content)}</pre>\n`;
    return fence?.(tokens, index, ...more) ?? '';
  };
}

/** Numbers repeated headings, as GitHub does. */
function nextAnchor(anchor: string, used: Map<string, number>): string {
  const times = used.get(anchor) ?? 0;
  used.set(anchor, times + 1);
  return times === 0 ? anchor : `${anchor}-${times}`;
}

function rewriteLink(token: Token, page: PageData, places: SiteEntries): void {
  const name = token.type === 'link_open' ? 'href' : token.type === 'image' ? 'src' : undefined;
  const link = name === undefined ? null : token.attrGet(name);
  if (name !== undefined && link !== null) token.attrSet(name, toSiteLink(page, decodeURI(link), places));
}

/**
 * Converts a repository link to a site link that is relative to the page.
 *
 * @throws Error if the target is not part of the site
 */
export function toSiteLink(page: PageData, link: string, places: SiteEntries): string {
  if (/^([a-z]+:|#)/.test(link)) return link;
  const anchor = link.includes('#') ? link.slice(link.indexOf('#')) : '';
  const place = places.get(resolveLinkTarget(page.source, link));
  if (place === undefined) throw new Error(`${page.source}: ${link} is not part of the site`);
  return `${posix.relative(posix.dirname(page.output), place.output)}${anchor}`;
}

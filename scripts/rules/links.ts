import { posix } from 'node:path';

/** Removes fenced code blocks from Markdown. */
export const stripCodeBlocks = (text: string): string => text.replaceAll(/^( *)(`{3,})[^]*?^\1\2$/gm, '');

/** Lists the link targets in a page, excluding URLs. */
export const findLocalLinks = (text: string): string[] =>
  [...stripCodeBlocks(text).matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, link = '']) => link)
    .filter((link) => !/^[a-z]+:/.test(link));

/**
 * Resolves a link to the file or folder that it points to.
 *
 * @param page the path of the linking page, relative to the repository and with forward slashes
 */
export function resolveLinkTarget(page: string, link: string): string {
  const [path = ''] = link.split('#');
  return path === '' ? page : posix.join(posix.dirname(page), path).replace(/\/$/, '');
}

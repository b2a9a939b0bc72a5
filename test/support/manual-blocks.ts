import { readFile } from 'node:fs/promises';

/** Reads a page and returns a function that gives the shell commands or YAML blocks under a heading. */
export async function readManualBlocks(
  page: string,
  language: 'sh' | 'yaml',
): Promise<(heading: string) => string[]> {
  const sections = (await readFile(page, 'utf8')).split(/^#+ /m);
  return (heading) => {
    const section = sections.find((text) => text.startsWith(`${heading}\n`));
    if (section === undefined) throw new Error(`${page} has no heading "${heading}"`);
    const blocks = [...section.matchAll(new RegExp(`^( *)\`\`\`${language}\n([^]*?)^\\1\`\`\``, 'gm'))].map(
      ([, indent = '', block = '']) => block.replace(new RegExp(`^${indent}`, 'gm'), ''),
    );
    return language === 'yaml' ? blocks : blocks.flatMap((block) => block.trim().split('\n'));
  };
}

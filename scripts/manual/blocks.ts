/** Finds the shell blocks in the manual and matches them to the test steps that run them. */
import { existsSync, readFileSync } from 'node:fs';

export interface ShellBlock {
  page: string;
  /** The 1-based line number of the first command. */
  line: number;
  text: string;
  /** Why no test runs the block, from a `<!-- no-run: REASON -->` comment directly before it. */
  reason?: string;
  /** What the page shows as its output, in a `text` block directly after it. */
  output?: string;
}

/** How to run one shell block. Steps are in the same order as the page's blocks. */
export interface WalkthroughStep {
  /** The start of the block's text, used to detect that the steps no longer match the page. */
  begins: string;
  /** Text substitutions that a reader would make, such as generated names and local paths. */
  with?: Readonly<Record<string, string>>;
  /** A script that sets up what the page assumes at this point. */
  before?: string;
  /** A script that checks what the page claims about the block. */
  after?: string;
  /** The shell that the page asks for, instead of `sh`. */
  shell?: 'bash';
  /** Points kubectl at a separate cluster without Drover, instead of the one that `drover up` starts. */
  ownCluster?: boolean;
  /** The exit code of a block that shows a failure. */
  exitCode?: number;
  /** Patterns that the output must match. */
  shows?: readonly RegExp[];
  /** The path of another test that runs this block. If set, only `begins` is used. */
  by?: string;
}

/** The steps that run one page. */
export interface Walkthrough {
  page: string;
  /** Files that the page asks the reader to create: the file name and the 0-based index of its YAML block. */
  files?: Readonly<Record<string, number>>;
  /** Commands that the page uses, each from the Debian package of its name. */
  tools?: readonly string[];
  steps: readonly WalkthroughStep[];
}

export function findShellBlocks(page: string, text: string): ShellBlock[] {
  return [...text.matchAll(/^( *)```(?:sh|shell|bash|console)\n([^]*?)^\1```/gm)].map((match) => {
    const [, indent = '', body = ''] = match;
    const before = text.slice(0, match.index);
    const reason = /<!-- no-run: ((?:(?!-->)[^])*?) -->\s*$/.exec(before)?.[1]?.replaceAll(/\s+/g, ' ');
    const output = /^\s*```text\n([^]*?)^ *```/m.exec(text.slice(match.index + match[0].length));
    return {
      page,
      line: before.split('\n').length + 1,
      text: body.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
      ...(reason !== undefined && { reason }),
      ...(output?.index === 0 && { output: output[1] }),
    };
  });
}

export const findYamlBlocks = (text: string): string[] =>
  [...text.matchAll(/^```yaml\n([^]*?)^```/gm)].map(([, body = '']) => body);

/**
 * Reports blocks that have neither a step nor a no-run reason, and steps that have no block.
 *
 * @param blocks the shell blocks of all pages
 */
export function findUncoveredBlocks(blocks: readonly ShellBlock[], walks: readonly Walkthrough[]): string[] {
  const pages = new Set([...blocks.map(({ page }) => page), ...walks.map(({ page }) => page)]);
  return [...pages].flatMap((page) => {
    const runnable = blocks.filter((block) => block.page === page && block.reason === undefined);
    const steps = walks.filter((walk) => walk.page === page).flatMap((walk) => walk.steps);
    const unmatched = runnable
      .map(({ line, text }, at) => ({ line, text, step: steps[at] }))
      .filter(({ text, step }) => step === undefined || !text.startsWith(step.begins))
      .map(({ line, text }) => `${page}:${line}: no step runs "${text.split('\n', 1)[0]}"`);
    const extraSteps = steps.slice(runnable.length).map(({ begins }) => `${page}: has no block "${begins}"`);
    const wrongTests = steps
      .filter(({ by }) => by !== undefined && !(existsSync(by) && readFileSync(by, 'utf8').includes(page)))
      .map(({ begins, by }) => `${page}: "${begins}" is not run by ${by}`);
    return [...unmatched, ...extraSteps, ...wrongTests];
  });
}

import type { CommandContext } from './context.js';

/** Lists the files that a command has written into a directory, each with its purpose. */
export function printWrittenFiles(
  { terminal: { out, outStyle } }: CommandContext,
  dir: string,
  files: readonly { file: string; purpose: string }[],
): void {
  const place = dir === '.' ? 'the current directory' : dir;
  out(`${outStyle.sign('Succeeded')} ${outStyle.bold(`wrote to ${place}`)}`);
  const width = Math.max(...files.map(({ file }) => file.length));
  for (const { file, purpose } of files) out(`  ${file.padEnd(width)}  ${purpose}`);
}

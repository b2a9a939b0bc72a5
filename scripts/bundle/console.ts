/** Builds the console's pages into `dist/console`. Each file name has a hash, so browsers can cache it for good. */
import { createHash } from 'node:crypto';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { rolldown, type OutputChunk } from 'rolldown';

const SOURCE = join('components', 'console', 'web');

/** @returns the chunks of JavaScript, the entry first */
export async function bundleConsolePages(root: string): Promise<OutputChunk[]> {
  const [source, target] = [join(root, SOURCE), join(root, 'dist', 'console')];
  await rm(target, { recursive: true, force: true });
  const bundle = await rolldown({
    input: { app: join(source, 'main.tsx') },
    platform: 'browser',
    tsconfig: join(source, 'tsconfig.json'),
    resolve: { extensionAlias: { '.js': ['.ts', '.tsx', '.js'] } },
    transform: { define: { 'process.env.NODE_ENV': '"production"' }, target: 'es2022' },
    checks: { bundlerTimings: false },
  });
  const { output } = await bundle.write({ dir: target, entryFileNames: '[name]-[hash].js', minify: true });
  await bundle.close();

  const writeHashed = async (name: string, extension: string, content: string): Promise<string> => {
    const file = `${name}-${createHash('sha256').update(content).digest('hex').slice(0, 8)}.${extension}`;
    await writeFile(join(target, file), content);
    return file;
  };
  const read = (...path: string[]): Promise<string> => readFile(join(source, ...path), 'utf8');
  // The file names start with numbers, which give the order of the cascade.
  const sheets = await Promise.all(
    (await readdir(join(source, 'style'))).sort().map((name) => read('style', name)),
  );
  const page = (await read('index.html'))
    .replace('app.js', output[0].fileName)
    .replace('style.css', await writeHashed('style', 'css', sheets.join('\n')))
    .replace('icon.svg', await writeHashed('icon', 'svg', await read('icon.svg')));
  await writeFile(join(target, 'index.html'), page);
  return output.filter((part) => part.type === 'chunk');
}

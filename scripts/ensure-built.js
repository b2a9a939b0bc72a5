/** Builds a checkout when dist/ is missing or older than a source file. Plain JavaScript, because nothing is built yet. */
import { spawnSync } from 'node:child_process';
import {
  accessSync,
  constants,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
/** The build touches this file last. */
const main = join(root, 'dist', 'programs', 'drover.js');
const config = join(root, 'tsconfig.build.json');

/**
 * Exits with code 3 when a build is needed and fails.
 *
 * @param {'build' | 'build:unchecked'} script the npm script that builds
 */
export function ensureBuilt(script) {
  if (!isOutdated()) return;
  if (!hasBuildTools())
    fail(`${root} is not built and TypeScript is not installed; run "npm ci" there first`);
  if (![root, join(root, 'node_modules')].every(isWritable))
    fail(
      `${root} needs a build but is read-only; run "npm run build" there as its owner, or install the package`,
    );
  const release = lock();
  try {
    // Another process may have built it while this one waited.
    if (isOutdated()) build(script);
  } finally {
    release();
  }
}

/** Whether the development dependencies are installed. */
export const hasBuildTools = () => existsSync(join(root, 'node_modules', 'typescript'));

function isOutdated() {
  if (!existsSync(main)) return true;
  const built = statSync(main).mtimeMs;
  const folders = JSON.parse(readFileSync(config, 'utf8')).include;
  return [
    config,
    join(root, 'package.json'),
    ...folders.flatMap((folder) => sourcesIn(join(root, folder))),
  ].some((file) => statSync(file).mtimeMs > built);
}

function sourcesIn(folder) {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.ts') && !entry.name.endsWith('.test.ts'))
    .map((entry) => join(entry.parentPath, entry.name));
}

function isWritable(folder) {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function build(script) {
  console.error('drover: building (once after each change of the sources) …');
  const started = Date.now();
  const result = spawnSync(process.platform === 'win32' ? 'npm.cmd' : 'npm', ['run', '--silent', script], {
    cwd: root,
    stdio: ['ignore', 2, 2],
  });
  if (result.status !== 0)
    fail(`the build failed${result.error ? `: ${result.error.message}` : ''}; run "npm run build"`);
  console.error(`drover: built in ${((Date.now() - started) / 1000).toFixed(1)} s`);
}

function fail(message) {
  console.error(`error: ${message}`);
  process.exit(3);
}

/** Allows one build at a time. A lock whose holder has died is taken over. */
function lock() {
  const file = join(root, 'node_modules', '.drover-build.lock');
  const release = () => rmSync(file, { force: true });
  for (;;) {
    try {
      writeFileSync(file, String(process.pid), { flag: 'wx' });
      process.once('exit', release);
      return release;
    } catch (error) {
      if (error.code !== 'EEXIST') throw error;
      if (isAbandoned(file)) release();
      else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    }
  }
}

function isAbandoned(file) {
  try {
    const pid = Number(readFileSync(file, 'utf8'));
    // The lock file was just created and is still empty, so give its owner time to write the PID.
    if (pid === 0) return Date.now() - statSync(file).mtimeMs > 10_000;
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return error.code === 'ESRCH';
  }
}

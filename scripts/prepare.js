/** Builds what the package ships. Plain JavaScript, because nothing is built or even installed yet. */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { ensureBuilt, hasBuildTools } from './ensure-built.js';

const root = process.cwd();
const { name, dependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
const run = (cwd, program, ...args) => execFileSync(program, args, { cwd, stdio: ['ignore', 2, 2] });
const npm = (cwd, ...args) =>
  run(
    cwd,
    'npm',
    ...args,
    '--global=false',
    '--location=project',
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
  );

const isGitInstall = basename(root).startsWith('git-clone');
// npm 10 also runs this script for every `npx drover` in a checkout, where bin/drover.js builds what it needs.
if (!isGitInstall && hasBuildTools() && process.env.npm_command === 'exec') process.exit(0);
// `npm ci --omit=dev` in a checkout: the user has asked not to have the build tools.
if (!isGitInstall && !hasBuildTools() && ['ci', 'install'].includes(process.env.npm_command)) process.exit(0);

const globalFolder = reclaimGlobalFolder();
if (!hasBuildTools()) npm(root, 'ci', '--include=dev');
ensureBuilt('build:unchecked');
run(root, process.execPath, 'dist/scripts/declarations.js');
if (globalFolder !== undefined) installDependencies(globalFolder);

/**
 * Works around a bug in `npm install -g GIT_URL`. To get the build tools, npm runs `npm install` in its temporary
 * clone, and that command inherits `-g`. It therefore installs no build tools, and replaces the package's global
 * directory, including the dependencies already in it, with a link to the clone. npm then deletes the clone and reports
 * success.
 *
 * @returns the global directory, recreated empty; undefined for every other kind of installation
 */
function reclaimGlobalFolder() {
  const prefix = process.env.npm_config_global_prefix;
  if (prefix === undefined || !isGitInstall) return undefined;
  const folder = join(prefix, 'lib', 'node_modules', name);
  if (!existsSync(folder) || realpathSync(folder) !== realpathSync(root)) return undefined;
  unlinkSync(folder);
  mkdirSync(folder, { recursive: true });
  return folder;
}

/** npm unpacks the package itself into the folder afterwards. */
function installDependencies(folder) {
  // npm may have continued unpacking into the directory, so some packages there are incomplete.
  rmSync(join(folder, 'node_modules'), { recursive: true, force: true });
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies }));
  npm(folder, 'install', '--no-package-lock');
}

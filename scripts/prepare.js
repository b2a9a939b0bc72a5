/**
 * npm's `prepare` script: builds what the package ships. npm runs it after `npm ci` in a checkout, before `npm pack`, and in
 * its temporary clone when it installs from a git URL.
 */
import { execFileSync } from 'node:child_process';
import { requireSupportedNode } from '../bin/node-version.js';

requireSupportedNode();
const { ensureBuilt, hasBuildTools } = await import('./ensure-built.js');
const run = (program, ...args) => execFileSync(program, args, { stdio: ['ignore', 2, 2] });

if (!hasBuildTools()) run('npm', 'ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund');
ensureBuilt('build:unchecked');
run(process.execPath, 'dist/scripts/declarations.js');

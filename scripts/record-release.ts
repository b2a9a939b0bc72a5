/** `npm run compat:record [-- COMMIT]`: records this build as a release. See docs/dev/compatibility-tests.md. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../runtime/package-root.js';
import { packageVersion } from '../runtime/package-version.js';
import { CHECKSUM_FILE, listChecksums } from './compat/checksums.js';

const root = packageRoot();
const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();

const RECORDERS = ['test', 'scripts/record-release.ts'];
/** It checks that the histories of all recorders together are complete. */
const LAST_RECORDER = 'test/compat/record/release.record.ts';

/** @returns why nothing was recorded, or undefined after success */
async function recordRelease(version: string, revision: string): Promise<string | undefined> {
  const folder = join('test', 'compat', 'releases', version);
  if (existsSync(join(root, folder)))
    return `${folder} exists, and a released version is never recorded again; set a new version in package.json, or remove the folder if ${version} has not been released`;
  if (git('status', '--porcelain') !== '')
    return 'the working tree has uncommitted changes, and a recording must match its commit; commit them first';
  const commit = git('rev-parse', '--verify', `${revision}^{commit}`);
  const changed = git('diff', '--name-only', commit, '--', ...RECORDERS.map((path) => `:!${path}`));
  if (changed !== '') return `only the recorders may differ from ${revision}, but so do:\n${changed}`;
  // The draft is on the same file system, so the folder appears complete or not at all.
  const draft = await mkdtemp(join(root, 'dist', 'recording-'));
  try {
    if (!runRecorders(draft, '--exclude', LAST_RECORDER) || !runRecorders(draft, LAST_RECORDER))
      return 'a recorder failed; fix the errors above and run the command again';
    await writeFile(join(draft, 'release.json'), `${JSON.stringify({ version, commit }, undefined, 2)}\n`);
    await writeFile(join(draft, CHECKSUM_FILE), await listChecksums(draft));
    await rename(draft, join(root, folder));
    console.log(`Recorded ${folder}. Commit it.`);
    return undefined;
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

function runRecorders(draft: string, ...files: string[]): boolean {
  const args = ['run', '--config', 'test/compat/record/vitest.config.ts', '--reporter', 'verbose', ...files];
  const env = { ...process.env, DROVER_RECORD_DIR: draft };
  return (
    spawnSync(join(root, 'node_modules/.bin/vitest'), args, { cwd: root, env, stdio: 'inherit' }).status === 0
  );
}

// Release candidates share the recording of their release.
const problem = await recordRelease(packageVersion().replace(/-.*/, ''), process.argv[2] ?? 'HEAD');
if (problem !== undefined) {
  console.error(`error: nothing was recorded: ${problem}`);
  process.exitCode = 1;
}

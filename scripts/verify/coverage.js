/** `--coverage`. The calls are collected in the journal's folder, so a resumed run keeps them. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PRELOAD = fileURLToPath(new URL('../coverage/preload.cjs', import.meta.url));
const callsFolder = (journal) => join(journal, 'calls');

/** @param {string} journal @returns {Record<string, string>} the variables with which a process collects its calls */
export function prepareCoverage(journal) {
  mkdirSync(callsFolder(journal), { recursive: true });
  return {
    VERIFY_COVERAGE: callsFolder(journal),
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --require ${JSON.stringify(PRELOAD)}`,
  };
}

/** The report never changes the result of the run. @param {string} journal */
export function reportCoverage(journal) {
  const args = ['dist/scripts/coverage.js', callsFolder(journal)];
  if (
    !existsSync(callsFolder(journal)) ||
    spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0
  )
    console.error('warning: this run has added nothing to the coverage report');
}

/** A working directory for running a page's commands. It mirrors the repository after `npm ci`. */
import { spawn } from 'node:child_process';
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import type { WalkthroughStep, Walkthrough } from '../../../scripts/manual/blocks.js';
import { findShellBlocks, findYamlBlocks } from '../../../scripts/manual/blocks.js';

/** The timeout of one shell block. */
const LIMIT_MS = 8 * 60_000;
/** Local state and build output that is not linked into the working directory. */
const NOT_LINKED = new Set(['.git', '.drover', '.drover-demo', 'site']);

/** The paths of the tools that the pages use. */
export interface Machine {
  kubectl: string;
  temporal: string;
  helm: string;
  /** The kubeconfig of a separate cluster without Drover. */
  ownCluster: string;
}

export interface Folder {
  /** Runs a block and returns its output. @throws Error with the output if the block fails */
  run(text: string, step: WalkthroughStep): Promise<string>;
  /** Stops the processes that the blocks left running. */
  close(): Promise<void>;
}

/** Creates the working directory and the files that the page asks the reader to create. */
export function openFolder(path: string, walk: Walkthrough, machine: Machine): Folder {
  mkdirSync(path, { recursive: true });
  for (const name of readdirSync('.'))
    if (!NOT_LINKED.has(name)) symlinkSync(resolve(name), join(path, name));
  const page = readFileSync(walk.page, 'utf8');
  for (const [name, at] of Object.entries(walk.files ?? {}))
    writeFileSync(join(path, name), findYamlBlocks(page)[at] ?? '');
  const programs = join(path, '.programs');
  mkdirSync(programs);
  for (const [name, text] of Object.entries(buildWrappers(machine)))
    writeFileSync(join(programs, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const env = {
    ...process.env,
    PATH: `${programs}${delimiter}${process.env.PATH}`,
    NO_COLOR: '1',
    HELM_CACHE_HOME: join(path, '.helm'),
    HELM_CONFIG_HOME: join(path, '.helm'),
    HELM_DATA_HOME: join(path, '.helm'),
    // These may be set in the environment of the test run.
    TEMPORAL_ADDRESS: undefined,
    DROVER_TEST_DATA_DIR: undefined,
  };
  const groups: number[] = [];
  const exported: string[] = [];

  const sh = async (script: string, step: WalkthroughStep, exitCode = 0): Promise<string> => {
    const file = join(path, '.output');
    const output = openSync(file, 'w');
    const child = spawn(step.shell ?? 'sh', ['-ec', [...exported, script].join('\n')], {
      cwd: path,
      env: { ...env, KUBECONFIG: step.ownCluster ? machine.ownCluster : join(path, '.drover/kubeconfig') },
      stdio: ['ignore', output, output],
      // A separate process group lets close() stop background processes.
      detached: true,
    });
    closeSync(output);
    if (child.pid !== undefined) groups.push(child.pid);
    const timer = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS);
    const code = await new Promise<number | null>((done, fail) => {
      child.once('error', fail);
      child.once('exit', done);
    });
    clearTimeout(timer);
    const text = readFileSync(file, 'utf8');
    if (code !== exitCode)
      throw new Error(`${walk.page}: exited with ${code}:\n${script}\n---\n${text.slice(-6000)}`);
    return text;
  };

  return {
    async run(text, step) {
      if (step.before !== undefined) await sh(step.before, step);
      const script = Object.entries(step.with ?? {}).reduce((whole, [from, to]) => {
        if (!whole.includes(from)) throw new Error(`${walk.page}: no "${from}" in\n${whole}`);
        return whole.replaceAll(from, to);
      }, text);
      const output = await sh(script, step, step.exitCode);
      if (step.after !== undefined) await sh(step.after, step);
      // A reader uses one shell for the whole page, so exports carry over.
      exported.push(...script.split('\n').filter((line) => line.startsWith('export ')));
      return output;
    },
    async close() {
      await sh('drover down; drover down --data-dir .drover-demo', { begins: '' }).catch(() => undefined);
      for (const group of groups) {
        try {
          process.kill(-group, 'SIGTERM');
        } catch {
          // The process group has already exited.
        }
      }
    },
  };
}

/** Pairs a page's runnable blocks with their steps. */
export const stepsOf = (walk: Walkthrough): { text: string; output?: string; step: WalkthroughStep }[] =>
  findShellBlocks(walk.page, readFileSync(walk.page, 'utf8'))
    .filter(({ reason }) => reason === undefined)
    .map(({ text, output }, at) => ({ text, output, step: walk.steps[at] ?? { begins: '' } }));

/** Wrapper scripts for the commands that pages call. They confirm prompts and otherwise behave like the real tools. */
function buildWrappers({ kubectl, temporal, helm }: Machine): Record<string, string> {
  const real = (name: string): string =>
    `PATH=$(printf %s "$PATH" | tr ${delimiter} '\\n' | grep -v /.programs$ | paste -sd ${delimiter} -) exec ${name} "$@"`;
  return {
    drover: `case "$1" in up|run|failover|drill|clean-up|revert|cancel|approve|continue|skip|takeover|join|check|uninstall) set -- "$@" --yes ;; esac
exec '${process.execPath}' '${resolve('bin/drover.js')}' "$@"`,
    npx: `if [ "$1" = drover ]; then shift; exec drover "$@"; fi\n${real('npx')}`,
    // node_modules is already linked, so `npm ci` is skipped.
    npm: `if [ "$1" = ci ]; then exit 0; fi\n${real('npm')}`,
    kubectl: `exec '${kubectl}' "$@"`,
    helm: `exec '${helm}' "$@"`,
    temporal: `TEMPORAL_ADDRESS=$('${process.execPath}' -p "JSON.parse(require('fs').readFileSync('.drover/endpoints.json', 'utf8')).temporal") exec '${temporal}' "$@"`,
  };
}

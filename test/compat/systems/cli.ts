import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PATIENCE_MS } from '../../support/poll.js';

/** The command line of one build, pointed at one data directory. */
export interface Cli {
  dataDir: string;
  /** The same command line with more environment variables. */
  withEnv(variables: Record<string, string>): Cli;
  /** @returns the standard output @throws Error with all output unless the exit code is 0 */
  run(...args: string[]): Promise<string>;
  /** The same for a command that must exit with another code. */
  runExpecting(code: number, ...args: string[]): Promise<string>;
  apply(...objects: object[]): Promise<void>;
  /** Applies a file from the build's own `examples/`. */
  applyExample(file: string): Promise<void>;
  /** Reads a field of an object, given as `kubectl get` takes it. */
  read(jsonPath: string, ...object: string[]): Promise<string>;
  /** Waits until a field of an object has a value. */
  waitFor(jsonPath: string, value: string, ...object: string[]): Promise<void>;
}

/** Enough for `up` with five API servers on a busy machine. */
const COMMAND_TIMEOUT_MS = 480_000;

export function openCli(buildRoot: string, dataDir: string, env = process.env): Cli {
  const execute = (code: number, args: string[], input = ''): Promise<string> =>
    new Promise((resolve, reject) => {
      const argv = [join(buildRoot, 'bin', 'drover.js'), ...args, '--data-dir', dataDir];
      const options = { env: { ...env, NO_COLOR: '1' }, timeout: COMMAND_TIMEOUT_MS };
      const child = execFile(process.execPath, argv, options, (error, stdout, stderr) => {
        const ended = error?.killed === true ? 'a timeout' : (error?.code ?? error?.signal ?? 0);
        if (ended === code) resolve(stdout);
        else reject(new Error(`${argv.join(' ')} ended with ${ended}, not ${code}:\n${stdout}${stderr}`));
      });
      child.stdin?.end(input);
    });
  const applyText = async (text: string): Promise<void> =>
    void (await execute(0, ['kubectl', 'apply', '-f', '-'], text));
  return {
    dataDir,
    withEnv: (variables) => openCli(buildRoot, dataDir, { ...env, ...variables }),
    run: (...args) => execute(0, args),
    runExpecting: (code, ...args) => execute(code, args),
    apply: (...items) => applyText(JSON.stringify({ apiVersion: 'v1', kind: 'List', items })),
    applyExample: async (file) => applyText(await readFile(join(buildRoot, 'examples', file), 'utf8')),
    read: (jsonPath, ...object) => execute(0, ['kubectl', 'get', ...object, '-o', `jsonpath={${jsonPath}}`]),
    async waitFor(jsonPath, value, ...object) {
      const condition = `--for=jsonpath={${jsonPath}}=${value}`;
      await execute(0, ['kubectl', 'wait', ...object, condition, `--timeout=${2 * PATIENCE_MS}ms`]);
    },
  };
}

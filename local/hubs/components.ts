import { join } from 'node:path';
import { packageRoot } from '../../runtime/package-root.js';
import { respondsOk } from '../network/responds-ok.js';
import type { DataPaths } from '../data/paths.js';
import { stopProcess, type ProcessSpec } from '../processes/processes.js';
import type { ProcessRunner } from '../processes/runner.js';

const FILES = { hubAgent: 'hub-agent', hubSimulator: 'hubs', gateway: 'gateway' } as const;

/**
 * Ensures that a hub agent, the simulator or the gateway is running. A process with different arguments is restarted.
 */
export async function ensureHubComponent(
  { runner, paths }: { runner: ProcessRunner; paths: DataPaths },
  name: keyof typeof FILES,
  { args, env, port }: Pick<ProcessSpec, 'args' | 'env'> & { port: number },
): Promise<void> {
  const spec: ProcessSpec = {
    name,
    command: process.execPath,
    args: [
      '--max-semi-space-size=8',
      '--max-old-space-size=192',
      join(packageRoot(), 'dist', 'programs', `${FILES[name]}.js`),
      ...args,
    ],
    env: { KUBECONFIG: undefined, MALLOC_ARENA_MAX: '2', ...env },
    log: join(paths.logs, `${FILES[name]}.log`),
    ready: () => respondsOk(`http://127.0.0.1:${port}/readyz`),
    readyTimeoutMs: 120_000,
  };
  const running = runner.state.processes[name];
  if (running?.command.slice(1).join(' ') !== spec.args.join(' ')) await stopProcess(running, 5000);
  await runner.ensure(spec);
}

export const toFlagArgs = (values: Record<string, string | number>): string[] =>
  Object.entries(values).flatMap(([name, value]) => [`--${name}`, String(value)]);

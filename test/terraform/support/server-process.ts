/** Runs `drover-server` as a separate process, as in a deployment. */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { packageRoot } from '../../../runtime/package-root.js';
import { servers } from '../../support/servers.js';

export interface ServerProcess {
  url: string;
  /** URL of the listener for run task callbacks, if a public URL is set. */
  publicUrl: string;
  /** Ports for probes and metrics. */
  ports: number[];
  /** Kills the server to simulate a crash. */
  kill: () => Promise<void>;
  /** Sends SIGTERM. @returns the exit code */
  stop: () => Promise<number | null>;
}

/** Thrown when the server exits before it is ready. */
export class ServerExitedError extends Error {
  readonly code: number | null;
  constructor(code: number | null, lines: readonly string[]) {
    super(`the server ended with code ${code}: ${lines.join('\n')}`);
    this.code = code;
  }
}

/** The log line that the server writes when it is ready. */
interface ReadyLine {
  msg: string;
  port: number;
  ports: number[];
  publicPort?: number;
}

/** Starts a server with settings given as environment variables. @throws ServerExitedError */
export async function startServerProcess(settings: Record<string, string>): Promise<ServerProcess> {
  const child = spawn(process.execPath, [join(packageRoot(), 'dist', 'programs', 'drover-server.js')], {
    env: { PATH: process.env.PATH, DROVER_KUBECONFIG: servers.kubeconfig, DROVER_PORT: '0', ...settings },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const ended = waitForExit(child);
  const { port, ports, publicPort } = await new Promise<ReadyLine>((resolve, reject) => {
    const lines: string[] = [];
    const read = (line: string): void => {
      lines.push(line);
      const entry = line.startsWith('{') ? (JSON.parse(line) as ReadyLine) : undefined;
      if (entry?.msg === 'server is ready') resolve(entry);
    };
    createInterface({ input: child.stdout }).on('line', read);
    createInterface({ input: child.stderr }).on('line', read);
    void ended.then((code) => reject(new ServerExitedError(code, lines)));
  });
  return {
    url: `http://127.0.0.1:${port}`,
    publicUrl: `http://127.0.0.1:${publicPort}`,
    ports,
    async kill() {
      child.kill('SIGKILL');
      await ended;
    },
    stop() {
      child.kill('SIGTERM');
      return ended;
    },
  };
}

const waitForExit = (child: ChildProcess): Promise<number | null> =>
  new Promise((resolve) => child.once('close', (code) => resolve(code)));

/** Runs the Terraform example's services as child processes of the demo. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { packageRoot } from '../runtime/package-root.js';

export interface DemoService {
  url: string;
  /** The lines that the service has printed since it started listening. */
  lines: string[];
  stop(): void;
}

/** The example's signing key. */
const KEY = 'key-of-the-example';

/** Starts the gate and the notification receiver, each on a free loopback port. */
export async function startDemoServices(): Promise<{ gate: DemoService; hook: DemoService; stop(): void }> {
  const [gate, hook] = await Promise.all([
    startService('run-task.mjs', { HMAC_KEY: KEY, MAX_DESTROYED: '0', HOST: '127.0.0.1' }),
    startService('webhook-receiver.mjs', { SECRET: KEY }),
  ]);
  return {
    gate,
    hook,
    stop() {
      gate.stop();
      hook.stop();
    },
  };
}

async function startService(file: string, env: Record<string, string>): Promise<DemoService> {
  const child: ChildProcess = spawn(process.execPath, [join(packageRoot(), 'examples', 'terraform', file)], {
    env: { PATH: process.env.PATH, PORT: '0', ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (child.stdout === null) throw new Error(`${file} has no output`);
  const output = createInterface({ input: child.stdout });
  const lines: string[] = [];
  const ended = once(child, 'exit').then(() => {
    throw new Error(`${file} exited before it started listening`);
  });
  const [first] = (await Promise.race([once(output, 'line'), ended])) as [string];
  ended.catch(() => undefined);
  output.on('line', (line) => lines.push(line));
  return { url: `http://127.0.0.1:${/\d+$/.exec(first)?.[0] ?? ''}/`, lines, stop: () => void child.kill() };
}

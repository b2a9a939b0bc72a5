/** Runs the CLI repeatedly, laid out as an installed package. */
import { spawn } from 'node:child_process';
import { cp, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Readable } from 'node:stream';
import { packageRoot } from '../../runtime/package-root.js';
import type { Figure } from './figures.js';
import { median, percentile } from './statistics.js';

/** The resources that one command used. */
export interface CommandUsage {
  ms: number;
  /** User and system time. */
  cpuSeconds: number;
  /** Peak resident memory. */
  peakMiB: number;
}

/** The CLI without its sources. In a source tree, every start first checks whether a rebuild is needed. */
export interface InstalledCommands {
  /**
   * Runs one command.
   *
   * @throws Error with its stderr if it fails
   */
  run(args: readonly string[]): Promise<CommandUsage>;
  close(): Promise<void>;
}

/** Lays out the built CLI as an installed package. */
export async function installCommands(): Promise<InstalledCommands> {
  const root = packageRoot();
  const folder = await mkdtemp(join(tmpdir(), 'drover-bench-commands-'));
  const program = join(folder, 'bin', 'drover.js');
  await cp(join(root, 'bin'), join(folder, 'bin'), { recursive: true });
  for (const part of ['dist', 'deploy', 'node_modules', 'package.json'])
    await symlink(join(root, part), join(folder, part));
  return {
    run: (args) => runNode(folder, [program, ...args]),
    close: () => rm(folder, { recursive: true }),
  };
}

/** A preload module that writes the process's resource usage to file descriptor 3 on exit. */
const REPORT_USAGE = `data:text/javascript,${encodeURIComponent(
  "import { writeSync } from 'node:fs'; process.on('exit', () => writeSync(3, JSON.stringify(process.resourceUsage())));",
)}`;

/**
 * Runs Node.js until it exits.
 * @throws Error with its stderr if it fails
 */
export async function runNode(cwd: string, args: readonly string[]): Promise<CommandUsage> {
  const startedAt = performance.now();
  const child = spawn(process.execPath, ['--import', REPORT_USAGE, ...args], {
    cwd,
    stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
  });
  const stderr = text(child.stderr as Readable);
  const usageJson = text(child.stdio[3] as Readable);
  const code = await new Promise<number | null>((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', resolve);
  });
  const ms = performance.now() - startedAt;
  if (code !== 0) throw new Error(`"${args.slice(1).join(' ')}" exited with ${code}: ${await stderr}`);
  const usage = JSON.parse(await usageJson) as NodeJS.ResourceUsage;
  return {
    ms,
    cpuSeconds: (usage.userCPUTime + usage.systemCPUTime) / 1e6,
    peakMiB: usage.maxRSS / 1024,
  };
}

/**
 * Runs the commands round-robin, so that a load spike on the machine affects all of them equally.
 * @param commands the arguments of each command, by name
 */
export async function timeCommandsInterleaved(
  run: InstalledCommands['run'],
  commands: Record<string, readonly string[]>,
  times: number,
): Promise<Figure[]> {
  const used = new Map<string, CommandUsage[]>(Object.keys(commands).map((name) => [name, []]));
  for (let time = 0; time <= times; time += 1) {
    for (const [name, args] of Object.entries(commands)) {
      const usage = await run(args);
      // Discard the first round, which reads files from disk.
      if (time > 0) used.get(name)?.push(usage);
    }
  }
  return [...used].flatMap(([name, usages]): Figure[] => {
    const all = (part: keyof CommandUsage): number[] => usages.map((usage) => usage[part]);
    return [
      { name: `${name} p50`, value: median(all('ms')), unit: 'ms', better: 'lower' },
      { name: `${name} p90`, value: percentile(all('ms'), 90), unit: 'ms', better: 'lower', detail: true },
      { name: `${name} CPU`, value: median(all('cpuSeconds')), unit: 'CPU s', better: 'lower' },
      { name: `${name} memory peak`, value: median(all('peakMiB')), unit: 'MiB', better: 'lower' },
    ];
  });
}

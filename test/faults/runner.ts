/** What the fault sessions of all systems share: options, the log, interrupts, the data directory and the verdict. */
import { mkdir, rm, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { OptionTable, ComponentDefinition, OptionValues } from '../../runtime/options/option.js';
import { readOptions } from '../../runtime/options/read-options.js';
import { removeLeftovers, createTestRoot, removeTestRoot } from '../support/leftovers.js';

export interface FaultSession {
  log: (line: string) => void;
  /** Aborts on SIGINT or SIGTERM. */
  signal: AbortSignal;
  dataDir: string;
}

export interface FaultVerdict {
  /** Tables and counts, one entry per line or block. */
  report: string[];
  violations: string[];
  /** Whether enough faults were injected for the result to count. */
  isConclusive: boolean;
}

/** The harness returns its exit code: 1 for a violation, 2 for invalid options, and 3 for too few faults. */
export const defineFaultHarness =
  <T extends OptionTable>(
    {
      isAbrupt = false,
      ...definition
    }: Omit<ComponentDefinition<T>, 'prefix'> & {
      /** Whether an interrupt exits at once, because the session does not watch the signal. */
      isAbrupt?: boolean;
    },
    run: (values: OptionValues<T>, session: FaultSession) => Promise<FaultVerdict>,
  ) =>
  async (argv: readonly string[]): Promise<number> => {
    const read = readOptions({ ...definition, prefix: 'DROVER_FAULTS' }, argv, process.env);
    if (read.kind !== 'values') {
      print(read.kind === 'help' ? read.text : `${read.problems.join('\n')}\ntry --help`);
      return read.kind === 'help' ? 0 : 2;
    }
    const begun = Date.now();
    const log = (line: string): void =>
      print(`${((Date.now() - begun) / 1000).toFixed(1).padStart(7)}  ${line}`);
    await removeLeftovers();
    const root = await createTestRoot();
    const abort = new AbortController();
    for (const name of ['SIGINT', 'SIGTERM'] as const)
      process.once(name, () => {
        abort.abort();
        if (isAbrupt) void removeTestRoot(root).then(() => process.exit(130));
      });
    const { 'data-dir': dataDir = join(root, 'data') } = read.values as { 'data-dir'?: string };
    await mkdir(dataDir, { recursive: true });
    if ((await readdir(dataDir)).length > 0) {
      print(`--data-dir ${dataDir} is not empty, and would be removed at the end; name a new directory`);
      await removeTestRoot(root);
      return 2;
    }
    try {
      const { report, violations, isConclusive } = await run(read.values, {
        log,
        signal: abort.signal,
        dataDir,
      });
      print(['', ...report, ...violations.map((violation) => `VIOLATION ${violation}`)].join('\n'));
      log(`${violations.length} violations`);
      return violations.length > 0 ? 1 : isConclusive ? 0 : 3;
    } finally {
      await removeTestRoot(root);
      await rm(dataDir, { recursive: true, force: true });
    }
  };

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

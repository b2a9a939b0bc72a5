import { type ClusternetCheckResult, runClusternetChecks } from '../clusternet/checks.js';
import { selectCheckMembers, ClusternetCheckFixture } from '../clusternet/fixture.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { onInterrupt } from '../../core/interrupt.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { renderTextTable } from '../../core/render/table.js';

/** Options of `drover check clusternet`. */
export interface ClusternetOptions {
  clusters?: string[];
  keep?: boolean;
  timeout: number;
  yes?: boolean;
  output?: OutputFormat;
}

const QUIET_MS = 4000;

/** Tests a Clusternet installation. Exits with code 1 if a check fails. */
export async function checkClusternet(context: CommandContext, options: ClusternetOptions): Promise<number> {
  const { terminal } = context;
  const { kube, context: name } = await context.openCluster();
  const interrupt = onInterrupt();
  const fixture = new ClusternetCheckFixture(kube, context.options.namespace);
  try {
    const [first, second] = await selectCheckMembers(kube, options.clusters, interrupt.signal);
    if (first === undefined) throw new Error('no cluster was chosen');
    await confirmAction(
      terminal,
      {
        question: 'Deploy a ConfigMap to these clusters and remove it again?',
        facts: [
          ['parent', `context ${name} (${kube.server})`],
          ['clusters', [first, second].flatMap((one) => one?.binding ?? []).join(', ')],
          ['namespace', fixture.namespace],
          ['object names', `${fixture.name}…`],
        ],
      },
      options.yes === true,
    );
    const timeoutMs = options.timeout * 1000;
    const results = await runClusternetChecks(
      { scratch: fixture, first, second, times: { timeoutMs, quietMs: QUIET_MS }, signal: interrupt.signal },
      ({ check, result, detail }) => {
        if (result !== 'held') terminal.note(`${result}: ${check}: ${detail}`);
      },
    );
    await printResults(context, results, options.output);
    if (interrupt.interrupted()) return EXIT.interrupted;
    return results.some(({ result }) => result === 'failed') ? EXIT.invalid : EXIT.ok;
  } finally {
    interrupt.dispose();
    await cleanUp(context, fixture, options);
  }
}

async function cleanUp(
  { terminal }: CommandContext,
  fixture: ClusternetCheckFixture,
  { keep, timeout }: ClusternetOptions,
): Promise<void> {
  if (fixture.made.length === 0) return;
  if (keep === true) {
    terminal.note('objects kept because of --keep:');
    for (const { kind, namespace, name } of fixture.made) {
      terminal.note(`  ${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`);
    }
    return;
  }
  const remaining = await fixture.remove(timeout * 1000);
  if (remaining.length > 0)
    terminal.note(`still present after ${timeout} s: ${remaining.join(', ')}; delete them manually`);
}

async function printResults(
  { terminal }: CommandContext,
  results: readonly ClusternetCheckResult[],
  output: OutputFormat | undefined,
): Promise<void> {
  if (output !== undefined) {
    await printValue(terminal, results, output);
    return;
  }
  const { outStyle } = terminal;
  const signs = { held: 'Succeeded', failed: 'Failed', skipped: 'Skipped' } as const;
  const rows = results.map(({ check, result, detail, ms }) => [
    `${outStyle.sign(signs[result])} ${outStyle.phase(signs[result], result)}`,
    `${(ms / 1000).toFixed(1)}s`,
    check,
    detail,
  ]);
  for (const line of renderTextTable(['RESULT', 'TIME', 'CHECK', 'DETAIL'], rows)) terminal.out(line);
}

import { join } from 'node:path';
import { status, type StatusResult } from '../../../../local/index.js';
import { packageRoot } from '../../../../runtime/package-root.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { type Field, fieldLines } from '../../core/render/fields.js';
import type { Style } from '../../core/render/style.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';

/** The CRDs that `up` installs. */
export const CRD_DIR = join(packageRoot(), 'deploy', 'crds');

/** Shows the status of the processes that `up` started. Returns exit code 3 unless everything is running. */
export async function runStatusCommand(
  context: CommandContext,
  format: OutputFormat | undefined,
): Promise<number> {
  const { terminal } = context;
  const result = await status({ dataDir: context.dataDir, crdDir: CRD_DIR });
  if (format !== undefined) await printValue(terminal, result, format);
  else {
    for (const line of renderEnvironmentStatus(result, terminal.outStyle, context.now())) terminal.out(line);
    if (result.summary !== 'up') terminal.note(`next: ${context.formatCommand('up')}`);
    if (result.summary === 'down')
      terminal.note(`or, to check your own cluster: ${context.formatCommand('doctor')}`);
    if (result.installed.some(({ problem }) => problem !== undefined)) {
      terminal.note(
        `or, to stop the remaining processes after an uninstall: ${context.formatCommand('down')}`,
      );
    }
  }
  return result.summary === 'up' ? EXIT.ok : EXIT.error;
}

/** Renders the state and addresses of the processes and services. */
export function renderEnvironmentStatus(result: StatusResult, style: Style, now: number): string[] {
  const { summary, mode, endpoints, processes, services, installed } = result;
  const tone = { up: style.good, degraded: style.bad, down: style.dim }[summary];
  const lines = fieldLines(
    [
      ['Data dir', result.dataDir],
      ['State', tone(summary)],
      ['Mode', mode === undefined ? undefined : modeText(mode)],
      ['kubeconfig', endpoints === undefined ? undefined : result.kubeconfig],
      ['Temporal UI', endpoints?.temporalUi ?? undefined],
      ['State server', endpoints?.server ?? undefined],
      ['Console', endpoints?.console ?? undefined],
      ...installed.map(({ name, problem }): Field => [
        { kinds: 'CRDs', webhooks: 'Webhooks' }[name],
        problem === undefined ? style.good('installed') : style.bad(oneLine(problem)),
      ]),
    ],
    style,
  );
  if (processes.length > 0) {
    const rows = processes.map(({ name, state, pid, startedAt, log }) => [
      name,
      state === 'running' ? style.good(state) : style.bad(state),
      String(pid),
      age(startedAt, now),
      log,
    ]);
    lines.push('', ...renderTextTable(['PROCESS', 'STATE', 'PID', 'AGE', 'LOG'], rows));
  }
  if (services.length > 0) {
    const rows = services.map(({ name, address, problem }) => [
      name,
      problem === undefined ? style.good('reachable') : style.bad('unreachable'),
      address,
      oneLine(problem ?? ''),
    ]);
    lines.push('', ...renderTextTable(['SERVICE', 'STATE', 'ADDRESS', ''], rows));
  }
  return lines;
}

const modeText = ({ cluster, temporal, ephemeral }: NonNullable<StatusResult['mode']>): string =>
  `cluster ${cluster}, Temporal ${temporal}${ephemeral ? ', ephemeral' : ''}`;

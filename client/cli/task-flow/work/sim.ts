import { createSimulatorClient } from '../../../../local/oceanbase/client.js';
import { FAULT_MODES, faultSchema } from '../../../../local/oceanbase/faults.js';
import type { FaultOptions } from '../../../../local/oceanbase/faults.js';
import { dataPaths } from '../../../../local/data/paths.js';
import { isRecordedProcessAlive, readState } from '../../../../local/data/state.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import { renderTextTable } from '../../core/render/table.js';

export type OceanbaseSimFlags = Omit<FaultOptions, 'mode' | 'name'> & { tenant?: string };

/** Inspects the simulated database, or adds or clears faults. */
export async function runOceanbaseSimCommand(
  { dataDir, formatCommand, terminal }: CommandContext,
  action: string,
  { tenant, ...flags }: OceanbaseSimFlags,
): Promise<number> {
  const state = await readState(dataPaths(dataDir).state);
  if (!(await isRecordedProcessAlive(state?.processes.oceanbase)))
    throw new CliError(`the OceanBase simulator is not running in ${dataDir}`, {
      hints: [formatCommand('up --with oceanbase')],
    });
  const simulator = createSimulatorClient(state?.ports.oceanbase ?? 0);
  if (action === 'log') {
    const rows = (await simulator.log(flags.cluster)).map(
      ({ at, cluster, statement, refused = 'done', key = '' }) => [
        at.slice(11, 23),
        cluster.split('/', 2).join('/'),
        statement,
        refused,
        key,
      ],
    );
    terminal.out(renderTextTable(['TIME', 'CLUSTER', 'STATEMENT', 'RESULT', 'KEY'], rows).join('\n'));
    return EXIT.ok;
  }
  if (action === 'clear') {
    await simulator.clear();
  } else if (action !== 'state' && action !== 'faults') {
    const { data: fault } = faultSchema.safeParse({ ...flags, name: tenant, mode: action });
    if (fault === undefined)
      throw usageError(
        `"${action}" is not a known fault, or --times or --ms is not a positive integer`,
        ...Object.entries(FAULT_MODES).map((mode) => mode.join(': ')),
      );
    await simulator.addFault(fault);
  }
  await printValue(
    terminal,
    action === 'state'
      ? await simulator.clusters(flags.cluster)
      : { faults: await simulator.faults(), page: `http://127.0.0.1:${state?.ports.oceanbase}/` },
    'yaml',
  );
  return EXIT.ok;
}

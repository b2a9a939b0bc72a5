import { openSimulatedHubs } from '../../../../local/hubs/control.js';
import { DELAY_SETTINGS } from '../../../../local/hubs/simulator/delays.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import type { MigrationFlags } from '../flags.js';
import { safeTable } from '../render.js';
import { printMigrationOutput } from './inspect.js';

/** Implements `hubs get`. */
export async function getSimulatedHubs(context: CommandContext, flags: MigrationFlags): Promise<number> {
  const oracle = await (await openSimulatedHubs(context.dataDir)).oracle();
  const names = Object.keys({ ...oracle.clusters, ...oracle.violations }).sort();
  const rows = names.map((name) => [
    name,
    oracle.clusters[name] ?? 'none',
    oracle.knobs[name],
    oracle.violations[name],
  ]);
  return printMigrationOutput(context, flags, {
    value: oracle,
    lines: safeTable(['CLUSTER', 'HUB', 'SETTINGS', 'VIOLATION'], rows),
  });
}

/** Implements `hubs add`. */
export async function addSimulatedClusters(
  { dataDir, terminal }: CommandContext,
  hub: string,
  clusters: string[],
): Promise<number> {
  await (await openSimulatedHubs(dataDir)).addClusters(hub, clusters);
  terminal.out(`${hub} manages ${clusters.join(', ')}`);
  return EXIT.ok;
}

/** Implements `hubs set`. */
export async function setSimulatorDelays(
  context: CommandContext,
  name: string,
  settings: string[],
): Promise<number> {
  if (settings.length === 0)
    return printMigrationOutput(
      context,
      {},
      {
        value: DELAY_SETTINGS,
        lines: safeTable(['SETTING', 'DELAY (A DURATION OR "never") UNTIL'], Object.entries(DELAY_SETTINGS)),
      },
    );
  const hubs = await openSimulatedHubs(context.dataDir);
  if (!hubs.names.includes(name) && !Object.hasOwn((await hubs.oracle()).clusters, name))
    throw new CliError(`cluster or hub "${name}" not found`, { hints: [context.formatCommand('hubs get')] });
  await hubs.setDelays(
    [name],
    Object.fromEntries(
      settings.map((setting) => setting.split('=')).map(([setting = '', value = '']) => [setting, value]),
    ),
  );
  context.terminal.out(`${name}: ${settings.join(' ')}`);
  return EXIT.ok;
}

import { openHubs } from '../../../../local/hubs/control.js';
import { KNOBS } from '../../../../local/hubs/simulator/knobs.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import type { MigrationFlags } from '../flags.js';
import { safeTable } from '../render.js';
import { show } from './look.js';

/** Implements `hubs get`. */
export async function get(context: CommandContext, flags: MigrationFlags): Promise<number> {
  const oracle = await (await openHubs(context.dataDir)).oracle();
  const names = Object.keys({ ...oracle.clusters, ...oracle.violations }).sort();
  const rows = names.map((name) => [
    name,
    oracle.clusters[name] ?? 'none',
    oracle.knobs[name],
    oracle.violations[name],
  ]);
  return show(context, flags, {
    value: oracle,
    lines: safeTable(['CLUSTER', 'HUB', 'SETTINGS', 'VIOLATION'], rows),
  });
}

/** Implements `hubs add`. */
export async function add(
  { dataDir, terminal }: CommandContext,
  hub: string,
  clusters: string[],
): Promise<number> {
  await (await openHubs(dataDir)).addClusters(hub, clusters);
  terminal.out(`${hub} manages ${clusters.join(', ')}`);
  return EXIT.ok;
}

/** Implements `hubs set`. */
export async function set(context: CommandContext, name: string, knobs: string[]): Promise<number> {
  if (knobs.length === 0)
    return show(
      context,
      {},
      {
        value: KNOBS,
        lines: safeTable(['SETTING', 'DELAY (A DURATION OR "never") UNTIL'], Object.entries(KNOBS)),
      },
    );
  const hubs = await openHubs(context.dataDir);
  if (!hubs.names.includes(name) && !Object.hasOwn((await hubs.oracle()).clusters, name))
    throw new CliError(`cluster or hub "${name}" not found`, { hints: [context.say('hubs get')] });
  await hubs.setKnobs(
    [name],
    Object.fromEntries(knobs.map((knob) => knob.split('=')).map(([knob = '', value = '']) => [knob, value])),
  );
  context.terminal.out(`${name}: ${knobs.join(' ')}`);
  return EXIT.ok;
}

/** The DRPlacementControl that a command is about. */
import { conditionOf, homeOf } from '../../../api/placement/control.js';
import { DRPC } from '../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { KubeError } from '../../../kube/error.js';
import { CliError } from '../core/cli-error.js';
import type { Cluster } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { oneLine } from '../core/render/text.js';

/** An object, and the hub that it is on. */
export interface Opened {
  hub: Cluster;
  key: typeof DRPC & { namespace: string; name: string };
  control: DRPlacementControl;
}

/** Says what to do where the cluster does not know the kind; passes every other error on. */
export function explainNoHub(error: unknown): never {
  if (!(error instanceof KubeError) || error.reason !== 'KindNotFound') throw error;
  throw new CliError('this cluster has no DRPlacementControls', {
    hints: [
      'to try them: drover up --placement; on a hub of your own, see "Placements" in the Drover manual',
    ],
  });
}

/** Reads it. @throws CliError where it is not there */
export async function openControl(context: CommandContext, name: string): Promise<Opened> {
  const hub = await context.openCluster();
  const key = { ...DRPC, namespace: hub.namespace, name };
  const control = await hub.kube.get<DRPlacementControl>(key).catch(explainNoHub);
  if (control !== undefined) return { hub, key, control };
  throw new CliError(`there is no DRPlacementControl "${name}" in namespace ${hub.namespace}`, {
    hints: [`see what is there: ${context.say('placement list -A')}`],
  });
}

/** Phase and progression. */
export const phaseOf = ({ status }: DRPlacementControl): string =>
  oneLine([status?.phase ?? 'New', status?.progression].filter(Boolean).join(', '));

/** What every question about it begins with. */
export function factsOf({ hub, key, control }: Opened): (readonly [string, string])[] {
  const progressing = oneLine(conditionOf(control, 'Progressing')?.message ?? '');
  return [
    ['hub', `${hub.context} (${hub.kube.server})`],
    [
      'application',
      `${key.namespace}/${key.name} on ${oneLine(homeOf(control) ?? 'no cluster')}: ${phaseOf(control)}`,
    ],
    ...(progressing === '' ? [] : [['now', progressing] as const]),
  ];
}

/** Loads and describes the DRPlacementControl that a command targets. */
import { findRamenCondition, primaryClusterOf } from '../../../api/placement/control.js';
import { DRPC } from '../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { KubeError } from '../../../kube/error.js';
import { CliError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { oneLine } from '../core/render/text.js';

/** A DRPlacementControl and the hub that it is on. */
export interface LoadedDrpc {
  hub: ClusterConnection;
  key: typeof DRPC & { namespace: string; name: string };
  control: DRPlacementControl;
}

/** Turns a missing CRD into an error with a hint. Rethrows every other error. */
export function rethrowMissingDrpcCrd(error: unknown): never {
  if (!(error instanceof KubeError) || error.reason !== 'KindNotFound') throw error;
  throw new CliError('the DRPlacementControl CRD is not installed in this cluster', {
    hints: [
      'to try placements: drover up --placement; for your own hub, see "Placements" in the Drover manual',
    ],
  });
}

/** @throws CliError if the DRPlacementControl does not exist */
export async function loadDrpc(context: CommandContext, name: string): Promise<LoadedDrpc> {
  const hub = await context.openCluster();
  const key = { ...DRPC, namespace: hub.namespace, name };
  const control = await hub.kube.get<DRPlacementControl>(key).catch(rethrowMissingDrpcCrd);
  if (control !== undefined) return { hub, key, control };
  throw new CliError(`DRPlacementControl "${name}" not found in namespace ${hub.namespace}`, {
    hints: [`to list them: ${context.formatCommand('placement list -A')}`],
  });
}

/** Formats the phase and progression. */
export const formatDrpcPhase = ({ status }: DRPlacementControl): string =>
  oneLine([status?.phase ?? 'New', status?.progression].filter(Boolean).join(', '));

/** The lines that every confirmation prompt starts with. */
export function drpcConfirmationFacts({ hub, key, control }: LoadedDrpc): (readonly [string, string])[] {
  const progressing = oneLine(findRamenCondition(control, 'Progressing')?.message ?? '');
  return [
    ['hub', `${hub.context} (${hub.kube.server})`],
    [
      'application',
      `${key.namespace}/${key.name} on ${oneLine(primaryClusterOf(control) ?? 'no cluster')}: ${formatDrpcPhase(control)}`,
    ],
    ...(progressing === '' ? [] : [['now', progressing] as const]),
  ];
}

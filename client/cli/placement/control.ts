/** Loads and describes the DRPlacementControl that a command targets. */
import { findRamenCondition, primaryClusterOf } from '../../../api/placement/control.js';
import { DRPC } from '../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { isKindNotFound } from '../../../kube/error.js';
import { CliError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { oneLine } from '../core/render/text.js';
import { PLACEMENT_KIND_NAMES } from '../../../api/placement/kind-names.js';
import { parseObjectArgument } from '../core/kind-words.js';
import { buildMissingObjectError } from '../core/not-found.js';

/** A DRPlacementControl and the hub that it is on. */
export interface LoadedDrpc {
  hub: ClusterConnection;
  key: typeof DRPC & { namespace: string; name: string };
  control: DRPlacementControl;
}

export const buildMissingCrdError = (kind: string): CliError =>
  new CliError(`the ${kind} CRD is not installed in this cluster`, {
    hints: [
      'to try placements: drover up --placement; for your own hub, see "Placements" in the Drover manual',
    ],
  });

/**
 * @param text `NAME` or `placement/NAME`
 * @throws CliError if the DRPlacementControl does not exist
 */
export async function loadDrpc(context: CommandContext, text: string): Promise<LoadedDrpc> {
  const { name } = parseObjectArgument(text, [PLACEMENT_KIND_NAMES.DRPlacementControl]);
  const hub = await context.openCluster();
  const key = { ...DRPC, namespace: hub.namespace, name };
  const control = await hub.kube.get<DRPlacementControl>(key).catch((error: unknown) => {
    throw isKindNotFound(error) ? buildMissingCrdError(DRPC.kind) : error;
  });
  if (control !== undefined) return { hub, key, control };
  const missing = { namespace: hub.namespace, name, formatCommand: context.formatCommand };
  throw await buildMissingObjectError(hub.kube, [PLACEMENT_KIND_NAMES.DRPlacementControl], missing);
}

/** Formats the phase and progression. */
export const formatDrpcPhase = ({ status }: DRPlacementControl): string =>
  oneLine([...new Set([status?.phase ?? 'New', status?.progression])].filter(Boolean).join(', '));

export const buildHubFact = ({ context, kube }: ClusterConnection): readonly [string, string] => [
  'hub',
  `${context} (${kube.server})`,
];

/** The lines that every confirmation prompt starts with. */
export function drpcConfirmationFacts({ hub, key, control }: LoadedDrpc): (readonly [string, string])[] {
  const progressing = oneLine(findRamenCondition(control, 'Progressing')?.message ?? '');
  return [
    buildHubFact(hub),
    [
      'application',
      `${key.namespace}/${key.name} on ${oneLine(primaryClusterOf(control) ?? 'no cluster')}: ${formatDrpcPhase(control)}`,
    ],
    ...(progressing === '' ? [] : [['now', progressing] as const]),
  ];
}

/** Finds the applications that `--from`, `-A` and `-l` select, and sends a request to each (P28.1). */
import { describeListScope } from '../../../../../api/core/text.js';
import type { Command } from 'commander';
import { isManagedClusterAvailable } from '../../../../../api/placement/managed-objects.js';
import { DRPC } from '../../../../../api/placement/names.js';
import {
  explainEmptySelection,
  listPlacementClusters,
  managedClusterKey,
  MAX_CONCURRENT_REQUESTS,
  placementNameOf,
} from '../../../../../api/placement/selection.js';
import type { DRPlacementControl, ManagedCluster } from '../../../../../api/placement/types.js';
import { isKindNotFound } from '../../../../../kube/error.js';
import { CliError, usageError } from '../../../core/cli-error.js';
import type { ClusterConnection } from '../../../core/cluster.js';
import type { CommandContext } from '../../../core/context.js';
import { collectListPages } from '../../../core/list-all.js';
import { oneLine } from '../../../core/render/text.js';
import { sendToEach } from '../../../core/send-to-each.js';
import type { SelectionOptions } from '../../commands/shared.js';
import { buildMissingCrdError, type LoadedDrpc } from '../../control.js';

export interface PlacementSelection {
  hub: ClusterConnection;
  /** Undefined for all namespaces. */
  namespace: string | undefined;
  /** Such as `in namespace shop with labels tier=1`. */
  scope: string;
  controls: DRPlacementControl[];
  /** A cluster that the user may not read is in neither list. */
  available: string[];
  unavailable: string[];
}

/**
 * Returns undefined if the command names one application.
 *
 * @throws CliError if it uses neither way, or mixes them
 */
export function readSelection(command: Command): SelectionOptions | undefined {
  const { from, allNamespaces, selector } = command.opts<Partial<SelectionOptions>>();
  if (from !== undefined && command.args.length > 0)
    throw usageError(
      '--from takes no placement or cluster argument, because each application has only one peer',
    );
  // An unset shell variable must not select every application.
  if (selector?.trim() === '') throw usageError('--selector is empty; omit it to select every application');
  if (from !== undefined) return { from, allNamespaces, selector };
  if ((allNamespaces ?? selector) !== undefined) throw usageError('-A and -l need --from CLUSTER');
  const missing = command.registeredArguments[command.args.length];
  if (missing !== undefined)
    throw usageError(
      `missing required argument '${missing.name()}'`,
      'name a placement and a cluster, or use --from CLUSTER',
    );
  return undefined;
}

/** @throws CliError if nothing is selected, or nothing that uses the cluster */
export async function selectPlacements(
  context: CommandContext,
  { from, allNamespaces, selector }: SelectionOptions,
): Promise<PlacementSelection> {
  const hub = await context.openCluster();
  const namespace = allNamespaces === true ? undefined : hub.namespace;
  const scope = { namespace, labelSelector: selector };
  const controls = await collectListPages<DRPlacementControl, DRPlacementControl>(hub.kube, DRPC, {
    ...scope,
    keep: (page) => page,
  }).catch((error: unknown) => {
    throw isKindNotFound(error) ? buildMissingCrdError(DRPC.kind) : error;
  });
  const hints = namespace === undefined ? [] : ['add -A to select from all namespaces'];
  const problem = explainEmptySelection(controls, scope, from);
  if (problem !== undefined) throw new CliError(oneLine(problem), { hints });
  const clusters = listPlacementClusters(controls);
  const states = await Promise.all(clusters.map((name) => readAvailability(hub, name)));
  const having = (state: boolean): string[] => clusters.filter((_, index) => states[index] === state);
  return {
    hub,
    namespace,
    scope: describeListScope(scope),
    controls,
    available: having(true),
    unavailable: having(false),
  };
}

/** Undefined if unknown: a user who can move an application may not have permission to read ManagedClusters. */
export const readAvailability = ({ kube }: ClusterConnection, name: string): Promise<boolean | undefined> =>
  kube.get<ManagedCluster>(managedClusterKey(name)).then(isManagedClusterAvailable, () => undefined);

export const sendToPlacements = <T extends { control: DRPlacementControl }, R>(
  context: CommandContext,
  { hub, items }: { hub: ClusterConnection; items: readonly T[] },
  send: (loaded: LoadedDrpc, item: T) => Promise<R>,
): Promise<R[]> =>
  sendToEach(
    context,
    { items, nameOf: ({ control }) => placementNameOf(control), limit: MAX_CONCURRENT_REQUESTS },
    (item) => {
      const { namespace = '', name } = item.control.metadata;
      return send({ hub, control: item.control, key: { ...DRPC, namespace, name } }, item);
    },
  );

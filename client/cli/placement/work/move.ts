import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { asWarning } from '../../../../api/core/warning.js';
import { findRamenCondition, primaryClusterOf, vrgNamespaceOf } from '../../../../api/placement/control.js';
import {
  requestsMove,
  lastMoveOf,
  buildLossAcceptance,
  buildMovePatch,
  describeMove,
  type PlacementMove,
  type MoveWaitCondition,
  buildRenewal,
  isRequestHeld,
} from '../../../../api/placement/move.js';
import { recordedPlanOf } from '../../../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction, type ConfirmationPrompt } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { drpcConfirmationFacts, loadDrpc, type LoadedDrpc } from '../control.js';
import { readAvailability } from './evacuation/selection.js';
import { watchLoadedDrpc } from './watch.js';
import { buildChangeCause } from '../../core/change-cause.js';
import { classifyMoveRisk, describeMoveRisk, findCopyRisk } from '../../../../api/placement/copy-risk.js';

/** The hub notices that a cluster is down only after five missed heartbeats. */
function describeAvailability(isAvailable: boolean | undefined): string {
  if (isAvailable === undefined) return 'cannot be read';
  return isAvailable ? 'available, according to its last heartbeats' : 'unavailable';
}

/** The commands that change the spec. */
export type MoveVerb = 'failover' | 'relocate' | 'test' | 'promote' | 'revert-test';

export interface PlacementMoveOptions {
  watch?: boolean;
  until?: MoveWaitCondition;
  reason?: string;
  yes?: boolean;
  acceptLoss?: boolean;
  strict?: boolean;
}

export const LOSS_WARNING = asWarning(
  'LossAccepted',
  'claims that the target cannot restore start empty, an incomplete or old copy replaces the whole one, and their data is lost',
);

/** Shows the consequences of a move, asks for confirmation and writes the move to the spec. */
export async function movePlacement(
  context: CommandContext,
  args: { verb: MoveVerb; name: string; cluster: string },
  options: PlacementMoveOptions,
): Promise<number> {
  const { verb } = args;
  const { terminal, formatCommand } = context;
  const loaded = await loadDrpc(context, args.name);
  const { name } = loaded.key;
  let { control } = loaded;
  const wanted = resolveMove(context, control, { ...args, name });
  if (
    !requestsMove(control.spec, wanted) ||
    isRequestHeld(control) ||
    (options.acceptLoss === true && buildLossAcceptance(control, wanted))
  ) {
    const { warnings = [], ...prompt } = await buildIntent(context, loaded, verb, wanted);
    await confirmAction(
      terminal,
      { ...prompt, warnings: options.acceptLoss === true ? [...warnings, LOSS_WARNING] : warnings },
      options.yes === true,
    );
    control = await requestMove(loaded, wanted, options);
  } else if (findRamenCondition(control, 'Progressing')?.reason === 'Paused') {
    throw new CliError(`${name} already requests ${describeMove(wanted)} and is waiting for your decision`, {
      hints: [formatCommand(`placement describe ${name}`)],
      exitCode: EXIT.waits,
    });
  } else terminal.note(`${name} already requests ${describeMove(wanted)}`);
  const until = options.until ?? (verb === 'revert-test' ? 'Completed' : undefined);
  if (options.watch === true || options.until !== undefined || options.strict === true)
    return watchLoadedDrpc(
      context,
      { ...loaded, control },
      { until, strict: options.strict, acceptLoss: options.acceptLoss },
    );
  terminal.note(`to watch it: ${formatCommand(`placement watch ${name}`)}`);
  return EXIT.ok;
}

/**
 * Writes what the object still lacks of a confirmed move.
 *
 * @throws CliError if the spec is no longer the one that the user saw
 */
export async function requestMove(
  { hub, key, control }: LoadedDrpc,
  move: PlacementMove,
  { acceptLoss, reason }: PlacementMoveOptions,
): Promise<DRPlacementControl> {
  const isRequested = requestsMove(control.spec, move);
  const acceptance = acceptLoss === true ? buildLossAcceptance(control, move) : undefined;
  const renewal = buildRenewal(control, move, hub.kube.now());
  if (isRequested && (acceptance ?? renewal) === undefined) return control;
  const { uid, generation } = control.metadata;
  if ((await hub.kube.get(key))?.metadata.generation !== generation)
    throw new CliError(`the spec of ${key.name} changed in the meantime; no move was requested`, {
      hints: ['repeat the command to see its current state'],
    });
  const annotations = { ...buildChangeCause(describeMove(move), reason), ...acceptance, ...renewal };
  return hub.kube.patch(
    key,
    { metadata: { uid, annotations }, spec: isRequested ? undefined : buildMovePatch(move) },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
}

/** @throws CliError if the placement would reject or misinterpret the move */
function resolveMove(
  { formatCommand }: CommandContext,
  control: DRPlacementControl,
  { verb, name, cluster }: { verb: MoveVerb; name: string; cluster: string },
): PlacementMove {
  const plan = recordedPlanOf(control);
  const tested = plan?.sequence === 'test' && plan.done === undefined ? plan.target : undefined;
  if (verb === 'revert-test' && (tested !== undefined || control.spec.dryRun === true))
    return lastMoveOf(control);
  if (verb === 'promote' && tested !== undefined)
    return { action: 'Failover', cluster: tested, dryRun: false };
  if (verb === 'promote' || verb === 'revert-test')
    throw new CliError(`no test of ${name} is running`, {
      hints: [`start one: ${formatCommand(`placement test ${name} CLUSTER`)}`],
    });
  if (tested !== undefined && verb !== 'test')
    throw new CliError(`a test of ${name} is running on ${tested}`, {
      hints: [
        `keep its copy: ${formatCommand(`placement promote ${name}`)}`,
        `or end it: ${formatCommand(`placement revert-test ${name}`)}`,
      ],
    });
  if (plan?.clusters.includes(cluster) === false)
    throw new CliError(
      `"${cluster}" is not a cluster of ${name}; its clusters are ${plan.clusters.join(' and ')}`,
    );
  return { action: verb === 'relocate' ? 'Relocate' : 'Failover', cluster, dryRun: verb === 'test' };
}

async function buildIntent(
  context: CommandContext,
  loaded: LoadedDrpc,
  verb: MoveVerb,
  move: PlacementMove,
): Promise<ConfirmationPrompt> {
  const { cluster } = move;
  const { control, hub, key } = loaded;
  const home = primaryClusterOf(control) ?? '';
  const clusters = recordedPlanOf(control)?.clusters ?? [cluster];
  const availability = new Map(
    await Promise.all(clusters.map(async (name) => [name, await readAvailability(hub, name)] as const)),
  );
  const needed = verb === 'failover' || verb === 'promote' ? [cluster] : clusters;
  const synced = control.status?.lastGroupSyncTime;
  const peer = findRamenCondition(control, 'PeerReady');
  const risk = cluster === home || verb === 'promote' ? undefined : findCopyRisk(control);
  const isLeaving = verb === 'failover' && cluster !== home;
  return {
    question: QUESTIONS[verb](key.name, cluster),
    facts: [
      ...drpcConfirmationFacts(loaded),
      ...clusters.map((name) => [name, describeAvailability(availability.get(name))] as const),
      ['last sync', synced === undefined ? 'unknown' : `${synced} (${age(synced, context.now())} ago)`],
      ['protected claims', describeProtectedClaims(control)],
      ['data loss', describeDataLoss(verb, control, cluster)],
    ],
    warnings: [
      ...(isLeaving && availability.get(home) === true
        ? [
            asWarning(
              'SourceAvailable',
              `the hub still considers ${home} available; if it is healthy, a relocate would lose no data`,
            ),
          ]
        : []),
      ...(protectedClaimsOf(control)?.length === 0 && (isLeaving || (verb === 'relocate' && cluster !== home))
        ? [
            asWarning(
              'MoveWaits',
              `check spec.pvcSelector: the move will wait for your confirmation before it removes the application from ${home}`,
            ),
          ]
        : []),
      ...(risk === undefined
        ? []
        : [asWarning(classifyMoveRisk(risk, move), oneLine(describeMoveRisk(risk, move, control)))]),
      ...needed
        .filter((name) => availability.get(name) === false)
        .map((name) => asWarning('MoveWaits', `the move will wait until ${name} is available`)),
      ...(peer?.status === 'False' && control.spec.dryRun !== true
        ? [
            asWarning(
              'MoveWaits',
              `the peer is not ready, so the move may have to wait: ${oneLine(peer.message ?? '')}`,
            ),
          ]
        : []),
    ],
  };
}

const QUESTIONS: Record<MoveVerb, (name: string, cluster: string) => string> = {
  failover: (name, cluster) => `Fail ${name} over to ${cluster}?`,
  relocate: (name, cluster) => `Stop ${name}, and move it to ${cluster}?`,
  test: (name, cluster) => `Start a test copy of ${name} on ${cluster}?`,
  promote: (name, cluster) => `Keep the copy of ${name} on ${cluster}?`,
  'revert-test': (name) => `End the test of ${name}?`,
};

/** Undefined if the primary cluster has not reported its claims. */
const protectedClaimsOf = ({ status }: DRPlacementControl): string[] | undefined =>
  status?.resourceConditions?.resourceMeta && (status.resourceConditions.resourceMeta.protectedpvcs ?? []);

function describeProtectedClaims(control: DRPlacementControl): string {
  const claims = protectedClaimsOf(control);
  if (claims === undefined) return 'unknown';
  const namespaces = control.spec.protectedNamespaces ?? [vrgNamespaceOf(control)];
  return oneLine(`${claims.join(', ') || 'none'} in namespace ${namespaces.join(', ')}`);
}

function describeDataLoss(verb: MoveVerb, control: DRPlacementControl, cluster: string): string {
  const plan = recordedPlanOf(control);
  const other = plan?.clusters.find((name) => name !== cluster) ?? 'the other cluster';
  if ((verb === 'failover' || verb === 'relocate') && protectedClaimsOf(control)?.length === 0)
    return `every volume of the application on ${other}, because no claim is protected`;
  switch (verb) {
    case 'failover':
      return `data written on ${other} since the last sync, and any claim that is not protected`;
    case 'relocate':
      return 'only claims that are not protected; the application is stopped while it moves';
    case 'test':
      return 'none, but replication is paused while the test runs';
    case 'promote':
      return `data written on ${other} since ${plan?.before.lastGroupSyncTime ?? 'the test began'}`;
    case 'revert-test':
      return `data written by the test copy on ${other}`;
  }
}

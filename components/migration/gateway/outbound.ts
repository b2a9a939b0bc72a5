import { readBootstrapKubeconfig } from '../../../api/migration/bootstrap-kubeconfig.js';
import { encodeMigrationMessage, type EventFields } from '../../../api/migration/event-codecs.js';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { GLOBAL_HUB, type StageOrder } from '../../../api/migration/messages.js';
import {
  verifyStatement,
  MigrationRejectedError,
  digestMigrationSpec,
  type MigrationRun,
} from '../../../api/migration/signed-token.js';
import type { SendEventInput } from '../../../workflows/migration/contract-events.js';
import { listLiveMigrationRuns, migrationIdsByRound, type GlobalHubReader } from './live-runs.js';

/**
 * Builds the event that a run has requested.
 *
 * @throws MigrationRejectedError if the run has ended, or if its agents use the native transport
 */
export async function buildOrderEvent(
  hub: GlobalHubReader,
  dispatch: SendEventInput,
  { run, publicKeys }: { run: MigrationRun; publicKeys: readonly string[] },
): Promise<EventFields> {
  const { role, stage, clusters, placement, rollbackStage, time, expires, round, credential } = dispatch;
  const migrationId = migrationIdsByRound(run)[round];
  const isLive = (await listLiveMigrationRuns(hub)).some(
    ({ uid, epoch }) => uid === run.uid && epoch === run.epoch,
  );
  if (run.events === undefined || migrationId === undefined || !isLive)
    throw new MigrationRejectedError('the signed token is not for a running migration that uses CloudEvents');
  checkDispatch(dispatch, run, hub.kube.now());
  const [receiver, peer] = role === 'source' ? [run.from, run.to] : [run.to, run.from];
  const order: StageOrder = {
    kind: 'order',
    sender: GLOBAL_HUB,
    run: `${run.uid}/${run.epoch}`,
    receiver,
    peer,
    migrationId,
    role,
    stage,
    clusters,
    // Lets the source check that it claims only clusters that the Placement selects.
    placement:
      stage === 'Initializing' ? dispatch.spec.includedManagedClustersPlacementRef || undefined : placement,
    rollbackStage,
    time,
    expires,
  };
  if (role === 'target') {
    const namespace =
      credential === undefined
        ? await addonNamespace(hub, run)
        : verifyStatement('credential', credential, { run, publicKeys }).namespace;
    order.account = { name: run.name, namespace };
    order.dependencies = dispatch.dependencies;
  } else if (stage === 'Initializing') {
    const kubeconfig = await readBootstrapKubeconfig((key) => hub.kube.get(key), run);
    if (kubeconfig === undefined)
      throw new MigrationRejectedError(
        `the token of ManagedServiceAccount ${run.to}/${run.name} no longer exists`,
      );
    order.kubeconfig = Buffer.from(kubeconfig).toString('base64');
  }
  return encodeMigrationMessage(order, run.events[role]);
}

/** Agents drop any order older than one they have already seen, so a future timestamp would block later orders. */
const MAX_AHEAD_MS = 120_000;

/** Only the source knows what a Placement selects, so the source checks those names itself. */
function checkDispatch(
  { spec, clusters, placement, time }: SendEventInput,
  run: MigrationRun,
  now: number,
): void {
  const { includedManagedClusters: listed = [], includedManagedClustersPlacementRef: placementRef } = spec;
  const isSelected =
    (placement ?? placementRef) === placementRef &&
    (Boolean(placementRef) || clusters.every((name) => listed.includes(name)));
  if (digestMigrationSpec(spec) !== run.specDigest || !isSelected)
    throw new MigrationRejectedError('the order names clusters or a Placement that the spec does not select');
  if (!(time <= now + MAX_AHEAD_MS))
    throw new MigrationRejectedError(
      "the order is dated in the future; compare Temporal's clock with the API server's",
    );
}

const addonNamespace = async ({ kube }: GlobalHubReader, { to }: MigrationRun): Promise<string | undefined> =>
  (
    await kube.get<{ status?: { namespace?: string } }>({
      ...HUB_KINDS.addon,
      namespace: to,
      name: 'managed-serviceaccount',
    })
  )?.status?.namespace;

/**
 * Manages automatic approval on the target's ClusterManager. Migrations share the feature gate: the first enables it,
 * and the last restores it.
 */
import { GROUP } from '../../../../api/core/group.js';
import { HUB_KINDS, type HubObject, type ManagedCluster } from '../../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS } from '../../../../api/migration/names.js';
import { formatFirstFive } from '../../../../api/migration/stages.js';
import { MigrationRejectedError } from '../../../../api/migration/signed-token.js';
import { withHubAnnotations, iterateHubObjects, type HubStepContext } from '../hub.js';

interface Registration {
  featureGates?: { feature: string; mode?: string }[];
  autoApproveUsers?: string[];
}

interface ClusterManager extends HubObject {
  spec?: { registrationConfiguration?: Registration };
}

const FEATURE = 'ManagedClusterAutoApproval';
/**
 * Present while migrations keep the feature gate enabled: `opened` if it was not listed before, or `enabled` if it was
 * listed as disabled.
 */
const GATE = `${GROUP}/gate`;
/** The users that migrations have added, separated by commas. */
const GATE_USERS = `${GROUP}/gate-users`;

const registrationOf = (manager: ClusterManager): Registration =>
  manager.spec?.registrationConfiguration ?? {};
const usersOf = ({ metadata }: ClusterManager): string[] =>
  metadata.annotations?.[GATE_USERS]?.split(',') ?? [];
const gateOf = (manager: ClusterManager): { mode?: string } | undefined =>
  registrationOf(manager).featureGates?.find(({ feature }) => feature === FEATURE);

async function readManager({ kube, name }: HubStepContext): Promise<ClusterManager> {
  const manager = await kube.get<ClusterManager>({ ...HUB_KINDS.manager, name: 'cluster-manager' });
  if (manager === undefined)
    throw new MigrationRejectedError(`${name} has no ClusterManager cluster-manager`);
  return manager;
}

/** Returns the ClusterManager with the given users and feature gate mode. Without a mode, the gate is not listed. */
function withAutoApproval(
  manager: ClusterManager,
  { users, mode }: { users: string[]; mode: string | undefined },
): ClusterManager {
  const registration = registrationOf(manager);
  const gates = (registration.featureGates ?? []).filter(({ feature }) => feature !== FEATURE);
  if (mode !== undefined) gates.push({ feature: FEATURE, mode });
  const registrationConfiguration = {
    ...registration,
    featureGates: gates.length > 0 ? gates : undefined,
    autoApproveUsers: users.length > 0 ? users : undefined,
  };
  return { ...manager, spec: { ...manager.spec, registrationConfiguration } };
}

/**
 * Returns the reason why the feature gate must stay disabled, if any. Enabling it accepts every cluster that is waiting
 * for acceptance (M3.7).
 */
export async function findAutoApprovalBlocker(context: HubStepContext): Promise<string | undefined> {
  if (gateOf(await readManager(context))?.mode === 'Enable') return undefined;
  const { acceptedOn } = CLUSTER_ANNOTATIONS;
  const waiting: string[] = [];
  for await (const { metadata, spec } of iterateHubObjects<ManagedCluster>(context, HUB_KINDS.cluster))
    if (spec.hubAcceptsClient !== true && metadata.annotations?.[acceptedOn] === undefined)
      waiting.push(metadata.name);
  if (waiting.length === 0) return undefined;
  return `automatic approval would also accept ${formatFirstFive(waiting)} on ${context.name}; accept or delete them, or exclude them with annotation ${acceptedOn}`;
}

/** Enables automatic approval of a user's certificate signing requests. */
export async function addAutoApproveUser(context: HubStepContext, user: string): Promise<void> {
  const manager = await readManager(context);
  const objection = await findAutoApprovalBlocker(context);
  if (objection !== undefined) throw new MigrationRejectedError(objection);
  const gate = gateOf(manager);
  const users = [...new Set([...(registrationOf(manager).autoApproveUsers ?? []), user])];
  context.signal.throwIfAborted();
  await context.kube.replace(
    withHubAnnotations(withAutoApproval(manager, { users, mode: 'Enable' }), {
      [GATE_USERS]: [...new Set([...usersOf(manager), user])].join(','),
      ...(gate?.mode !== 'Enable' && { [GATE]: gate === undefined ? 'opened' : 'enabled' }),
    }),
  );
}

/** Removes a user from the list. Removing the last migration user restores the feature gate's previous mode. */
export async function removeAutoApproveUser(context: HubStepContext, user: string): Promise<void> {
  const manager = await readManager(context);
  if (!usersOf(manager).includes(user)) return;
  const others = usersOf(manager).filter((other) => other !== user);
  const users = (registrationOf(manager).autoApproveUsers ?? []).filter((other) => other !== user);
  const gateAnnotation = manager.metadata.annotations?.[GATE];
  const formerMode = gateAnnotation === 'enabled' ? 'Disable' : undefined;
  const mode = others.length === 0 && gateAnnotation !== undefined ? formerMode : gateOf(manager)?.mode;
  const annotations =
    others.length === 0 ? { [GATE_USERS]: undefined, [GATE]: undefined } : { [GATE_USERS]: others.join(',') };
  await context.kube.replace(withHubAnnotations(withAutoApproval(manager, { users, mode }), annotations));
}

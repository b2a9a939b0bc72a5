/**
 * The access that lets klusterlets register with the migration's ServiceAccount: a ClusterRole, two bindings and
 * automatic approval.
 */
import { ownerMigrationUid, HUB_KINDS, type HubObject } from '../../../../api/migration/hub-kinds.js';
import { MigrationRejectedError } from '../../../../api/migration/signed-token.js';
import { retryOnHubConflict } from '../each-cluster.js';
import type { HubStepContext } from '../hub.js';
import { upsertOwnedObject } from '../own-objects.js';
import { deleteHubObject } from '../removal.js';
import { addAutoApproveUser, removeAutoApproveUser } from './auto-approval.js';

interface Account {
  namespace: string;
  name: string;
}

const REGISTRATION_ROLE = 'open-cluster-management:managedcluster:bootstrap:agent-registration';

const rbacName = ({ run }: HubStepContext, suffix: 'sar' | 'registration'): string =>
  `global-hub-migration-${run.name}-${suffix}`;
const serviceAccountUser = ({ namespace, name }: Account): string =>
  `system:serviceaccount:${namespace}:${name}`;

/**
 * Grants the access. The bindings are created before the auto-approved user is added and deleted after it is removed,
 * because later steps read the user from them.
 */
export async function grantRegistrationAccess(context: HubStepContext, namespace: string): Promise<void> {
  const account = { namespace, name: context.run.name };
  const reviews = rbacName(context, 'sar');
  await upsertOwnedObject(context, {
    ...HUB_KINDS.role,
    metadata: { name: reviews },
    rules: [{ apiGroups: ['authorization.k8s.io'], resources: ['subjectaccessreviews'], verbs: ['create'] }],
  });
  for (const [name, role] of [
    [reviews, reviews],
    [rbacName(context, 'registration'), REGISTRATION_ROLE],
  ] as const) {
    await upsertOwnedObject(context, {
      ...HUB_KINDS.binding,
      metadata: { name },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', ...account }],
    });
  }
  await retryOnHubConflict(() => addAutoApproveUser(context, serviceAccountUser(account)));
}

async function readBoundAccount(context: HubStepContext): Promise<Account | undefined> {
  const binding = await context.kube.get<HubObject & { subjects?: Account[] }>({
    ...HUB_KINDS.binding,
    name: rbacName(context, 'registration'),
  });
  return ownerMigrationUid(binding) === context.run.uid ? binding?.subjects?.[0] : undefined;
}

/**
 * A parcel can be copied out of workflow history long after its migration has ended.
 *
 * @throws MigrationRejectedError unless access is currently granted
 */
export async function requireRegistrationAccess(context: HubStepContext): Promise<void> {
  if ((await readBoundAccount(context)) === undefined)
    throw new MigrationRejectedError(
      `${context.name} has not granted access for this migration: ClusterRoleBinding ${rbacName(context, 'registration')} is missing`,
    );
}

/** @throws a retryable Error while the ServiceAccount still exists */
export async function awaitRevoked(context: HubStepContext): Promise<void> {
  const account = await readBoundAccount(context);
  if (account !== undefined && (await context.kube.get({ ...account, ...HUB_KINDS.account })) !== undefined)
    throw new Error(`ServiceAccount ${account.namespace}/${account.name} still exists`);
}

/** Revokes the access. */
export async function removeAccess(context: HubStepContext): Promise<void> {
  const account = await readBoundAccount(context);
  if (account !== undefined)
    await retryOnHubConflict(() => removeAutoApproveUser(context, serviceAccountUser(account)));
  for (const [type, suffix] of [
    [HUB_KINDS.binding, 'registration'],
    [HUB_KINDS.binding, 'sar'],
    [HUB_KINDS.role, 'sar'],
  ] as const) {
    const object = await context.kube.get<HubObject>({ ...type, name: rbacName(context, suffix) });
    if (ownerMigrationUid(object) === context.run.uid) await deleteHubObject(context, object);
  }
}

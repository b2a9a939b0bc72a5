/**
 * The access that lets klusterlets register with the migration's ServiceAccount: a ClusterRole, two bindings and
 * automatic approval.
 */
import { holderOf, HUB_KINDS, type HubObject } from '../../../../api/migration/hub-kinds.js';
import { Refused } from '../../../../api/migration/voucher.js';
import { despiteConflicts } from '../each-cluster.js';
import type { StepContext } from '../hub.js';
import { putOwnObject } from '../own-objects.js';
import { deleteObject } from '../removal.js';
import { admitUser, dismissUser } from './gate.js';

interface Account {
  namespace: string;
  name: string;
}

const REGISTRATION_ROLE = 'open-cluster-management:managedcluster:bootstrap:agent-registration';

const nameOf = ({ run }: StepContext, suffix: 'sar' | 'registration'): string =>
  `global-hub-migration-${run.name}-${suffix}`;
const userOf = ({ namespace, name }: Account): string => `system:serviceaccount:${namespace}:${name}`;

/**
 * Grants the access. The bindings are created before the auto-approved user is added and deleted after it is removed,
 * because later steps read the user from them.
 */
export async function grantAccess(context: StepContext, namespace: string): Promise<void> {
  const account = { namespace, name: context.run.name };
  const reviews = nameOf(context, 'sar');
  await putOwnObject(context, {
    ...HUB_KINDS.role,
    metadata: { name: reviews },
    rules: [{ apiGroups: ['authorization.k8s.io'], resources: ['subjectaccessreviews'], verbs: ['create'] }],
  });
  for (const [name, role] of [
    [reviews, reviews],
    [nameOf(context, 'registration'), REGISTRATION_ROLE],
  ] as const) {
    await putOwnObject(context, {
      ...HUB_KINDS.binding,
      metadata: { name },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', ...account }],
    });
  }
  await despiteConflicts(() => admitUser(context, userOf(account)));
}

async function boundAccount(context: StepContext): Promise<Account | undefined> {
  const binding = await context.kube.get<HubObject & { subjects?: Account[] }>({
    ...HUB_KINDS.binding,
    name: nameOf(context, 'registration'),
  });
  return holderOf(binding) === context.run.uid ? binding?.subjects?.[0] : undefined;
}

/**
 * A parcel can be copied out of workflow history long after its migration has ended.
 *
 * @throws MigrationRejectedError unless access is currently granted
 */
export async function requireAccess(context: StepContext): Promise<void> {
  if ((await boundAccount(context)) === undefined)
    throw new Refused(
      `${context.name} has not granted access for this migration: ClusterRoleBinding ${nameOf(context, 'registration')} is missing`,
    );
}

/** @throws a retryable Error while the ServiceAccount still exists */
export async function awaitRevoked(context: StepContext): Promise<void> {
  const account = await boundAccount(context);
  if (account !== undefined && (await context.kube.get({ ...account, ...HUB_KINDS.account })) !== undefined)
    throw new Error(`ServiceAccount ${account.namespace}/${account.name} still exists`);
}

/** Revokes the access. */
export async function removeAccess(context: StepContext): Promise<void> {
  const account = await boundAccount(context);
  if (account !== undefined) await despiteConflicts(() => dismissUser(context, userOf(account)));
  for (const [type, suffix] of [
    [HUB_KINDS.binding, 'registration'],
    [HUB_KINDS.binding, 'sar'],
    [HUB_KINDS.role, 'sar'],
  ] as const) {
    const object = await context.kube.get<HubObject>({ ...type, name: nameOf(context, suffix) });
    if (holderOf(object) === context.run.uid) await deleteObject(context, object);
  }
}

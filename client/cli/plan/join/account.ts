/** The objects that make up the account of `drover join` in a target cluster. The functions are pure. */
import { GROUP } from '../../../../api/core/group.js';
import { sha256 } from '../../../../api/core/sha256.js';
import { shortenDnsLabel } from '../../../../api/plan/naming.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { nameSuffix } from '../../../shared/name-suffix.js';
import type { Grant } from '../rbac/grants.js';
import { buildRoles } from '../rbac/roles.js';

/** Apart from the application, so that its backups and its deletion do not include the account. */
export const ACCOUNT_NAMESPACE = 'drover-access';
/** On everything that `join` creates: the name of the account. */
export const ACCOUNT_LABEL = `${GROUP}/joined-account`;
/** On the kubeconfig Secret: the UID of its cluster, and the Secret there that holds its token. */
export const CLUSTER_ANNOTATION = `${GROUP}/joined-cluster`;
export const TOKEN_ANNOTATION = `${GROUP}/joined-token`;

export interface Account {
  /** Of the ServiceAccount, and of its roles and bindings. */
  name: string;
  /** The kubeconfig Secret in Drover's cluster. */
  secret: Required<ObjectKey>;
}

/** @param owner.installation the UID of Drover's cluster */
export function describeAccount(owner: { installation: string; namespace: string; name: string }): Account {
  const { installation, namespace, name } = owner;
  const digest = sha256(`${installation}/${namespace}/${name}`).slice(0, 10);
  return {
    name: `drover-${shortenDnsLabel(`${namespace}-${name}`, 38)}-${digest}`,
    secret: { apiVersion: 'v1', kind: 'Secret', namespace, name },
  };
}

export const withAccountLabel = ({ name }: Account, object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, labels: { ...object.metadata.labels, [ACCOUNT_LABEL]: name } },
});

/** The roles come first, because they are what a user most likely may not create. */
export function listAccountObjects(account: Account, grants: readonly Grant[]): KubeObject[] {
  const { name } = account;
  const label = (object: KubeObject): KubeObject => withAccountLabel(account, object);
  return [
    ...buildRoles(name, grants, { kind: 'ServiceAccount', namespace: ACCOUNT_NAMESPACE, name }).map(label),
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: ACCOUNT_NAMESPACE } },
    label({
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { namespace: ACCOUNT_NAMESPACE, name },
      automountServiceAccountToken: false,
    }),
  ];
}

/** Kubernetes fills it with a token that is valid until the Secret is deleted. */
export const buildTokenSecret = (account: Account): KubeObject =>
  withAccountLabel(account, {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'kubernetes.io/service-account-token',
    metadata: {
      namespace: ACCOUNT_NAMESPACE,
      name: `${account.name}-${nameSuffix()}`,
      annotations: { 'kubernetes.io/service-account.name': account.name },
    },
  });

type Rule = Partial<Record<'apiGroups' | 'resources' | 'resourceNames' | 'verbs', string[]>>;

/** @returns undefined if the role already has all rules. Other plans may need those that these files do not. */
export function addRules(present: KubeObject, wanted: KubeObject): KubeObject | undefined {
  const [own = [], others = []] = [present, wanted].map(({ rules }) => (rules ?? []) as Rule[]);
  const covers = (
    rule: Rule,
    { apiGroups = [], resources = [] }: Rule,
    verb: string,
    name?: string,
  ): boolean =>
    apiGroups.every((group) => rule.apiGroups?.includes(group)) &&
    resources.every((resource) => rule.resources?.includes(resource)) &&
    rule.verbs?.includes(verb) === true &&
    (rule.resourceNames?.includes(name ?? '') ?? true);
  const added = others.flatMap((rule) => {
    const isMissing = (name?: string): boolean =>
      (rule.verbs ?? []).some((verb) => !own.some((one) => covers(one, rule, verb, name)));
    const resourceNames = rule.resourceNames?.filter(isMissing);
    return (resourceNames === undefined ? isMissing() : resourceNames.length > 0)
      ? { ...rule, resourceNames }
      : [];
  });
  return added.length === 0 ? undefined : { ...present, rules: [...own, ...added] };
}

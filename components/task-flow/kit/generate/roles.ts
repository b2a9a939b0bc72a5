/** Generates an operator's RBAC from the kinds that its definitions own, write, read and watch. */
import type { ResourceType } from '../../../../api/task-flow/kind.js';
import type { Operator } from '../../../../api/task-flow/operator.js';
import { operatorInstallationName } from '../../../../crd-bridge/task-flow/review.js';
import type { TypedObject } from '../../../../kube/object.js';

const RBAC = 'rbac.authorization.k8s.io';
const WEBHOOKS = ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations'];

const rule = (group: string, resources: string[], verbs: string[], name?: string): object => ({
  apiGroups: [group],
  resources,
  ...(name !== undefined && { resourceNames: [name] }),
  verbs,
});

function rulesFor(types: readonly ResourceType[], verbs: string[], subresource = ''): object[] {
  const groupOf = ({ apiVersion }: ResourceType): string => apiVersion.split('/').at(-2) ?? '';
  return [...new Set(types.map(groupOf))].map((group) =>
    rule(
      group,
      [...new Set(types.filter((type) => groupOf(type) === group).map(({ plural }) => plural + subresource))],
      verbs,
    ),
  );
}

/** Builds ServiceAccounts and roles for the bridge and the worker. Only the bridge may write status. */
export function buildOperatorRbac(operator: Operator, namespace: string): TypedObject[] {
  const { definitions, rescue, replaces, unserved = [] } = operator;
  const name = operatorInstallationName(operator);
  const kinds = definitions.map(({ kind }) => kind);
  const all = (field: 'owns' | 'writes' | 'reads'): ResourceType[] =>
    definitions.flatMap((definition) => definition[field] ?? []);
  const watched = definitions.flatMap(({ watch = [] }) => watch.map(({ type }) => type));
  const readByAdmission = definitions.flatMap(({ admission }) => admission?.reads ?? []);
  const commonRules = [
    rule('', ['namespaces'], ['get'], 'kube-system'),
    ...(replaces?.lease === undefined
      ? []
      : [rule('coordination.k8s.io', ['leases'], ['get'], replaces.lease.name)]),
  ];
  const grant = (component: string, kind: 'Role' | 'ClusterRole', rules: object[]): TypedObject[] => {
    const metadata = { name: `${name}-${component}`, ...(kind === 'Role' && { namespace }) };
    return [
      { apiVersion: `${RBAC}/v1`, kind, metadata, rules },
      {
        apiVersion: `${RBAC}/v1`,
        kind: `${kind}Binding`,
        metadata,
        roleRef: { apiGroup: RBAC, kind, name: metadata.name },
        subjects: [{ kind: 'ServiceAccount', name: metadata.name, namespace }],
      },
    ];
  };
  return [
    ...['bridge', 'worker'].map((component) => ({
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: `${name}-${component}`, namespace },
    })),
    ...grant('bridge', 'ClusterRole', [
      ...commonRules,
      ...rulesFor(
        [...kinds, rescue, ...all('owns'), ...watched, ...unserved.map(({ type }) => type)],
        ['get', 'list', 'watch'],
      ),
      ...rulesFor(readByAdmission, ['get', 'list']),
      ...rulesFor([...kinds, rescue], ['patch']),
      ...rulesFor([...kinds, rescue], ['patch'], '/status'),
      ...rulesFor(kinds, ['delete']),
      rule('events.k8s.io', ['events'], ['create']),
      rule('authorization.k8s.io', ['subjectaccessreviews'], ['create']),
      rule('admissionregistration.k8s.io', WEBHOOKS, ['get', 'create', 'patch'], name),
    ]),
    ...grant('bridge', 'Role', [
      rule('', ['secrets'], ['create']),
      rule('', ['secrets'], ['get', 'update'], `${name}-tls`),
    ]),
    ...grant('worker', 'ClusterRole', [
      ...commonRules,
      ...rulesFor([...kinds, ...all('reads'), ...watched], ['get', 'list']),
      ...rulesFor([...all('owns'), ...all('writes')], ['get', 'list', 'create', 'patch', 'delete']),
    ]),
  ];
}

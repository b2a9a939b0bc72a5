/** Runs the bridge and the worker as the ServiceAccounts of `deploy/`. In a plain local environment they are administrators. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../kube/client.js';
import type { TypedObject } from '../../kube/object.js';
import { applyObject, readObjects } from '../../local/apply.js';
import { CertificateAuthority } from '../../local/control-plane/certificates.js';
import { up, type UpOptions, type UpResult } from '../../local/index.js';
import { parseKubeconfig, renderKubeconfig } from '../../local/kubeconfig.js';
import { openLocalCluster } from '../../local/open-cluster.js';
import { dataPaths } from '../../local/data/paths.js';
import { writePrivateFileAtomically } from '../../local/data/state.js';
import { systemNamespace } from '../../local/control-plane/system-namespace.js';

type Component = 'bridge' | 'worker';

/** The default account of plans and workspaces. It may do everything, so tests of permissions name another one. */
export const PLAN_ACCOUNT = 'test-plans';
const RBAC = 'rbac.authorization.k8s.io';
/** The namespace of the example in deploy/rbac/plan-namespace.yaml. */
const EXAMPLE_NAMESPACE = 'shop';

export const componentUser = (component: Component): string =>
  `system:serviceaccount:${systemNamespace}:drover-${component}`;

export const componentKubeconfig = (dataDir: string, component: Component): string =>
  join(dataPaths(dataDir).pki, `drover-${component}.kubeconfig`);

/** The settings that give a component its identity. */
export const identitySettings = (dataDir: string, component: Component): Record<string, string> => ({
  DROVER_KUBECONFIG: componentKubeconfig(dataDir, component),
  DROVER_CONTROLLER_IDENTITY: 'false',
  ...(component === 'bridge' && { DROVER_DEFAULT_SERVICE_ACCOUNT: PLAN_ACCOUNT }),
});

/** Like `up`, but installs the RBAC before the bridge and the worker start. */
export async function upWithShippedRbac(options: UpOptions): Promise<UpResult> {
  const { dataDir } = options;
  const servers = await up({ ...options, bridge: undefined, worker: undefined, server: undefined });
  if (servers.started.includes('apiserver')) {
    await installRbac(await openLocalCluster(servers.kubeconfig), options);
    await writeKubeconfigs(dataDir);
  }
  const [bridge, worker] = (['bridge', 'worker'] as const).map((name) => {
    const child = options[name];
    return child && { ...child, env: { ...identitySettings(dataDir, name), ...child.env } };
  });
  const all = await up({ ...options, crdDir: undefined, bridge, worker });
  return { ...all, started: [...servers.started, ...all.started] };
}

async function installRbac(admin: KubeClient, { placement, hubs }: UpOptions): Promise<void> {
  const folders = ['rbac', 'webhook', ...(placement ? ['placement'] : []), ...(hubs ? ['migration'] : [])];
  const objects = (await Promise.all(folders.map((folder) => readObjects(`deploy/${folder}`)))).flat();
  await applyAll(
    admin,
    objects.filter((object) => isRbac(object) && object.metadata.namespace !== EXAMPLE_NAMESPACE),
  );
  await servePlanNamespace(admin, 'default');
}

async function writeKubeconfigs(dataDir: string): Promise<void> {
  for (const component of ['bridge', 'worker'] as const)
    await writeKubeconfigOf(dataDir, componentUser(component), componentKubeconfig(dataDir, component));
}

/** Lets a client sign in to the local environment as this user. */
export async function writeKubeconfigOf(dataDir: string, user: string, file: string): Promise<void> {
  const paths = dataPaths(dataDir);
  const admin = parseKubeconfig(await readFile(paths.kubeconfig, 'utf8'));
  const authority = await CertificateAuthority.open(paths.pki, 'ca');
  const pair = await authority.issue({ name: user.replace(/.*:/, ''), commonName: user, usage: ['client'] });
  await writePrivateFileAtomically(file, renderKubeconfig({ ...admin, ...pair, name: 'drover', user }));
}

let example: Promise<TypedObject[]> | undefined;

/** Grants the components what deploy/rbac/plan-namespace.yaml does, for all accounts of a namespace, and adds the default account. */
export async function servePlanNamespace(admin: KubeClient, namespace: string): Promise<void> {
  const shipped = (await (example ??= readObjects('deploy/rbac')))
    .filter(({ metadata }) => metadata.namespace === EXAMPLE_NAMESPACE && metadata.name.startsWith('drover-'))
    .map((object) => ({
      ...object,
      metadata: { name: object.metadata.name, namespace },
      rules: (object.rules as object[] | undefined)?.map((rule) => ({ ...rule, resourceNames: undefined })),
    }));
  const metadata = { name: PLAN_ACCOUNT, namespace };
  const use = {
    apiGroups: [''],
    resources: ['serviceaccounts'],
    resourceNames: [PLAN_ACCOUNT],
    verbs: ['use'],
  };
  await applyAll(admin, [
    ...shipped,
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion: `${RBAC}/v1`, kind: 'Role', metadata, rules: [use] },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: RBAC, kind: 'Role', name: PLAN_ACCOUNT },
      subjects: [{ kind: 'Group', name: 'system:authenticated' }],
    },
    clusterRoleBinding('cluster-admin', metadata),
  ]);
}

const clusterRoleBinding = (role: string, account: { namespace: string; name: string }): TypedObject => ({
  apiVersion: `${RBAC}/v1`,
  kind: 'ClusterRoleBinding',
  metadata: { name: `${role}:${account.namespace}:${account.name}` },
  roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
  subjects: [{ kind: 'ServiceAccount', ...account }],
});

const isRbac = ({ apiVersion, kind }: TypedObject): boolean =>
  apiVersion.startsWith(RBAC) || kind === 'ServiceAccount';

async function applyAll(admin: KubeClient, objects: TypedObject[]): Promise<void> {
  await Promise.all(objects.map((object) => applyObject(admin, object)));
}

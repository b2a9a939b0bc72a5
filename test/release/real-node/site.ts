/** The installation that the suites in this folder share, and the team that uses it. */
import { randomBytes } from 'node:crypto';
import { readFile, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ActionStatus, DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeObject } from '../../../kube/object.js';
import { CertificateAuthority } from '../../../local/control-plane/certificates.js';
import { grant } from '../../support/accounts.js';
import type { RbacRule } from '../../support/accounts.js';
import { ensureImages } from '../../support/image/images.js';
import { withProgress } from '../../support/image/tools.js';
import { readManualBlocks } from '../../support/manual-blocks.js';
import { poll } from '../../support/poll.js';
import { startRealNode } from '../../support/real-node/node.js';
import type { RealNode } from '../../support/real-node/node.js';
import type { ClusterUser } from '../../support/real-node/users.js';

export const SYSTEM = 'drover-system';
export const SHOP = 'shop';
export const IN_SHOP = `-n ${SHOP} --use-current-cluster`;
export const HELM_ARGUMENTS = `drover deploy/chart -n ${SYSTEM} -f drover-values.yaml -f fixtures/values.yaml --wait`;

/** {@link startSite} fills it in. */
export const site = {} as {
  node: RealNode;
  admin: ClusterUser;
  /** Has only what the chart grants to `operators`. */
  operator: ClusterUser;
  /** Another operator. */
  colleague: ClusterUser;
};

/** Starts a cluster with the team's namespaces, and without Drover. */
export async function startSite(images?: string[]): Promise<void> {
  const node = await startRealNode({
    images: images ?? Object.values(await ensureImages()),
    users: { operator: ['shop-on-duty'], colleague: ['shop-on-duty'] },
  });
  Object.assign(site, { node, ...node.users });
  await symlink(resolve('deploy'), join(node.folder, 'deploy'));
  await symlink(import.meta.dirname, join(node.folder, 'fixtures'));
  await site.admin.shell('kubectl apply -f fixtures/shop.yaml');
  const example = parseAllDocuments(await readFile('deploy/rbac/plan-namespace.yaml', 'utf8'))
    .map((document) => document.toJS() as KubeObject & { rules: RbacRule[] })
    .find(({ kind, metadata }) => kind === 'Role' && metadata.name === 'shop-dr');
  const account = { kind: 'ServiceAccount', namespace: SHOP, name: 'shop-dr' } as const;
  for (const namespace of [SHOP, 'shop-drill'])
    await grant(site.admin.kube, { namespace, name: account.name }, example!.rules, account);
}

export async function installChart(): Promise<void> {
  const [values = ''] = (await readManualBlocks('docs/operate/install.md', 'yaml'))('Install');
  await writeFile(join(site.node.folder, 'drover-values.yaml'), values);
  await createChartPrerequisites();
  await withProgress('installing the chart', () =>
    site.admin.shell(`helm install ${HELM_ARGUMENTS} || { kubectl get pods,events -n ${SYSTEM}; exit 1; }`),
  );
}

async function createChartPrerequisites(): Promise<void> {
  const { kube } = site.admin;
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: SYSTEM, labels } });
  const ca = await CertificateAuthority.open(join(site.node.folder, 'server-pki'), 'ca');
  const hosts = [`drover-server.${SYSTEM}.svc`];
  const { cert, key } = await ca.issue({
    name: 'server',
    commonName: 'drover-server',
    usage: ['server'],
    hosts,
  });
  const create = (kind: string, name: string, rest: object) =>
    kube.create({ apiVersion: 'v1', kind, metadata: { namespace: SYSTEM, name }, ...rest });
  await create('Secret', 'drover-server-tls', {
    stringData: { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca.certificate },
  });
  for (const name of ['drover-server-keys', 'drover-console-session'])
    await create('Secret', name, { stringData: { key: randomBytes(32).toString('base64') } });
  await create('PersistentVolumeClaim', 'states', {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
}

/** Creates a plan of one action, or of a list of named actions, as the administrator. */
export async function createPlan(name: string, action: object, spec: object = {}): Promise<void> {
  const common = { apiVersion: API_VERSION, metadata: { namespace: SHOP, name } };
  const stages = [{ name: 'only', workflows: [{ workflowRef: { name } }] }];
  await site.admin.kube.create({
    ...common,
    kind: 'DRWorkflow',
    spec: { actions: Array.isArray(action) ? action : [{ name: 'step', ...action }] },
  });
  await site.admin.kube.create({
    ...common,
    kind: 'DRPlan',
    spec: { serviceAccountName: 'shop-dr', stages, readiness: { gate: false }, ...spec },
  });
  await poll(
    () => getPlan(name),
    (plan) => plan?.status?.phase === 'Ready',
  );
}

const getPlan = (name: string): Promise<DRPlan | undefined> =>
  site.operator.kube.get({ apiVersion: API_VERSION, kind: 'DRPlan', namespace: SHOP, name });

/** Runs a plan as the operator. The execution has the plan's name. */
export async function startRun(
  name: string,
  { spec: more, ...options }: { dryRun?: boolean; spec?: object } = {},
): Promise<void> {
  const spec = { planRef: name, operationType: 'Execute', ...more };
  await site.operator.kube.create(
    { apiVersion: API_VERSION, kind: 'DRPlanExecution', metadata: { namespace: SHOP, name }, spec },
    options,
  );
}

type RunStatus = NonNullable<DRPlanExecution['status']>;

export const listActions = ({ stageStatuses = [] }: RunStatus): ActionStatus[] =>
  stageStatuses
    .flatMap(({ workflowExecutions = [] }) => workflowExecutions)
    .flatMap(({ actionStatuses = [] }) => actionStatuses);

/** Waits until a run has ended or `isReached` accepts its status, and returns the status. */
export async function waitForRun(
  name: string,
  isReached?: (status: RunStatus) => unknown,
): Promise<RunStatus> {
  const ref = { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace: SHOP, name };
  return poll(
    async () => (await site.operator.kube.get<DRPlanExecution>(ref))?.status ?? {},
    (status) => isTerminalExecution(status.phase) || isReached?.(status),
    { expected: `execution ${name}` },
  );
}

/** Lists the requests of Drover's accounts, and of those that they impersonate, that RBAC denied. */
export async function listDeniedRequests(): Promise<string[]> {
  const own = (await site.node.readAuditLog()).filter(({ user }) =>
    user.username.startsWith(`system:serviceaccount:${SYSTEM}:`),
  );
  if (own.length === 0) throw new Error("the audit log has no request of Drover's accounts");
  const denied = own
    .filter(({ responseStatus }) => responseStatus?.code === 403)
    .map(
      ({ verb, requestURI, responseStatus }) =>
        `${verb} ${requestURI.split('?')[0]}: ${responseStatus?.message}`,
    );
  return [...new Set(denied)];
}

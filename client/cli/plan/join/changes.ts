/** Finds out what `drover join` must change. It only reads. */
import { groupOf } from '../../../../api/plan/effects/targets.js';
import { SYNCER_TYPES } from '../../../../api/plan/gitops.js';
import { keyOf, type KubeClient } from '../../../../kube/client.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import { describeKey, type KubeObject } from '../../../../kube/object.js';
import { CliError } from '../../core/cli-error.js';
import type { NamedContext } from '../../core/named-context.js';
import type { Grant } from '../rbac/grants.js';
import {
  ACCOUNT_LABEL,
  ACCOUNT_NAMESPACE,
  addRules,
  CLUSTER_ANNOTATION,
  listAccountObjects,
  TOKEN_ANNOTATION,
  type Account,
} from './account.js';
import { readStoredServer } from './kubeconfig.js';

export interface JoinRequest {
  account: Account;
  grants: readonly Grant[];
  /** Those of the applications that the account serves. */
  namespaces: readonly string[];
  /** Drover's cluster. */
  own: KubeClient;
  target: NamedContext;
  /** The UID of the target cluster. */
  cluster: string;
  server?: string;
  rotate?: boolean;
  revoke?: boolean;
}

export interface Change {
  object: KubeObject;
  /** Absent if the object is new. */
  before: KubeObject | undefined;
}

export interface JoinPlan {
  /** In the target cluster. */
  changes: Change[];
  server: string;
  /** Absent if the kubeconfig Secret stays as it is. Without `token`, the account gets a new one. */
  secret: { before: KubeObject | undefined; token: KubeObject | undefined } | undefined;
  /** The kubeconfig Secret leads to another cluster now, as after a site has been rebuilt. */
  movesSecret: boolean;
  revoked: KubeObject[];
  /** The number of other tokens that stay valid. */
  oldTokens: number;
}

export interface Join {
  request: JoinRequest;
  plan: JoinPlan;
}

const SECRET = { apiVersion: 'v1', kind: 'Secret' };
const SYNCER_GROUPS = new Set(Object.values(SYNCER_TYPES).map(({ apiVersion }) => groupOf(apiVersion)));

/** @throws CliError if an object belongs to something else, or a namespace is missing */
export async function planJoin(request: JoinRequest): Promise<JoinPlan> {
  const { account, own, target, cluster } = request;
  const before = await own.get(account.secret);
  assertOwn(before, account, "Drover's cluster");
  await assertOnlyName(request);
  const changes = await listChanges(request);
  const isSameCluster = before?.metadata.annotations?.[CLUSTER_ANNOTATION] === cluster;
  const stored = isSameCluster ? readStoredServer(before) : undefined;
  const server = request.server?.replace(/\/+$/, '') ?? stored ?? target.kube.server;
  const { items: tokens } = await target.kube.list(SECRET, {
    namespace: ACCOUNT_NAMESPACE,
    labelSelector: `${ACCOUNT_LABEL}=${account.name}`,
  });
  const current =
    isSameCluster && request.rotate !== true ? before.metadata.annotations?.[TOKEN_ANNOTATION] : undefined;
  const token = tokens.find(({ metadata }) => metadata.name === current);
  const others = tokens.filter((one) => one !== token).map((one) => ({ ...one, ...SECRET }));
  return {
    changes,
    server,
    secret: token !== undefined && server === stored ? undefined : { before, token },
    movesSecret: before !== undefined && !isSameCluster,
    revoked: request.revoke === true ? others : [],
    oldTokens: request.revoke === true ? 0 : others.length,
  };
}

/** The Secrets of several namespaces may have one name and lead to different clusters, which one join would make the same. */
export function assertOneCluster(joins: readonly Join[]): void {
  const known = joins.flatMap(({ request, plan: { secret } }) => {
    const cluster =
      secret === undefined ? request.cluster : secret.before?.metadata.annotations?.[CLUSTER_ANNOTATION];
    return cluster === undefined ? [] : { cluster, ...request.account.secret };
  });
  const [first] = known;
  const other = known.find(({ cluster }) => cluster !== first?.cluster);
  if (other !== undefined)
    throw new CliError(
      `Secret ${other.name} leads to different clusters in the namespaces ${first?.namespace} and ${other.namespace}`,
      { hints: ['join each of them with -n NAMESPACE; nothing was changed'] },
    );
}

function assertOwn(present: KubeObject | undefined, { name }: Account, where: string): void {
  if (present === undefined || present.metadata.labels?.[ACCOUNT_LABEL] === name) return;
  throw new CliError(
    `${describeKey(keyOf(present))} exists in ${where}, but this installation's join has not created it`,
    {
      hints: ['if nothing else needs it, delete it and try again; nothing was changed'],
    },
  );
}

/** With one cluster under two names, a plan would stop and start the same site. */
async function assertOnlyName({ own, account, cluster, target }: JoinRequest): Promise<void> {
  const { namespace, name } = account.secret;
  const listed = await own
    .list(SECRET, { namespace, labelSelector: ACCOUNT_LABEL, metadataOnly: true })
    // Readiness finds this mistake too.
    .catch(ignoring(isForbidden));
  const twin = listed?.items.find(
    ({ metadata }) => metadata.name !== name && metadata.annotations?.[CLUSTER_ANNOTATION] === cluster,
  );
  if (twin !== undefined)
    throw new CliError(
      `context "${target.context}" is the cluster that namespace ${namespace} has already joined as "${twin.metadata.name}"`,
      {
        hints: [`check --from-context; if Secret ${twin.metadata.name} is the wrong one, delete it first`],
      },
    );
}

async function listChanges({
  account,
  grants,
  namespaces,
  target: { kube, context },
}: JoinRequest): Promise<Change[]> {
  const missing: string[] = [];
  for (const name of new Set(grants.flatMap(({ namespace }) => namespace ?? [])))
    if ((await kube.get({ apiVersion: 'v1', kind: 'Namespace', name })) === undefined) missing.push(name);
  // An application lists the syncers of both sites, which may use different tools.
  const needed = grants.find(
    ({ namespace = '', group }) =>
      missing.includes(namespace) && !(namespaces.length > 0 && SYNCER_GROUPS.has(group)),
  );
  if (needed !== undefined)
    throw new CliError(
      `the plans act in namespace "${needed.namespace}", which context "${context}" does not have`,
      {
        hints: ['check --from-context, or create the namespace; nothing was changed'],
      },
    );
  const changes: Change[] = [];
  const possible = grants.filter(({ namespace = '' }) => !missing.includes(namespace));
  for (const wanted of listAccountObjects(account, possible)) {
    const before = await kube.get(keyOf(wanted));
    // All accounts share their namespace, which is only used.
    if (wanted.kind !== 'Namespace') assertOwn(before, account, `context "${context}"`);
    const object = before === undefined ? wanted : addRules(before, wanted);
    if (object !== undefined) changes.push({ object, before });
  }
  return changes;
}

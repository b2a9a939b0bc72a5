/** Finds where a user may work. Kubernetes has no request for that, so the console asks about each likely namespace. */
import { GROUP, PLURALS } from '../../../../api/core/group.js';
import { reviewOwnAccess } from '../../../../kube/access-review.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import type { Transport } from '../../../../kube/transport.js';
import type { NamespaceAccess } from '../../protocol.js';
import type { UserContext } from '../context.js';

/** Each costs one request. */
const MAX_CANDIDATES = 200;

export async function findNamespaceAccess({
  api,
  session,
  defaultNamespace,
  planNamespaces,
}: UserContext): Promise<NamespaceAccess> {
  if (await mayListExecutions(api, undefined)) return { hasAll: true, namespaces: [] };
  const [, own] = /^system:serviceaccount:([^:]+):/.exec(session.user) ?? [];
  const likely = [defaultNamespace ?? [], own ?? [], planNamespaces, await listNamespaces(api)].flat();
  const candidates = [...new Set(likely)].slice(0, MAX_CANDIDATES);
  const allowed = await Promise.all(candidates.map((namespace) => mayListExecutions(api, namespace)));
  return { hasAll: false, namespaces: candidates.filter((_, index) => allowed[index]) };
}

async function mayListExecutions(api: Transport, namespace: string | undefined): Promise<boolean> {
  const resourceAttributes = { namespace, verb: 'list', group: GROUP, resource: PLURALS.DRPlanExecution };
  return reviewOwnAccess({ raw: (request) => api.json(request) }, resourceAttributes);
}

async function listNamespaces(api: Transport): Promise<string[]> {
  const query = { limit: MAX_CANDIDATES };
  const listed = await api
    .json<{ items: { metadata: { name: string } }[] }>({ method: 'GET', path: '/api/v1/namespaces', query })
    .catch(ignoring(isForbidden));
  return (listed?.items ?? []).map(({ metadata }) => metadata.name);
}

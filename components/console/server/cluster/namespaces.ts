/** Finds where a user may work. Kubernetes has no request for that, so the console asks about each likely namespace. */
import { DR_KIND_NAMES } from '../../../../api/plan/kind-names.js';
import { TERRAFORM_KIND_NAMES } from '../../../../api/terraform/kind-names.js';
import { reviewOwnAccess } from '../../../../kube/access-review.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import type { Transport } from '../../../../kube/transport.js';
import type { NamespaceAccess } from '../../protocol.js';
import type { UserContext } from '../context.js';

/** An approver of Terraform runs may read nothing of DR plans. */
const RUN_KINDS = [DR_KIND_NAMES.DRPlanExecution, TERRAFORM_KIND_NAMES.TerraformRun];
/** Each costs up to two requests. */
const MAX_CANDIDATES = 200;

export async function findNamespaceAccess({
  api,
  session,
  defaultNamespace,
  planNamespaces,
}: UserContext): Promise<NamespaceAccess> {
  if (await mayListRuns(api, undefined)) return { hasAll: true, namespaces: [] };
  const [, own] = /^system:serviceaccount:([^:]+):/.exec(session.user) ?? [];
  const likely = [defaultNamespace ?? [], own ?? [], planNamespaces, await listNamespaces(api)].flat();
  const candidates = [...new Set(likely)].slice(0, MAX_CANDIDATES);
  const allowed = await Promise.all(candidates.map((namespace) => mayListRuns(api, namespace)));
  return { hasAll: false, namespaces: candidates.filter((_, index) => allowed[index]) };
}

async function mayListRuns(api: Transport, namespace: string | undefined): Promise<boolean> {
  for (const { group, plural: resource } of RUN_KINDS)
    if (
      await reviewOwnAccess(
        { raw: (request) => api.json(request) },
        { namespace, verb: 'list', group, resource },
      )
    )
      return true;
  return false;
}

async function listNamespaces(api: Transport): Promise<string[]> {
  const query = { limit: MAX_CANDIDATES };
  const listed = await api
    .json<{ items: { metadata: { name: string } }[] }>({ method: 'GET', path: '/api/v1/namespaces', query })
    .catch(ignoring(isForbidden));
  return (listed?.items ?? []).map(({ metadata }) => metadata.name);
}

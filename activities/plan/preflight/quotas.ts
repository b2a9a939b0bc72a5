/** Reads the quotas of a namespace in an action's cluster. No action needs this permission, so its absence is no error. */
import type { Container } from '../../../api/plan/workloads.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { Attempt } from '../attempt/handler.js';

type Amounts = Record<string, string>;
export type Resources = Container['resources'];

type ResourceQuota = KubeObject & {
  spec?: { hard?: Amounts; scopes?: string[]; scopeSelector?: object };
  status?: { used?: Amounts };
};
type LimitRange = KubeObject & {
  spec?: { limits?: { type?: string; default?: Amounts; defaultRequest?: Amounts }[] };
};

/** The worker may list the quotas of the plan's namespace. It asks first there, to keep denied requests out of the audit log. */
function listReaders(
  kind: string,
  namespace: string | undefined,
  { kube, management, action, task }: Attempt,
): KubeClient[] {
  const isOwn = action.target === undefined && namespace === task.run.namespace;
  return isOwn && kind === 'ResourceQuota' ? [...new Set([management, kube])] : [kube];
}

async function listIfPossible<T>(
  kind: string,
  namespace: string | undefined,
  attempt: Attempt,
): Promise<T[] | undefined> {
  const { signal } = attempt;
  for (const reader of listReaders(kind, namespace, attempt))
    try {
      return (await reader.list<T>({ apiVersion: 'v1', kind }, { namespace, signal })).items;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
    }
  return undefined;
}

export async function readUnscopedQuotas(
  namespace: string | undefined,
  attempt: Attempt,
): Promise<ResourceQuota[]> {
  const quotas = await listIfPossible<ResourceQuota>('ResourceQuota', namespace, attempt);
  return (quotas ?? []).filter(({ spec }) => (spec?.scopes ?? spec?.scopeSelector) === undefined);
}

/** @returns undefined if the LimitRanges cannot be listed */
export async function readContainerDefaults(
  namespace: string | undefined,
  attempt: Attempt,
): Promise<Resources[] | undefined> {
  return (await listIfPossible<LimitRange>('LimitRange', namespace, attempt))
    ?.flatMap(({ spec }) => spec?.limits ?? [])
    .filter(({ type }) => type === 'Container')
    .map((range) => ({ requests: range.defaultRequest, limits: range.default }));
}

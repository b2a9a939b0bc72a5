import { accountUser } from '../../../api/core/service-account.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { KubeClient } from '../../../kube/client.js';
import type { ResolveContext } from './resolve-values.js';

/** Values are looked up as the plan's identity, so that a user who may run the plan gains no extra read access. */
export function buildAccountContext(
  kube: KubeClient,
  { plan: { namespace } }: Snapshot,
  { account, executionName }: { account: string | undefined; executionName: string },
): ResolveContext {
  if (account === undefined) return { kube, identity: 'the bridge itself', namespace, executionName };
  const user = accountUser(namespace, account);
  return { kube: kube.as({ user }), identity: user, namespace, executionName };
}

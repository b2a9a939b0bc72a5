import { urlOf } from '../../api/migration/bootstrap-kubeconfig.js';
import { isHubKey } from '../../api/migration/hub-key.js';
import { HUB_KINDS, isAvailable, isHub, type ManagedCluster } from '../../api/migration/hub-kinds.js';
import { linkOf, PROTOCOL_NAMES, TRANSPORTS } from '../../api/migration/hub-link.js';
import { HUB_ANNOTATIONS } from '../../api/migration/names.js';
import type { Objection } from '../../workflows/migration/contract-steps.js';
import { readAccountAddon, type GlobalContext } from './global-hub.js';

/** Validates the source and target hubs as the global hub sees them, and returns every problem found. */
export async function checkHubs(context: GlobalContext): Promise<Objection[]> {
  const { from, to } = context.run;
  const [source, target] = await Promise.all(
    [from, to].map((name) => context.kube.get<ManagedCluster>({ ...HUB_KINDS.cluster, name })),
  );
  const messages = [...objectionsTo(from, source), ...objectionsTo(to, target)];
  if (target !== undefined) {
    if (urlOf(target) === undefined)
      messages.push(
        `hub ${to} has no URL in spec.managedClusterClientConfigs, so klusterlets cannot reach it`,
      );
    if ((await readAccountAddon(context)) === undefined)
      messages.push(`hub ${to} does not have the managed-serviceaccount add-on; enable it`);
    const [one, other] = [linkOf(source).transport, linkOf(target).transport];
    if (source !== undefined && one !== other)
      messages.push(
        `hub ${from} uses transport ${one} but hub ${to} uses ${other}; both must use the same transport`,
      );
  }
  return messages.map((message) => ({ reason: 'HubClusterInvalid', message }));
}

function* objectionsTo(name: string, hub: ManagedCluster | undefined): Generator<string, void, void> {
  if (hub === undefined) return yield `the global hub has no ManagedCluster ${name}`;
  if (!isHub(hub)) return yield `${name} is not a hub: it lacks annotation ${HUB_ANNOTATIONS.isHub}=true`;
  if (!isAvailable(hub)) yield `hub ${name} is not Available`;
  const link = linkOf(hub);
  for (const [field, allowed] of [
    ['transport', TRANSPORTS],
    ['protocol', PROTOCOL_NAMES],
  ] as const)
    if (!allowed.some((value) => value === link[field]))
      yield `annotation ${HUB_ANNOTATIONS[field]} of hub ${name} is "${link[field]}"; allowed: ${allowed.join(', ')}`;
  if (link.transport === 'native' && !isHubKey(link.key))
    yield `hub ${name} has no trusted key; run "drover migration agents trust ${name}"`;
}

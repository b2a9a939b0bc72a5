import { hubServerUrl } from '../../api/migration/bootstrap-kubeconfig.js';
import { isHubKey } from '../../api/migration/hub-key.js';
import { HUB_KINDS, isClusterAvailable, isHub, type ManagedCluster } from '../../api/migration/hub-kinds.js';
import { readHubLink, PROTOCOL_NAMES, TRANSPORTS } from '../../api/migration/hub-link.js';
import { HUB_ANNOTATIONS } from '../../api/migration/names.js';
import type { ValidationObjection } from '../../workflows/migration/contract-steps.js';
import { readAccountAddon, type GlobalHubContext } from './global-hub.js';

/** Validates the source and target hubs as the global hub sees them, and returns every problem found. */
export async function checkHubs(context: GlobalHubContext): Promise<ValidationObjection[]> {
  const { from, to } = context.run;
  const [source, target] = await Promise.all(
    [from, to].map((name) => context.kube.get<ManagedCluster>({ ...HUB_KINDS.cluster, name })),
  );
  const messages = [...findHubProblems(from, source), ...findHubProblems(to, target)];
  if (target !== undefined) {
    if (hubServerUrl(target) === undefined)
      messages.push(
        `hub ${to} has no URL in spec.managedClusterClientConfigs, so klusterlets cannot reach it`,
      );
    if ((await readAccountAddon(context)) === undefined)
      messages.push(`hub ${to} does not have the managed-serviceaccount add-on; enable it`);
    const [sourceTransport, targetTransport] = [readHubLink(source).transport, readHubLink(target).transport];
    if (source !== undefined && sourceTransport !== targetTransport)
      messages.push(
        `hub ${from} uses transport ${sourceTransport} but hub ${to} uses ${targetTransport}; both must use the same transport`,
      );
  }
  return messages.map((message) => ({ reason: 'HubClusterInvalid', message }));
}

function* findHubProblems(name: string, hub: ManagedCluster | undefined): Generator<string, void, void> {
  if (hub === undefined) return yield `the global hub has no ManagedCluster ${name}`;
  if (!isHub(hub)) return yield `${name} is not a hub: it lacks annotation ${HUB_ANNOTATIONS.isHub}=true`;
  if (!isClusterAvailable(hub)) yield `hub ${name} is not Available`;
  const link = readHubLink(hub);
  for (const [field, allowed] of [
    ['transport', TRANSPORTS],
    ['protocol', PROTOCOL_NAMES],
  ] as const)
    if (!allowed.some((value) => value === link[field]))
      yield `annotation ${HUB_ANNOTATIONS[field]} of hub ${name} is "${link[field]}"; allowed: ${allowed.join(', ')}`;
  if (link.transport === 'native' && !isHubKey(link.key))
    yield `hub ${name} has no trusted key; run "drover migration agents trust ${name}"`;
}

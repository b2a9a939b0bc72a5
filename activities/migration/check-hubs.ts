import { hubServerUrl } from '../../api/migration/bootstrap-kubeconfig.js';
import { isHubKey } from '../../api/migration/hub-key.js';
import { HUB_KINDS, isClusterAvailable, isHub, type ManagedCluster } from '../../api/migration/hub-kinds.js';
import { findEventProtocol, readHubLink, PROTOCOL_ADVICE, TRANSPORTS } from '../../api/migration/hub-link.js';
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
    if (source !== undefined) messages.push(...findLinkMismatches(source, target));
  }
  return messages.map((message) => ({ reason: 'HubClusterInvalid', message }));
}

function* findLinkMismatches(source: ManagedCluster, target: ManagedCluster): Generator<string, void, void> {
  const [from, to] = [readHubLink(source), readHubLink(target)];
  const compare = (field: 'transport' | 'protocol'): string =>
    `hub ${source.metadata.name} uses ${field} ${from[field]} but hub ${target.metadata.name} uses ${to[field]}`;
  const legacy = [from, to].filter(({ protocol }) => findEventProtocol(protocol) === 'v1.7');
  if (from.transport !== to.transport) yield `${compare('transport')}; both must use the same transport`;
  // The source sends its bundles straight to the target, and neither generation of agents reads the other's.
  else if (from.transport !== 'native' && legacy.length === 1)
    yield `${compare('protocol')}; agents of Global Hub 1.7 and 1.8 cannot exchange clusters, so upgrade the older one, or set v1.7 on both hubs if one runs Drover's agent`;
}

function* findHubProblems(name: string, hub: ManagedCluster | undefined): Generator<string, void, void> {
  if (hub === undefined) return yield `the global hub has no ManagedCluster ${name}`;
  if (!isHub(hub)) return yield `${name} is not a hub: it lacks annotation ${HUB_ANNOTATIONS.isHub}=true`;
  if (!isClusterAvailable(hub)) yield `hub ${name} is not Available`;
  const link = readHubLink(hub);
  const describe = (field: 'transport' | 'protocol'): string =>
    `annotation ${HUB_ANNOTATIONS[field]} of hub ${name} is "${link[field]}"`;
  if (!TRANSPORTS.some((value) => value === link.transport))
    yield `${describe('transport')}; allowed: ${TRANSPORTS.join(', ')}`;
  if (findEventProtocol(link.protocol) === undefined)
    yield `${describe('protocol')}, which is not supported; ${PROTOCOL_ADVICE}`;
  if (link.transport === 'native' && !isHubKey(link.key))
    yield `hub ${name} has no trusted key; run "drover migration agents trust ${name}"`;
}

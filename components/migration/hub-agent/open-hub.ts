import { randomBytes } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { Logger } from 'pino';
import { SEED_BYTES } from '../../../api/core/signature.js';
import { deriveHubIdentity, encryptForHub, type HubIdentity } from '../../../api/migration/hub-key.js';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { MigrationRejectedError } from '../../../api/migration/signed-token.js';
import type { KubeClient } from '../../../kube/client.js';
import { ownNamespace } from '../../../kube/own-namespace.js';
import { createStepErrorClassifier } from '../../../activities/migration/shared/step-errors.js';
import { readPublicKeys } from '../shared/options.js';
import { watchHubChanges } from './changes.js';
import type { HubAgentConfig } from './config.js';
import type { AgentHub } from './hub.js';

/** The agent's Secret. `seed` is the private key, and `public` is the key that an administrator trusts. */
const KEY_SECRET = 'drover-hub-agent';

/** Builds the step dependencies for a real hub. Rejects if the hub is unreachable. */
export async function openAgentHub(
  config: HubAgentConfig,
  { kube, log }: { kube: KubeClient; log: Logger },
): Promise<AgentHub> {
  const namespace = await ownNamespace(config.namespace);
  return {
    name: config.hub ?? '',
    namespace,
    kube,
    identity: await loadIdentity(kube, namespace),
    encrypt: encryptForHub,
    tokenKeys: () => readPublicKeys(config['voucher-keys']),
    classifyError: createStepErrorClassifier({
      now: Date.now,
      isFinal: (error) => error instanceof MigrationRejectedError,
    }),
    clock: {
      now: () => performance.now(),
      after(ms, then) {
        const timer = setTimeout(then, ms);
        return () => clearTimeout(timer);
      },
    },
    onChange: watchHubChanges(kube, (error) => log.warn({ err: error }, 'watch failed; retrying')),
    observations: new LRUCache<string, string>({ max: 20_000 }),
  };
}

/** If several replicas start together, one creates the key. The others fail here and read it on their next attempt. */
async function loadIdentity(kube: KubeClient, namespace: string): Promise<HubIdentity> {
  const metadata = { namespace, name: KEY_SECRET };
  const secret = await kube.get<{ data?: { seed?: string } }>({ ...HUB_KINDS.secret, ...metadata });
  const seed =
    secret === undefined ? randomBytes(SEED_BYTES) : Buffer.from(secret.data?.seed ?? '', 'base64');
  if (seed.length !== SEED_BYTES)
    throw new Error(
      `Secret ${namespace}/${KEY_SECRET} has no ${SEED_BYTES}-byte "seed" entry; delete the Secret to generate a new key`,
    );
  const identity = await deriveHubIdentity(seed);
  if (secret === undefined)
    await kube.create({
      ...HUB_KINDS.secret,
      metadata,
      data: { seed: seed.toString('base64') },
      stringData: { public: identity.publicKey },
    });
  return identity;
}

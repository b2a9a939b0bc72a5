import type { Server } from 'node:http';
import type { DataConverter } from '@temporalio/common';
import { GROUP } from '../api/core/group.js';
import { reviewCaller } from '../kube/caller.js';
import type { KubeClient } from '../kube/client.js';
import { createCodecEndpoint } from '../runtime/encryption/codec-endpoint.js';
import type { AuthorizeCodecRequest } from '../runtime/encryption/codec-endpoint.js';
import { isEncrypted } from '../runtime/encryption/data-converter.js';
import { listen } from '../runtime/http-server.js';
import type { BridgeConfig } from './config.js';
import type { Log } from './core/log.js';

/** The RBAC verb, on executions in all namespaces, that a user needs to decode encrypted payloads. */
const VERB = 'decode';

/**
 * Serves the codec endpoint if a port is configured. Callers authenticate with a Kubernetes token (TokenReview). They
 * need the verb `decode` on `drplanexecutions` in all namespaces (SubjectAccessReview), because a Temporal payload does
 * not identify its owner.
 *
 * @throws Error if a port is configured without encryption keys
 */
export async function serveCodec(options: {
  config: Pick<BridgeConfig, 'codec-port' | 'codec-host' | 'codec-origins'>;
  dataConverter: DataConverter;
  kube: KubeClient;
  log: Log;
}): Promise<Server | undefined> {
  const { config, dataConverter, kube, log } = options;
  const port = config['codec-port'];
  if (port === undefined) return undefined;
  const [codec] = dataConverter.payloadCodecs ?? [];
  if (codec === undefined || !isEncrypted(dataConverter))
    throw new Error('--codec-port needs --encryption-keys: there is nothing to decode');
  const server = createCodecEndpoint({
    codec,
    authorize: createCodecAuthorizer(kube),
    origins: config['codec-origins'],
    loopbackOnly: false,
  });
  await listen(server, { host: config['codec-host'], port, setting: '--codec-port' });
  log.info({ port, origins: config['codec-origins'] }, 'serving the codec endpoint');
  return server;
}

/** Authenticates the token with the API server and checks that its user may decode payloads. */
export function createCodecAuthorizer(kube: Pick<KubeClient, 'create'>): AuthorizeCodecRequest {
  return async ({ token }) => {
    const review = await reviewCaller(kube, token, {
      access: { resourceAttributes: { group: GROUP, resource: 'drplanexecutions', verb: VERB } },
      action: `${VERB} drplanexecutions.${GROUP} in all namespaces`,
    });
    return review.kind === 'allowed' ? undefined : review;
  };
}

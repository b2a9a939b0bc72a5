/** The HTTP client for one operation on `drover-server`. */
import { DIGEST_HEADER, OPERATIONS_PATH } from '../../../api/terraform/operation/operation.js';
import type {
  BeginAnswer,
  BeginRequest,
  FinalStateRequest,
  RecordAnswer,
  RevokeRequest,
  StateAnswer,
  StoredAnswer,
  SyncAnswer,
  SyncRequest,
} from '../../../api/terraform/operation/operation.js';
import type { OperationResult } from '../../../api/terraform/operation/result.js';
import type { ArtifactName, Digest } from '../../../api/terraform/operation/terms.js';
import type { RunnerOrder } from '../../../api/terraform/operation/runner-order.js';
import { openServerRequests } from '../../../runtime/terraform/server-requests.js';

/** Each request throws `ServerRefused` or `ServerUnavailable` on failure. */
export interface ServerClient {
  begin(body: BeginRequest): Promise<BeginAnswer>;
  sync(body: SyncRequest): Promise<SyncAnswer>;
  result(body: OperationResult): Promise<RecordAnswer>;
  revoke(body: RevokeRequest): Promise<RecordAnswer>;
  /** Downloads the latest final state to a file. @returns its digest, or undefined if there is no state */
  fetchState(path: string): Promise<Digest | undefined>;
  storeState(path: string, digest: Digest): Promise<StateAnswer>;
  finishState(body: FinalStateRequest): Promise<StateAnswer>;
  /** Downloads an artifact to a file. @returns the digest of the written bytes */
  fetchArtefact(name: ArtifactName, path: string): Promise<Digest | undefined>;
  storeArtefact(name: ArtifactName, path: string, digest: Digest): Promise<StoredAnswer>;
  /** Computes the digest of a stored artifact from its bytes. */
  artefactDigest(name: ArtifactName): Promise<Digest>;
  close(): void;
}

/**
 * Creates a client for the operation of an order.
 *
 * @throws Error if the URL is invalid or would send the token unencrypted over the network
 */
export async function createServerClient(
  order: Pick<RunnerOrder, 'server' | 'token'> & { operation: { id: string } },
): Promise<ServerClient> {
  const { server, token, operation } = order;
  const path = `${OPERATIONS_PATH}/${operation.id}/`;
  const requests = await openServerRequests({ server, token, path, digestHeader: DIGEST_HEADER });
  return {
    begin: (body) => requests.json('POST', 'begin', body),
    sync: (body) => requests.json('POST', 'sync', body),
    result: (body) => requests.json('PUT', 'result', body),
    revoke: (body) => requests.json('POST', 'revoke', body),
    fetchState: (file) => requests.fetchFile('state', file),
    storeState: (file, digest) => requests.sendFile('state', file, digest),
    finishState: (body) => requests.json('POST', 'state', body),
    fetchArtefact: (name, file) => requests.fetchFile(`artefact/${name}`, file),
    storeArtefact: (name, file, digest) => requests.sendFile(`artefact/${name}`, file, digest),
    artefactDigest: (name) => requests.digestOf(`artefact/${name}`),
    close: () => requests.close(),
  };
}

/** Uses the token in the order, so a worker that acts for a runner needs no more permissions than the runner had. */
export async function withServerClient(
  order: RunnerOrder,
  work: (client: ServerClient) => Promise<unknown>,
): Promise<void> {
  const client = await createServerClient(order);
  try {
    await work(client);
  } finally {
    client.close();
  }
}

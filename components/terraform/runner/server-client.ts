/** Speaks to `drover-server` about one operation. */
import { DIGEST_HEADER, OPERATIONS_PATH } from '../../../api/terraform/operation.js';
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
} from '../../../api/terraform/operation.js';
import type { OperationResult } from '../../../api/terraform/operation-result.js';
import type { ArtefactName, Digest } from '../../../api/terraform/operation-terms.js';
import type { RunnerOrder } from '../../../api/terraform/runner-order.js';
import { openServerRequests } from '../shared/server-requests.js';

/** Requests of one operation. Each throws `ServerRefused` or `ServerUnavailable`. */
export interface ServerClient {
  begin(body: BeginRequest): Promise<BeginAnswer>;
  sync(body: SyncRequest): Promise<SyncAnswer>;
  result(body: OperationResult): Promise<RecordAnswer>;
  revoke(body: RevokeRequest): Promise<RecordAnswer>;
  /** Writes the newest final state into a file. @returns undefined where there is none */
  fetchState(path: string): Promise<Digest | undefined>;
  storeState(path: string, digest: Digest): Promise<StateAnswer>;
  finishState(body: FinalStateRequest): Promise<StateAnswer>;
  /** Writes an artefact into a file. @returns the digest of what was written */
  fetchArtefact(name: ArtefactName, path: string): Promise<Digest | undefined>;
  storeArtefact(name: ArtefactName, path: string, digest: Digest): Promise<StoredAnswer>;
  /** The digest of a stored artefact, worked out from its bytes. */
  artefactDigest(name: ArtefactName): Promise<Digest>;
  close(): void;
}

/**
 * A client for an order's operation.
 *
 * @throws Error where the address is of no use, or would show the token to the network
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

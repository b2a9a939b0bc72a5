/** The client that activities use for the run and operation endpoints of `drover-server`. */
import { DIGEST_HEADER, OPERATIONS_PATH } from '../../api/terraform/operation/operation.js';
import type {
  OperationQuery,
  OperationView,
  PrepareRequest,
  PreparedOperation,
  RecordAnswer,
  StoredAnswer,
} from '../../api/terraform/operation/operation.js';
import { MAX_OUTPUTS_BYTES, MAX_VARIABLES_BYTES } from '../../api/terraform/bounds.js';
import type { Variable } from '../../api/terraform/operation/terms.js';
import {
  RUNS_PATH,
  type RunPin,
  type RunSnapshot,
  type SlotView,
  type SnapshotRequest,
  type StoredPlan,
} from '../../api/terraform/run-pin.js';
import { fileDigest } from '../../runtime/terraform/engines.js';
import {
  ServerRefused,
  openServerRequests,
  type ServerAddress,
  type ServerRequests,
  type ServerToken,
} from '../../runtime/terraform/server-requests.js';
import type { EarlierRuns } from '../../api/terraform/source/notes.js';

/** Every method may throw `ServerRefused` or `ServerUnavailable`. */
export interface IacServer {
  /** The address to pass on to runners. */
  readonly address: ServerAddress;
  /** Access to other endpoints. Paths are relative to the server root. */
  readonly requests: Pick<ServerRequests, 'json' | 'bytes'>;
  pin(run: string): Promise<RunPin>;
  slot(run: string): Promise<SlotView>;
  /** @param turn the turn from the previous read of the slot */
  grant(run: string, turn: number): Promise<SlotView>;
  release(run: string, turn: number): Promise<SlotView>;
  snapshot(run: string): Promise<RunSnapshot | undefined>;
  earlierRuns(run: string): Promise<EarlierRuns>;
  /**
   * Stores the fetched archive. The first write wins.
   *
   * @returns the digest of the stored archive
   */
  storeArchive(run: string, file: string): Promise<{ digest: string; isOurs: boolean }>;
  /** Writes the archive of a run to a file. */
  fetchArchive(run: string, file: string): Promise<unknown>;
  storeVariables(run: string, bytes: Buffer): Promise<string>;
  makeSnapshot(run: string, snapshot: SnapshotRequest): Promise<RunSnapshot>;
  plan(run: string): Promise<StoredPlan | undefined>;
  /** Returns another workspace's outputs as JSON, or undefined if that workspace has no state. */
  remoteOutputs(run: string, dataName: string): Promise<Buffer | undefined>;
  /** Returns the secrets that those outputs may contain. */
  remoteSecrets(run: string, dataName: string): Promise<{ secrets: string[] }>;
  prepare(operation: string, request: PrepareRequest): Promise<PreparedOperation>;
  /** Long-polls for a revision newer than `query.after`, for up to `query.wait` seconds. */
  operation(id: string, query?: Required<OperationQuery>): Promise<OperationView>;
  revoke(id: string, reason: string): Promise<RecordAnswer>;
  /** Marks the operation as lost, because its pods show that the runner is dead. */
  markLost(id: string, proof: { job: string; cause: string }): Promise<RecordAnswer>;
  /**
   * Writes the latest final state to a file.
   *
   * @returns whether such a state exists
   */
  fetchState(id: string, file: string): Promise<boolean>;
  /** Returns the variables, including their values. */
  variables(id: string): Promise<Variable[]>;
  close(): void;
}

/** Must be longer than the longest long poll. */
const IDLE_MS = 75_000;

/**
 * Creates a client for the server.
 *
 * @throws Error if the address is invalid or its certificates cannot be read
 */
export async function openIacServer(address: ServerAddress, token: ServerToken): Promise<IacServer> {
  const requests = await openServerRequests({
    server: address,
    token,
    path: '/',
    digestHeader: DIGEST_HEADER,
    idleMs: IDLE_MS,
  });
  const runPath = (run: string, path: string): string => `${RUNS_PATH}/${encodeURIComponent(run)}/${path}`;
  const operationPath = (id: string, path = ''): string =>
    `${OPERATIONS_PATH}/${encodeURIComponent(id)}${path}`;
  async function storedDigest(stored: Promise<StoredAnswer>, path: string): Promise<string> {
    try {
      return (await stored).digest;
    } catch (error) {
      if (!(error instanceof ServerRefused) || error.reason !== 'OtherDigest') throw error;
      return requests.digestOf(path);
    }
  }
  return {
    address,
    requests,
    pin: (run) => requests.json('GET', runPath(run, 'pin')),
    slot: (run) => requests.json('GET', runPath(run, 'slot')),
    grant: (run, turn) => requests.json('POST', runPath(run, 'slot'), { turn }),
    release: (run, turn) => requests.json('POST', runPath(run, 'release'), { turn }),
    snapshot: (run) => undefinedIfNotStored(requests.json<RunSnapshot>('GET', runPath(run, 'snapshot'))),
    earlierRuns: (run) => requests.json('GET', runPath(run, 'earlier')),
    async storeArchive(run, file) {
      const path = runPath(run, 'artefact/archive');
      const own = await fileDigest(file);
      const digest = await storedDigest(requests.sendFile(path, file, own), path);
      return { digest, isOurs: digest === own };
    },
    fetchArchive: (run, file) => requests.fetchFile(runPath(run, 'artefact/archive'), file),
    storeVariables(run, bytes) {
      const path = runPath(run, 'artefact/variables');
      return storedDigest(requests.sendBytes(path, bytes), path);
    },
    makeSnapshot: (run, snapshot) => requests.json('POST', runPath(run, 'snapshot'), snapshot),
    plan: (run) => undefinedIfNotStored(requests.json<StoredPlan>('GET', runPath(run, 'plan'))),
    remoteOutputs: (run, dataName) =>
      undefinedIfNotStored(
        requests.bytes(runPath(run, `remote/${encodeURIComponent(dataName)}`), MAX_OUTPUTS_BYTES),
      ),
    remoteSecrets: (run, dataName) =>
      requests.json('GET', runPath(run, `remote-secrets/${encodeURIComponent(dataName)}`)),
    prepare: (id, request) => requests.json('POST', operationPath(id, '/prepare'), request),
    operation: (id, { after, wait } = { after: -1, wait: 0 }) =>
      requests.json('GET', operationPath(id, `?after=${after}&wait=${wait}`)),
    revoke: (id, reason) => requests.json('POST', operationPath(id, '/revoke'), { kind: 'revoke', reason }),
    markLost: (id, proof) =>
      requests.json('POST', operationPath(id, '/revoke'), {
        kind: 'lost',
        proof: { kind: 'podsEnded', ...proof },
      }),
    fetchState: async (id, file) =>
      (await requests.fetchFile(operationPath(id, '/state'), file)) !== undefined,
    variables: async (id) => {
      const bytes = await requests.bytes(operationPath(id, '/artefact/variables'), MAX_VARIABLES_BYTES);
      return JSON.parse(bytes.toString('utf8')) as Variable[];
    },
    close: () => requests.close(),
  };
}

async function undefinedIfNotStored<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ServerRefused && error.reason === 'NotStored') return undefined;
    throw error;
  }
}

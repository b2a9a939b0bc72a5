/** What activities ask of `drover-server`, about runs and operations. */
import { DIGEST_HEADER, OPERATIONS_PATH } from '../../api/terraform/operation.js';
import type {
  OperationQuery,
  OperationView,
  PrepareRequest,
  PreparedOperation,
  RecordAnswer,
  StoredAnswer,
} from '../../api/terraform/operation.js';
import { MAX_OUTPUTS_BYTES, MAX_VARIABLES_BYTES } from '../../api/terraform/bounds.js';
import type { Variable } from '../../api/terraform/operation-terms.js';
import {
  RUNS_PATH,
  type RunPin,
  type RunSnapshot,
  type SlotView,
  type SnapshotRequest,
  type StoredPlan,
} from '../../api/terraform/run-pin.js';
import { fileDigest } from '../../components/terraform/shared/engines.js';
import {
  ServerRefused,
  openServerRequests,
  type ServerAddress,
  type ServerRequests,
  type ServerToken,
} from '../../components/terraform/shared/server-requests.js';

/** The server, for activities. Each method throws `ServerRefused` or `ServerUnavailable`. */
export interface IacServer {
  /** For those that are told where it is. */
  readonly address: ServerAddress;
  /** For what else is asked, with paths from its root. */
  readonly requests: Pick<ServerRequests, 'json'>;
  pin(run: string): Promise<RunPin>;
  slot(run: string): Promise<SlotView>;
  /** @param turn as it was read before */
  grant(run: string, turn: number): Promise<SlotView>;
  release(run: string, turn: number): Promise<SlotView>;
  snapshot(run: string): Promise<RunSnapshot | undefined>;
  /** Stores what was fetched: the first counts. @returns the digest that is stored */
  storeArchive(run: string, file: string): Promise<{ digest: string; isOurs: boolean }>;
  storeVariables(run: string, bytes: Buffer): Promise<string>;
  makeSnapshot(run: string, snapshot: SnapshotRequest): Promise<RunSnapshot>;
  plan(run: string): Promise<StoredPlan | undefined>;
  /** JSON of the outputs of another workspace; undefined where that has no state. */
  remoteOutputs(run: string, dataName: string): Promise<Buffer | undefined>;
  prepare(operation: string, request: PrepareRequest): Promise<PreparedOperation>;
  /** Waits for a revision after the one that is known, in seconds. */
  operation(id: string, query?: Required<OperationQuery>): Promise<OperationView>;
  revoke(id: string, reason: string): Promise<RecordAnswer>;
  /** Its runner is dead, as its pods show. */
  lose(id: string, job: string): Promise<RecordAnswer>;
  /** Writes the newest final state into a file. @returns whether there is one */
  fetchState(id: string, file: string): Promise<boolean>;
  /** With their values. */
  variables(id: string): Promise<Variable[]>;
  close(): void;
}

/** An answer may take as long as it is waited for. */
const IDLE_MS = 75_000;

/**
 * Opens the server.
 *
 * @throws Error where the address is of no use, or its certificates cannot be read
 */
export async function openIacServer(address: ServerAddress, token: ServerToken): Promise<IacServer> {
  const requests = await openServerRequests({
    server: address,
    token,
    path: '/',
    digestHeader: DIGEST_HEADER,
    idleMs: IDLE_MS,
  });
  const ofRun = (run: string, path: string): string => `${RUNS_PATH}/${encodeURIComponent(run)}/${path}`;
  const ofOperation = (id: string, path = ''): string =>
    `${OPERATIONS_PATH}/${encodeURIComponent(id)}${path}`;
  async function orStored(stored: Promise<StoredAnswer>, path: string): Promise<string> {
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
    pin: (run) => requests.json('GET', ofRun(run, 'pin')),
    slot: (run) => requests.json('GET', ofRun(run, 'slot')),
    grant: (run, turn) => requests.json('POST', ofRun(run, 'slot'), { turn }),
    release: (run, turn) => requests.json('POST', ofRun(run, 'release'), { turn }),
    snapshot: (run) => orNone(requests.json<RunSnapshot>('GET', ofRun(run, 'snapshot'))),
    async storeArchive(run, file) {
      const path = ofRun(run, 'artefact/archive');
      const own = await fileDigest(file);
      const digest = await orStored(requests.sendFile(path, file, own), path);
      return { digest, isOurs: digest === own };
    },
    storeVariables(run, bytes) {
      const path = ofRun(run, 'artefact/variables');
      return orStored(requests.sendBytes(path, bytes), path);
    },
    makeSnapshot: (run, snapshot) => requests.json('POST', ofRun(run, 'snapshot'), snapshot),
    plan: (run) => orNone(requests.json<StoredPlan>('GET', ofRun(run, 'plan'))),
    remoteOutputs: (run, dataName) =>
      orNone(requests.bytes(ofRun(run, `remote/${encodeURIComponent(dataName)}`), MAX_OUTPUTS_BYTES)),
    prepare: (id, request) => requests.json('POST', ofOperation(id, '/prepare'), request),
    operation: (id, { after, wait } = { after: -1, wait: 0 }) =>
      requests.json('GET', ofOperation(id, `?after=${after}&wait=${wait}`)),
    revoke: (id, reason) => requests.json('POST', ofOperation(id, '/revoke'), { kind: 'revoke', reason }),
    lose: (id, job) =>
      requests.json('POST', ofOperation(id, '/revoke'), { kind: 'lost', proof: { kind: 'podsEnded', job } }),
    fetchState: async (id, file) => (await requests.fetchFile(ofOperation(id, '/state'), file)) !== undefined,
    variables: async (id) => {
      const bytes = await requests.bytes(ofOperation(id, '/artefact/variables'), MAX_VARIABLES_BYTES);
      return JSON.parse(bytes.toString('utf8')) as Variable[];
    },
    close: () => requests.close(),
  };
}

/** What is not stored is no fault. */
async function orNone<T>(asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof ServerRefused && error.reason === 'NotStored') return undefined;
    throw error;
  }
}

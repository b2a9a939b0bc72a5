/** The bridge's client for `drover-server`. */
import { inventoryOutboxPath } from '../../api/terraform/state/inventory.js';
import type { InventoryOutbox, InventorySettings } from '../../api/terraform/state/inventory.js';
import { OPERATIONS_PATH, DIGEST_HEADER } from '../../api/terraform/operation/operation.js';
import type {
  ControlRequest,
  OperationRecord,
  OperationView,
  RevokeRequest,
} from '../../api/terraform/operation/operation.js';
import { operationId } from '../../api/terraform/operation/terms.js';
import { RUNS_PATH, STATES_PATH } from '../../api/terraform/run-pin.js';
import type {
  RunPermit,
  RunPin,
  RunSnapshot,
  SlotView,
  StoredPlan,
  WorkspaceFacts,
} from '../../api/terraform/run-pin.js';
import { TASKS_PATH } from '../../api/terraform/run-task.js';
import type { TaskFacts, TaskOverride, TaskStageName } from '../../api/terraform/run-task.js';
import { openServerRequests, ServerRefused } from '../../runtime/terraform/server-requests.js';
import type { ServerRequests } from '../../runtime/terraform/server-requests.js';
import type { BridgeConfig } from '../config.js';
import type { KeptVariable, KeptVariables, Recovery } from '../../api/terraform/kept-variables.js';

/**
 * Every method throws `ServerUnavailable` if the server does not respond, and `ServerRefused` if it rejects the
 * request.
 */
export interface IacServer {
  /** Pins a run. @returns the effective pin; the first one wins */
  pin(pin: RunPin): Promise<RunPin>;
  /** Returns undefined if the run is not pinned. */
  pinOf(run: string): Promise<RunPin | undefined>;
  /** Returns undefined if the run has no plan. */
  planOf(run: string): Promise<StoredPlan | undefined>;
  /** Returns undefined if the run has not fetched its inputs. */
  snapshotOf(run: string): Promise<RunSnapshot | undefined>;
  /** Stores what the notifications of a queued run need. */
  announce(notice: RunPin): Promise<void>;
  /** Permits a plan. @returns the effective permit; the first one wins */
  permit(run: string, permit: RunPermit): Promise<RunPermit>;
  /** Returns undefined if the run has no permit. */
  permitOf(run: string): Promise<RunPermit | undefined>;
  /** Marks the run as finished. Does nothing for a run that was never pinned. */
  finish(run: string): Promise<void>;
  /** Reports a workspace's namespace, name and lock setting. */
  describe(workspace: string, facts: WorkspaceFacts): Promise<SlotView>;
  slot(workspace: string): Promise<SlotView>;
  /** Releases the slot from its holder in the given turn. */
  free(workspace: string, turn: number): Promise<SlotView>;
  /** Declines the state of a former workspace with the same name. */
  startEmpty(workspace: string): Promise<SlotView>;
  keptVariables(workspace: string): Promise<KeptVariables>;
  /** Records the variables of an apply that an earlier release ran. */
  recordKeptVariables(workspace: string, run: string, recovery: Recovery | undefined): Promise<KeptVariables>;
  /** @param entries from `keptEntryIdOf` */
  endKeptVariables(workspace: string, entries: string[], add?: KeptVariable[]): Promise<KeptVariables>;
  /** Returns the addresses that the latest state contains, or all of them if the server cannot tell. */
  findInState(workspace: string, addresses: string[]): Promise<string[]>;
  /** Reports a workspace's inventory settings. @returns the progress of its deliveries */
  configureInventory(workspace: string, settings: InventorySettings): Promise<InventoryOutbox>;
  /** Returns the record of a run's apply, or undefined if there is none. */
  applyOf(run: string): Promise<OperationRecord | undefined>;
  /** Returns undefined if the server does not know the operation. */
  control(operation: string, order: ControlRequest): Promise<'ordered' | undefined>;
  /** Records that a user has overridden the result of a task. */
  override(run: string, stage: TaskStageName, task: string, override: TaskOverride): Promise<void>;
  /** Returns the server's own settings for run tasks. */
  facts(): Promise<TaskFacts>;
  /** Returns undefined if the server does not know the operation. */
  revoke(operation: string, order: RevokeRequest): Promise<'recorded' | undefined>;
}

/** Rejection reasons that mean "not found". */
const NOT_FOUND_REASONS: ReadonlySet<string> = new Set(['NotStored', 'UnknownOperation']);

const ignoreNotFound = async <T>(work: Promise<T>): Promise<T | undefined> => {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ServerRefused && NOT_FOUND_REASONS.has(error.reason)) return undefined;
    throw error;
  }
};

/** Returns a client for the configured server, or undefined if none is configured. Connects on first use. */
export function createIacServer(config: BridgeConfig): IacServer | undefined {
  const { 'iac-server-url': url, 'iac-server-token': token, 'iac-server-ca': caFile } = config;
  if (url === undefined || token === undefined) return undefined;
  const open = (): Promise<ServerRequests> =>
    openServerRequests({
      server: { url, ...(caFile !== undefined && { caFile }) },
      token: { kind: 'file', path: token },
      path: '/',
      digestHeader: DIGEST_HEADER,
    });
  let opened: Promise<ServerRequests> | undefined;
  const send = async <T>(method: string, path: string, body?: unknown): Promise<T> => {
    opened ??= open();
    const requests = await opened.catch((error: unknown) => {
      // The CA file may appear later, so retry on the next call.
      opened = undefined;
      throw error;
    });
    return requests.json<T>(method, path, body);
  };
  return createIacServerClient(send);
}

/** @param send sends one JSON request */
export function createIacServerClient(
  send: <T>(method: string, path: string, body?: unknown) => Promise<T>,
): IacServer {
  const run = (uid: string, what: string): string => `${RUNS_PATH}/${uid}/${what}`;
  const state = (uid: string, what: string): string => `${STATES_PATH}/${uid}/${what}`;
  const operation = (id: string, what = ''): string =>
    `${OPERATIONS_PATH}/${id}${what === '' ? '' : `/${what}`}`;
  return {
    pin: (pin) => send('PUT', run(pin.run, 'pin'), pin),
    pinOf: (uid) => ignoreNotFound(send('GET', run(uid, 'pin'))),
    planOf: (uid) => ignoreNotFound(send('GET', run(uid, 'plan'))),
    snapshotOf: (uid) => ignoreNotFound(send('GET', run(uid, 'snapshot'))),
    announce: (notice) => send('PUT', run(notice.run, 'notice'), notice),
    permit: (uid, permit) => send('PUT', run(uid, 'permit'), permit),
    permitOf: (uid) => ignoreNotFound(send('GET', run(uid, 'permit'))),
    finish: async (uid) => {
      await ignoreNotFound(send('POST', run(uid, 'finish'), {}));
    },
    describe: (uid, facts) => send('PUT', state(uid, 'workspace'), facts),
    slot: (uid) => send('GET', state(uid, 'slot')),
    free: (uid, turn) => send('POST', state(uid, 'free'), { turn }),
    startEmpty: (uid) => send('POST', state(uid, 'start-empty'), {}),
    keptVariables: (uid) => send('GET', state(uid, 'kept')),
    recordKeptVariables: (uid, of, recovery) => send('POST', state(uid, `kept/record/${of}`), { recovery }),
    endKeptVariables: (uid, entries, add) => send('POST', state(uid, 'kept/end'), { entries, add }),
    findInState: async (uid, addresses) =>
      (await send<{ addresses: string[] }>('POST', state(uid, 'contains'), { addresses })).addresses,
    configureInventory: (uid, settings) => send('PUT', inventoryOutboxPath(uid), settings),
    applyOf: async (uid) => {
      const id = operationId(uid, { kind: 'apply' });
      return (await ignoreNotFound(send<OperationView>('GET', operation(id))))?.record;
    },
    control: (id, order) =>
      ignoreNotFound(send<object>('POST', operation(id, 'control'), order).then(() => 'ordered')),
    override: async (uid, stage, task, override) => {
      await send('POST', run(uid, `tasks/${stage}/${encodeURIComponent(task)}/override`), override);
    },
    facts: () => send('GET', TASKS_PATH),
    revoke: (id, order) =>
      ignoreNotFound(send<object>('POST', operation(id, 'revoke'), order).then(() => 'recorded')),
  };
}

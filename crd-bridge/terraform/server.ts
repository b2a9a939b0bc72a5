/** What the bridge asks of `drover-server`. */
import { OPERATIONS_PATH, DIGEST_HEADER } from '../../api/terraform/operation.js';
import type {
  ControlRequest,
  OperationRecord,
  OperationView,
  RevokeRequest,
} from '../../api/terraform/operation.js';
import { operationId } from '../../api/terraform/operation-terms.js';
import { RUNS_PATH, STATES_PATH } from '../../api/terraform/run-pin.js';
import type { RunPermit, RunPin, SlotView, StoredPlan, WorkspaceFacts } from '../../api/terraform/run-pin.js';
import { TASKS_PATH } from '../../api/terraform/run-task.js';
import type { TaskFacts, TaskOverride, TaskStageName } from '../../api/terraform/run-task.js';
import { openServerRequests, ServerRefused } from '../../components/terraform/shared/server-requests.js';
import type { ServerRequests } from '../../components/terraform/shared/server-requests.js';
import type { BridgeConfig } from '../config.js';

/** Each method throws `ServerUnavailable` while nobody answers, and `ServerRefused`. */
export interface IacServer {
  /** Pins a run. @returns the pin that counts: the first */
  pin(pin: RunPin): Promise<RunPin>;
  /** Undefined where the run is not pinned. */
  pinOf(run: string): Promise<RunPin | undefined>;
  /** Undefined where it has none. */
  planOf(run: string): Promise<StoredPlan | undefined>;
  /** Permits a plan. @returns the permit that counts: the first */
  permit(run: string, permit: RunPermit): Promise<RunPermit>;
  /** Undefined where it has none. */
  permitOf(run: string): Promise<RunPermit | undefined>;
  /** The run is over; what was never pinned is nothing to it. */
  finish(run: string): Promise<void>;
  /** Says where a workspace is, and whether it is locked. */
  describe(workspace: string, facts: WorkspaceFacts): Promise<SlotView>;
  slot(workspace: string): Promise<SlotView>;
  /** Frees the slot from whoever has it in this turn. */
  free(workspace: string, turn: number): Promise<SlotView>;
  /** The workspace does without the state of a former one of its name. */
  startEmpty(workspace: string): Promise<SlotView>;
  /** How the apply of a run stands; undefined where there is none. */
  applyOf(run: string): Promise<OperationRecord | undefined>;
  /** Undefined where the server knows no such operation. */
  control(operation: string, order: ControlRequest): Promise<'ordered' | undefined>;
  /** Somebody answers for the result of a task. */
  override(run: string, stage: TaskStageName, task: string, override: TaskOverride): Promise<void>;
  /** What the server says of itself. */
  facts(): Promise<TaskFacts>;
  /** Undefined where the server knows no such operation. */
  revoke(operation: string, order: RevokeRequest): Promise<'recorded' | undefined>;
}

/** Reasons of a refusal that say that there is nothing. */
const NOTHING: ReadonlySet<string> = new Set(['NotStored', 'UnknownOperation']);

const orNone = async <T>(work: Promise<T>): Promise<T | undefined> => {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ServerRefused && NOTHING.has(error.reason)) return undefined;
    throw error;
  }
};

/** The server that the settings name; undefined where they name none. Opened when it is first asked. */
export function iacServer(config: BridgeConfig): IacServer | undefined {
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
  const ask = async <T>(method: string, path: string, body?: unknown): Promise<T> => {
    opened ??= open();
    const requests = await opened.catch((error: unknown) => {
      // The file of certificates may come later.
      opened = undefined;
      throw error;
    });
    return requests.json<T>(method, path, body);
  };
  return serverOver(ask);
}

/** @param ask sends one request of JSON */
export function serverOver(ask: <T>(method: string, path: string, body?: unknown) => Promise<T>): IacServer {
  const run = (uid: string, what: string): string => `${RUNS_PATH}/${uid}/${what}`;
  const state = (uid: string, what: string): string => `${STATES_PATH}/${uid}/${what}`;
  const operation = (id: string, what = ''): string =>
    `${OPERATIONS_PATH}/${id}${what === '' ? '' : `/${what}`}`;
  return {
    pin: (pin) => ask('PUT', run(pin.run, 'pin'), pin),
    pinOf: (uid) => orNone(ask('GET', run(uid, 'pin'))),
    planOf: (uid) => orNone(ask('GET', run(uid, 'plan'))),
    permit: (uid, permit) => ask('PUT', run(uid, 'permit'), permit),
    permitOf: (uid) => orNone(ask('GET', run(uid, 'permit'))),
    finish: async (uid) => {
      await orNone(ask('POST', run(uid, 'finish'), {}));
    },
    describe: (uid, facts) => ask('PUT', state(uid, 'workspace'), facts),
    slot: (uid) => ask('GET', state(uid, 'slot')),
    free: (uid, turn) => ask('POST', state(uid, 'free'), { turn }),
    startEmpty: (uid) => ask('POST', state(uid, 'start-empty'), {}),
    applyOf: async (uid) => {
      const id = operationId(uid, { kind: 'apply' });
      return (await orNone(ask<OperationView>('GET', operation(id))))?.record;
    },
    control: (id, order) =>
      orNone(ask<object>('POST', operation(id, 'control'), order).then(() => 'ordered')),
    override: async (uid, stage, task, override) => {
      await ask('POST', run(uid, `tasks/${stage}/${encodeURIComponent(task)}/override`), override);
    },
    facts: () => ask('GET', TASKS_PATH),
    revoke: (id, order) => orNone(ask<object>('POST', operation(id, 'revoke'), order).then(() => 'recorded')),
  };
}

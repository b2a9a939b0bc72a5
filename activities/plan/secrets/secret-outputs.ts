/** Stores secret outputs, and what later steps read of a response, outside status and Temporal (S11.11, S8.4). */
import { errorMessage } from '../../../api/core/errors.js';
import { findStageOutput, outlineSnapshot } from '../../../api/plan/snapshot/passed-sources.js';
import type { ActionAddress, PassedParameter } from '../../../api/plan/snapshot/run.js';
import { workflowSpecOf } from '../../../api/plan/snapshot/references.js';
import type { Action } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { isRetryable } from '../../../kube/error.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import { undoneUid } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import type { SnapshotStore } from '../attempt/snapshots.js';
import type { StepRecordKey, StepRecords } from '../objects/step-records.js';
import { nameStepRecord } from '../objects/step-records.js';

export interface SecretOutputs {
  values: Record<string, string>;
  /** The `allowed-hosts` of each Secret with which they were obtained. */
  allowedHosts: string[];
  /** The origin that sent the responses, and so knows them. */
  issuer?: string | undefined;
  /** By ID, oldest first. A reference keeps its meaning when the action runs again. */
  responses?: Record<string, ResponseParts>;
}

export type ResponseOrigin = Pick<SecretOutputs, 'allowedHosts' | 'issuer'>;

/** By path under `outputs.<action>`. */
type ResponseParts = Record<string, unknown>;

/** An action of the task's workflow, or with `from` one of an earlier stage. */
export interface ResponseSource {
  action: string;
  from?: PassedParameter['from'];
}

interface Saver {
  signal: AbortSignal;
  reportProgress: (message: string) => void;
}

/** The secret outputs that one task writes and reads. */
export interface SecretOutputStore {
  /** Returns the name of their Secret. It outlasts an outage, because the effect cannot be repeated to get them again. */
  save(outputs: SecretOutputs, attempt: Saver): Promise<{ name: string } | { why: string }>;
  saveResponse(
    parts: ResponseParts,
    origin: ResponseOrigin,
    attempt: Saver,
  ): Promise<{ name: string; id: string } | { why: string }>;
  /**
   * Returns undefined if the source hides nothing, so that text which only looks like a reference stays text.
   *
   * @throws KubeError
   */
  loadResponse(
    source: ResponseSource,
    id: string,
    signal: AbortSignal,
  ): Promise<{ parts: ResponseParts; origin: ResponseOrigin } | { why: string } | undefined>;
  /** @throws KubeError */
  load(action: string, signal: AbortSignal): Promise<SecretOutputs | { why: string; isAbsent?: true }>;
  /** The values that the actions of the task's workflow have stored so far. */
  listValues(signal: AbortSignal): Promise<string[]>;
}

const WRITE_MS = 10_000;
const RETRY_MS = 500;
/** So many responses of the largest size fit into a Secret. */
const MAX_RESPONSES = 12;

export function createSecretOutputStore(
  { run, at }: ActionTask,
  records: StepRecords,
  snapshots: SnapshotStore,
): SecretOutputStore {
  // A run, its continuations and its reverts share them, so that a rollback hook can renew a token.
  const uid = undoneUid(run);
  const keyAt = (source: ActionAddress): StepRecordKey => ({
    run,
    at,
    name: nameStepRecord('outputs', uid, positionOf(source)),
  });
  const recordKey = (action: number): StepRecordKey =>
    keyAt({ stage: at.stage, workflow: at.workflow, action });
  async function listActions(): Promise<readonly Action[]> {
    const snapshot = await snapshots.read(run.snapshot);
    const reference = snapshot.plan.spec.stages[at.stage]?.workflows[at.workflow];
    return (reference && workflowSpecOf(snapshot, reference))?.actions ?? [];
  }
  async function findSource({
    action,
    from,
  }: ResponseSource): Promise<{ key: StepRecordKey; action: Action | undefined } | undefined> {
    if (from === undefined) {
      const actions = await listActions();
      const index = actions.findIndex(({ name }) => name === action);
      return { key: recordKey(index), action: actions[index] };
    }
    const found = findStageOutput(outlineSnapshot(await snapshots.read(run.snapshot)), from);
    return found.kind === 'found' ? { key: keyAt(found.at), action: found.action } : undefined;
  }
  const save: SecretOutputStore['save'] = async (outputs, attempt) => {
    const key = recordKey(at.action);
    for (;;) {
      const failure = await tryWrite(records, key, outputs);
      if (failure === undefined) return { name: key.name };
      if (!failure.mayPass || attempt.signal.aborted) return failure;
      attempt.reportProgress(`waiting to store its secret outputs: ${failure.why}`);
      await sleepUnlessAborted(RETRY_MS, attempt.signal);
    }
  };
  return {
    async listValues(signal) {
      const keys = (await listActions()).flatMap(({ secretOutputs }, index) =>
        secretOutputs === undefined ? [] : recordKey(index),
      );
      const stored = await Promise.all(keys.map((key) => records.read<SecretOutputs>(key, signal)));
      return stored.flatMap((found) => (found.kind === 'sealed' ? Object.values(found.value.values) : []));
    },
    save,
    async saveResponse(parts, origin, attempt) {
      // The digest is keyed, so a viewer cannot test a guess. Retries that get the same response share one entry.
      const [digits] = records.digits({ name: recordKey(at.action).name, parts });
      const id = `r${digits.slice(0, 12)}`;
      const saved = await save({ values: {}, ...origin, responses: { [id]: parts } }, attempt);
      return 'name' in saved ? { ...saved, id } : saved;
    },
    async loadResponse(source, id, signal) {
      const { key, action } = (await findSource(source)) ?? {};
      if (key === undefined || action?.type !== 'HTTP' || action.http?.sensitive === false) return undefined;
      const found = await records.read<SecretOutputs>(key, signal);
      if (found.kind === 'untrusted') return found;
      const { responses, allowedHosts = [], issuer } = found.kind === 'sealed' ? found.value : {};
      const parts = responses?.[id];
      return parts === undefined
        ? { why: `Secret ${run.namespace}/${key.name} is gone, or no longer has that response` }
        : { parts, origin: { allowedHosts, issuer } };
    },
    async load(action, signal) {
      const key = recordKey((await listActions()).findIndex(({ name }) => name === action));
      const found = await records.read<SecretOutputs>(key, signal);
      if (found.kind === 'absent')
        return {
          why: `action "${action}" has not stored it, or Secret ${run.namespace}/${key.name} is gone`,
          isAbsent: true,
        };
      return found.kind === 'sealed' ? found.value : found;
    },
  };
}

async function tryWrite(
  records: StepRecords,
  key: StepRecordKey,
  outputs: SecretOutputs,
): Promise<{ why: string; mayPass: boolean } | undefined> {
  // A cancel must not lose what a rollback needs.
  const signal = AbortSignal.timeout(WRITE_MS);
  try {
    const found = await records.read<SecretOutputs>(key, signal);
    if (found.kind === 'untrusted') return { why: found.why, mayPass: false };
    // A repetition that lacks a value must not erase the one that a rollback needs.
    const { values, allowedHosts, responses = {} } = found.kind === 'sealed' ? found.value : outputs;
    const added = outputs.responses ?? {};
    const earlier = Object.entries(responses).filter(([id]) => !Object.hasOwn(added, id));
    const value = {
      values: { ...values, ...outputs.values },
      allowedHosts: [...new Set([...allowedHosts, ...outputs.allowedHosts])],
      issuer: outputs.issuer,
      responses: Object.fromEntries([...earlier, ...Object.entries(added)].slice(-MAX_RESPONSES)),
    };
    const version = await records.write(key, { value, version: found.version }, signal);
    return version === undefined ? { why: 'another attempt is writing them', mayPass: true } : undefined;
  } catch (error) {
    return { why: errorMessage(error), mayPass: signal.aborted || isRetryable(error) };
  }
}

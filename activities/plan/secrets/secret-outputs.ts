/** Stores the secret outputs of actions outside status and Temporal (S11.11). */
import { errorMessage } from '../../../api/core/errors.js';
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
}

/** The secret outputs that one task writes and reads. */
export interface SecretOutputStore {
  /** Returns the name of their Secret. It outlasts an outage, because the effect cannot be repeated to get them again. */
  save(
    outputs: SecretOutputs,
    attempt: { signal: AbortSignal; reportProgress: (message: string) => void },
  ): Promise<{ name: string } | { why: string }>;
  /** @throws KubeError */
  load(action: string, signal: AbortSignal): Promise<SecretOutputs | { why: string; isAbsent?: true }>;
  /** The values that the actions of the task's workflow have stored so far. */
  listValues(signal: AbortSignal): Promise<string[]>;
}

const WRITE_MS = 10_000;
const RETRY_MS = 500;

export function createSecretOutputStore(
  { run, at }: ActionTask,
  records: StepRecords,
  snapshots: SnapshotStore,
): SecretOutputStore {
  // A run, its continuations and its reverts share them, so that a rollback hook can renew a token.
  const uid = undoneUid(run);
  const recordKey = (action: number): StepRecordKey => ({
    run,
    at,
    name: nameStepRecord('outputs', uid, positionOf({ ...at, action })),
  });
  async function listActions(): Promise<readonly Action[]> {
    const snapshot = await snapshots.read(run.snapshot);
    const reference = snapshot.plan.spec.stages[at.stage]?.workflows[at.workflow];
    return (reference && workflowSpecOf(snapshot, reference))?.actions ?? [];
  }
  return {
    async listValues(signal) {
      const keys = (await listActions()).flatMap(({ secretOutputs }, index) =>
        secretOutputs === undefined ? [] : recordKey(index),
      );
      const stored = await Promise.all(keys.map((key) => records.read<SecretOutputs>(key, signal)));
      return stored.flatMap((found) => (found.kind === 'sealed' ? Object.values(found.value.values) : []));
    },
    async save(outputs, attempt) {
      const key = recordKey(at.action);
      for (;;) {
        const failure = await tryWrite(records, key, outputs);
        if (failure === undefined) return { name: key.name };
        if (!failure.mayPass || attempt.signal.aborted) return failure;
        attempt.reportProgress(`waiting to store its secret outputs: ${failure.why}`);
        await sleepUnlessAborted(RETRY_MS, attempt.signal);
      }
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
    const { values, allowedHosts } = found.kind === 'sealed' ? found.value : outputs;
    const value = {
      values: { ...values, ...outputs.values },
      allowedHosts: [...new Set([...allowedHosts, ...outputs.allowedHosts])],
    };
    const version = await records.write(key, { value, version: found.version }, signal);
    return version === undefined ? { why: 'another attempt is writing them', mayPass: true } : undefined;
  } catch (error) {
    return { why: errorMessage(error), mayPass: signal.aborted || isRetryable(error) };
  }
}

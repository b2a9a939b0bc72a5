/** Runs the product's Workloads handler for one step of a move, and returns the status that a workflow would record. */
import { findRecordedFacts, loadRecord } from '../../../activities/plan/actions/workloads/record.js';
import { workloadsHandler } from '../../../activities/plan/actions/workloads/workloads.js';
import type { Attempt, AttemptResult } from '../../../activities/plan/attempt/handler.js';
import type { Action, ActionStatus } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { createActionDriver, type ActionTestEnvironment } from '../../support/action-driver.js';
import type { Mode } from './events.js';

type Live = KubeObject & { spec: { replicas?: number; suspend?: boolean } };

const runs = (object: Live | undefined): boolean =>
  object !== undefined &&
  object.spec.replicas !== 0 &&
  object.spec.suspend !== true &&
  object.metadata.annotations?.['autoscaling.keda.sh/paused'] === undefined;

const toFailure = (error: unknown): AttemptResult => {
  if (!(error instanceof KubeError)) throw error;
  return { kind: 'failed', reason: 'Unreachable', message: error.message, effect: 'None' };
};

/** It lasts for a whole chain of continuations, as its prior state does. */
export class WorkloadsStep {
  readonly #base: Attempt;
  #task: Partial<Attempt['task']> = {};
  /** The objects when the step succeeded. */
  #written: [ObjectKey, Live | undefined][] = [];

  constructor(env: ActionTestEnvironment, action: Action, kube: KubeClient, planKube: KubeClient) {
    const params = { from: kube.server, to: kube.server };
    this.#base = createActionDriver(env, workloadsHandler, action, {
      kube,
      params,
      name: action.name,
    }).attempt({
      planKube,
      signal: new AbortController().signal,
    });
  }

  /** The clusters settle at once, so there is no time to wait. */
  #attempt(runMode: Mode, more: Partial<Attempt['task']> = {}): Attempt {
    const { task } = this.#base;
    const run = { ...task.run, runMode };
    return { ...this.#base, deadline: Date.now(), task: { ...task, ...this.#task, ...more, run } };
  }

  /** @returns why a Planned run is refused before its first write */
  async check(): Promise<string | undefined> {
    const writes = await workloadsHandler.writes(this.#attempt('Planned')).catch(toFailure);
    return 'message' in writes ? writes.message : undefined;
  }

  async run(mode: Mode, earlier: ActionStatus): Promise<Partial<ActionStatus>> {
    const resume = earlier.effect && { keepsKey: false, repeats: false, mayLackRecord: true };
    const captured = await workloadsHandler.capture(this.#attempt(mode, { resume })).catch(toFailure);
    if (captured.kind === 'captured') this.#task.prior = captured.prior;
    const result =
      captured.kind === 'captured'
        ? await workloadsHandler.run(this.#attempt(mode, { resume }))
        : ({ effect: 'None', ...captured } as AttemptResult);
    const status = toStatus(result);
    if (status.effect === 'None') status.effect = earlier.effect ?? 'None';
    this.#task.forward = { name: earlier.name, round: 0, ...status } as ActionStatus;
    if (result.kind === 'succeeded')
      this.#written = await Promise.all(
        (await this.#listRecorded()).map(async ({ key }) => [key, await this.#read(key)] as const),
      );
    return status;
  }

  undo = async (): Promise<Partial<ActionStatus>> =>
    toStatus(await workloadsHandler.undo(this.#attempt('Planned', { direction: 'undo' })).catch(toFailure));

  async #listRecorded() {
    const record = await loadRecord(this.#attempt('Planned'));
    return record.ok && record.state && findRecordedFacts(record.state)
      ? record.state.documents.slice(1)
      : [];
  }

  #read = (key: ObjectKey): Promise<Live | undefined> =>
    this.#base.kube.get<Live>(key).catch(() => undefined);

  /** Stands in for the read-back: another client has started or stopped an object of the step. */
  async isUndone(): Promise<boolean> {
    for (const [key, before] of this.#written) {
      const now = await this.#read(key);
      if (before && now && runs(before) !== runs(now)) return true;
      if (runs(before) && now?.metadata.uid !== before.metadata.uid) return true;
    }
    return false;
  }

  async lacksObjects(): Promise<boolean> {
    const missing = (await this.#listRecorded()).filter(({ isMissing }) => isMissing);
    return !(await Promise.all(missing.map(({ key }) => this.#read(key)))).every(runs);
  }
}

function toStatus(result: AttemptResult): Partial<ActionStatus> {
  const { message, outputs } = result;
  if (result.kind === 'succeeded' || result.kind === 'skipped')
    return { phase: 'Succeeded', message, outputs };
  const { reason, effect = 'None' } = result as Partial<ActionStatus>;
  return { phase: 'Failed', reason, message, effect, outputs };
}

/**
 * Stands in for the workflows and the locks: it runs the stages of an application's own plans in order, and continues and
 * reverts them. The histories on a real stack check that it agrees with the engine.
 */
import type { Refusal } from '../../../api/core/refusal.js';
import { checkContinuable } from '../../../api/plan/continuation.js';
import { TOLERATED } from '../../../api/plan/reasons/properties.js';
import type { Action, ActionStatus, DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { buildRunIdentity } from '../../support/action-driver.js';
import { createMemoryApi } from '../undo/memory-api.js';
import { otherThan, SITES, type Halt, type Mode, type Site } from './events.js';
import { MemoryBridge, passTime } from './memory-bridge.js';
import { createMemoryCluster } from './memory-cluster.js';
import { WorkloadsStep } from './memory-steps.js';
import type { Installation } from './play.js';

interface Step {
  stage: string;
  action: Action;
  site: Site;
  status: ActionStatus;
  work?: WorkloadsStep;
  isUndone?: boolean;
}

type End = Partial<Refusal> & { phase: 'Succeeded' | 'Failed' | 'Cancelled' };

const fail = (reason: string, message = ''): End => ({ phase: 'Failed', reason, message });
const hasEffect = ({ action, status }: Step): boolean =>
  action.type !== 'Wait' && (status.phase === 'Succeeded' || (status.effect ?? 'None') !== 'None');
const destinationOf = ({ planRef }: DRPlanExecutionSpec): Site => planRef.slice('shop-to-'.length) as Site;

export class MemoryInstallation implements Installation {
  readonly namespaces = ['shop', 'shop-jobs'];
  readonly lost = new Set<Site>();
  readonly #clusters = SITES.map((site) =>
    createMemoryCluster(site, (isWrite) => {
      if (isWrite && (this.#writesLeft -= 1) === -1) this.lost.add(site);
      return !this.lost.has(site);
    }),
  );
  readonly kube = { 'site-a': this.#clusters[0].admin, 'site-b': this.#clusters[1].admin };
  readonly #targets = { 'site-a': this.#clusters[0].kube, 'site-b': this.#clusters[1].kube };
  readonly #management = createMemoryApi((object) => object).kube;
  readonly #steps = new Map<DRPlanExecution, Step[]>();
  /** The runs that have stopped halfway, and are neither continued, reverted nor reversed. Oldest first. */
  #attempts: DRPlanExecution[] = [];
  #writesLeft = Infinity;
  #bridge: MemoryBridge;

  now = (): number => Date.now();
  listRuns = () => Promise.resolve(this.#bridge.runs);
  readApplication = () => Promise.resolve(this.#bridge.application);

  setLost(site: Site, isLost: boolean): Promise<void> {
    this.lost[isLost ? 'add' : 'delete'](site);
    return Promise.resolve();
  }

  createApplication(spec: object): Promise<void> {
    this.#bridge = new MemoryBridge(spec, this.#targets);
    return Promise.resolve();
  }

  async survey(isDue: boolean) {
    if (isDue) passTime(299_000);
    await this.#bridge.survey();
    return this.#bridge.application;
  }

  async execute(spec: DRPlanExecutionSpec, halt?: Halt): Promise<DRPlanExecution> {
    const { runs } = this.#bridge;
    const name = `run-${runs.length}`;
    const metadata = { name, namespace: 'dr', uid: name, creationTimestamp: passTime(1000) };
    const run: DRPlanExecution = { metadata, spec, status: {} };
    const earlier = runs.find(
      (one) => one.metadata.name === (spec.continueExecutionRef ?? spec.revertExecutionRef),
    );
    const attempts = this.#attempts.filter((one) => one.spec.planRef === spec.planRef && one !== earlier);
    const undone = spec.operationType === 'Revert' ? [earlier, ...attempts.toReversed()] : [];
    runs.push(run);
    const refusal =
      (await this.#bridge.checkStart(run, undone)) ?? (await this.#checkEarlier(run, earlier, undone));
    if (refusal !== undefined) return Object.assign(run, { status: { phase: 'Failed', ...refusal } });

    run.status = { phase: 'Running', startTime: passTime(1000), temporal: {}, snapshotRef: {} } as never;
    await this.#bridge.record(run);
    this.#writesLeft = typeof halt === 'number' ? halt : Infinity;
    for (const cluster of this.#clusters) cluster.hasCapacity = halt !== 'unready';
    const steps = undone.length > 0 ? [] : this.#listSteps(run, earlier);
    const end = await (undone.length > 0 ? this.#revert(undone, steps) : this.#runSteps(run, steps, halt));
    this.#writesLeft = Infinity;
    for (const cluster of this.#clusters) cluster.hasCapacity = true;

    const stageStatuses = steps.map(({ stage, status }) => ({
      name: stage,
      phase: status.phase,
      workflowExecutions: [
        { workflowRef: { name: `shop-move-${stage}` }, phase: status.phase, actionStatuses: [status] },
      ],
    }));
    Object.assign(run.status, end, { stageStatuses, completionTime: passTime(1000) });
    this.#steps.set(run, steps);
    this.#updateAttempts(run, earlier, undone);
    await this.#bridge.record(run);
    return run;
  }

  #updateAttempts(
    run: DRPlanExecution,
    earlier: DRPlanExecution | undefined,
    undone: DRPlanExecution[],
  ): void {
    const hasSucceeded = run.status.phase === 'Succeeded';
    if (undone.length > 0) {
      if (hasSucceeded || this.#steps.get(run).some(hasEffect)) earlier.status.revertedBy = run.metadata;
      if (hasSucceeded) this.#attempts = this.#attempts.filter((one) => !undone.includes(one));
    } else {
      const ends = (one: DRPlanExecution): boolean =>
        one === earlier || (hasSucceeded && one.spec.planRef !== run.spec.planRef);
      this.#attempts = this.#attempts.filter((one) => !ends(one));
      if (!hasSucceeded && this.#steps.get(run).some(hasEffect)) this.#attempts.push(run);
    }
    for (const { metadata, status } of this.#bridge.plans)
      status.unrevertedAttempts = this.#attempts.flatMap((one) =>
        one.spec.planRef === metadata.name ? { name: one.metadata.name, uid: one.metadata.uid } : [],
      );
  }

  async #checkEarlier(
    { spec }: DRPlanExecution,
    earlier: DRPlanExecution | undefined,
    undone: DRPlanExecution[],
  ): Promise<Partial<Refusal> | undefined> {
    if (earlier === undefined) return undefined;
    if (undone.length > 0) {
      const steps = undone.flatMap((one) => this.#steps.get(one));
      if (steps.some((step) => step.stage === 'data' && hasEffect(step))) return fail('NoRollback');
      return this.lost.has(otherThan(destinationOf(spec))) ? fail('TargetGivenUp') : undefined;
    }
    if (earlier.spec.runMode === 'Emergency' && spec.runMode !== 'Emergency') return fail('NotContinuable');
    if (earlier.status.phase !== 'Succeeded' && spec.skipActions === undefined)
      for (const { status, work } of this.#steps.get(earlier) ?? [])
        if (status.phase === 'Succeeded' && (await work?.isUndone())) return fail('DecisionNeeded');
    return checkContinuable(earlier, spec);
  }

  #listSteps(run: DRPlanExecution, earlier: DRPlanExecution | undefined): Step[] {
    const to = destinationOf(run.spec);
    if (earlier !== undefined) {
      const { name: carriedOver } = earlier.metadata;
      const parts = [...(earlier.status.continues?.parts ?? []), { ...earlier.metadata, ...earlier.status }];
      run.status.continues = { parts } as never;
      earlier.status.continuedBy = run.metadata as never;
      return this.#steps.get(earlier).map((step) => ({ ...step, status: { ...step.status, carriedOver } }));
    }
    // No event happens during a run, so `recheck` would find nothing.
    const stages = this.#bridge.planOf(run).spec.stages.filter(({ name }) => name !== 'recheck');
    return stages.map(({ name: stage, workflows: [{ workflowRef }] }) => {
      const { name }: { name: string } = workflowRef;
      const [action] = this.#bridge.workflows.find(({ metadata }) => metadata.name === name).spec.actions;
      const site = action.target?.kubeconfigSecretRef.name.includes('from') ? otherThan(to) : to;
      return { stage, action, site, status: { name: action.name, type: action.type, phase: 'Pending' } };
    });
  }

  async #runSteps(run: DRPlanExecution, steps: Step[], halt: Halt | undefined): Promise<End> {
    const { runMode = 'Planned', continueExecutionRef, repeatActions = [], skipActions } = run.spec;
    const env = { kube: this.#management, namespace: 'dr', run: buildRunIdentity('dr', run.metadata) };
    for (const step of steps.filter((one) => one.action.type === 'Workloads' && !hasEffect(one))) {
      step.work = new WorkloadsStep(env as never, step.action, this.#targets[step.site], this.#bridge.kube);
      const obstacle = runMode === 'Planned' && !continueExecutionRef && (await step.work.check());
      if (obstacle) return fail('Refused', obstacle);
    }
    for (const step of steps) {
      const { name, type, emergency } = step.action;
      const { phase, reason, effect } = step.status;
      if (phase === 'Succeeded' || (reason === TOLERATED && !repeatActions.includes(name))) continue;
      if (halt === step.stage) return { phase: 'Cancelled' };
      const own = { name, type, effect: effect === 'None' ? undefined : effect } as ActionStatus;
      step.status = { name, type, ...(await this.#runStep(step, runMode as Mode, own)) } as ActionStatus;
      if (step.status.phase === 'Succeeded') continue;
      if (runMode !== 'Emergency' || !emergency?.tolerateFailure)
        return fail('ActionFailed', step.status.message);
      Object.assign(step.status, { phase: 'Skipped', reason: TOLERATED });
    }
    const isChecked = skipActions === undefined && repeatActions.length === 0;
    const lacksObjects =
      isChecked && (await steps.find(({ stage }) => stage === 'start').work.lacksObjects());
    return lacksObjects ? fail('RecoveryUndone') : { phase: 'Succeeded' };
  }

  async #runStep(
    { action, site, work }: Step,
    mode: Mode,
    own: ActionStatus,
  ): Promise<Partial<ActionStatus>> {
    if (work !== undefined) return work.run(mode, own);
    const found =
      action.wait && (await this.#targets[site].get(action.wait.for as never).catch(() => undefined));
    return action.wait && !found ? { phase: 'Failed', effect: 'None' } : { phase: 'Succeeded' };
  }

  /** @param reported receives the undone steps */
  async #revert(undone: DRPlanExecution[], reported: Step[]): Promise<End> {
    for (const step of undone.flatMap((run) => this.#steps.get(run).toReversed())) {
      if (step.work === undefined || !hasEffect(step) || step.isUndone) continue;
      const status = {
        name: step.action.name,
        type: 'Workloads',
        ...(await step.work.undo()),
      } as ActionStatus;
      reported.push({ ...step, status });
      if (status.phase !== 'Succeeded') return fail('UndoFailed', status.message);
      step.isUndone = true;
    }
    return { phase: 'Succeeded' };
  }
}

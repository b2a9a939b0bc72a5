/** Plays a history as the team and the operator, against the bridge in memory or a real stack. */
import { decideNextMove } from '../../../api/plan/application/next-move.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import { buildContinuationSpec } from '../../../api/plan/continuation.js';
import type { ActionStatus, DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { otherThan, SITES } from './events.js';
import type { Event, Halt, History, Mode, Role, Site } from './events.js';
import { Oracle, type Outcome, type Rule } from './oracle.js';
import { Sites } from './sites.js';

/** Drover with one application, `shop`, and its two clusters. */
export interface Installation {
  kube: Record<Site, KubeClient>;
  namespaces: string[];
  /** The sites that do not answer Drover. */
  lost: ReadonlySet<Site>;
  setLost(site: Site, isLost: boolean): Promise<void>;
  createApplication(spec: object): Promise<void>;
  /** Lets five minutes pass if time is virtual and `isDue` is set, and waits for a new survey. */
  survey(isDue: boolean): Promise<DRApplication>;
  now(): number;
  /** Waits until none is open. The oldest is first. */
  listRuns(): Promise<DRPlanExecution[]>;
  readApplication(): Promise<DRApplication>;
  /** Approves what the run asks for, and returns it at its end. */
  execute(spec: DRPlanExecutionSpec, halt?: Halt): Promise<DRPlanExecution>;
}

export interface Result {
  violations: string[];
  applied: Rule[];
  trace: string[];
}

const FIRST = { web: 'Deployment', api: 'Deployment', report: 'CronJob', consumer: 'Keda' } as const;

const listStages = ({ status }: DRPlanExecution, test: (action: ActionStatus) => boolean): string[] =>
  (status?.stageStatuses ?? []).flatMap(({ name, workflowExecutions = [] }) =>
    workflowExecutions.some(({ actionStatuses = [] }) => actionStatuses.some(test)) ? name : [],
  );
const isDone = ({ phase, hookType }: ActionStatus): boolean => phase === 'Succeeded' && !hookType;
const hasEffect = (action: ActionStatus): boolean =>
  action.type !== 'Wait' && (isDone(action) || ['Done', 'Unknown'].includes(action.effect ?? ''));
const destinationOf = ({ spec }: DRPlanExecution): Site => spec.planRef.slice('shop-to-'.length) as Site;

class Player {
  readonly oracle = new Oracle();
  readonly trace: string[] = [];
  readonly #drover: Installation;
  readonly #sites: Sites;
  #stoppedAt = Infinity;

  constructor(drover: Installation) {
    this.#drover = drover;
    this.#sites = new Sites(drover.kube, drover.namespaces, drover.lost);
  }

  #siteOf = (role: Role): Site => (role === 'active' ? this.oracle.active : otherThan(this.oracle.active));

  async begin({ hasData, isContested }: History): Promise<void> {
    if (isContested === true) await this.#sites.installFlux();
    for (const [name, kind] of Object.entries(FIRST)) this.#sites.commit(name, kind, false);
    await this.#sites.reconcile();
    for (const name of Object.keys(FIRST)) await this.#sites.scale('site-a', name, name === 'web' ? 3 : 1);
    await this.#observe();
    const entries = hasData
      ? { data: [{ name: 'files', covers: ['PersistentVolumeClaim/files'] }] }
      : { traffic: [] };
    await this.#drover.createApplication({ namespaces: this.#drover.namespaces, sites: SITES, ...entries });
    await this.#survey();
  }

  async #observe() {
    await this.#sites.reconcile();
    const views = await this.#sites.view();
    this.oracle.observe(views, this.#sites.git, this.#drover.now());
    return views;
  }

  async #survey(minutes = 0): Promise<string | undefined> {
    const [began, views] = [this.#drover.now(), await this.#observe()];
    for (let left = minutes; ; left -= 5) {
      const { status = {} } = await this.#drover.survey(left > 0);
      const now = this.#drover.now();
      this.oracle.observe(views, this.#sites.git, now);
      this.oracle.noteSurvey(views, now - began);
      if (left > 5) continue;
      const ready = status.conditions?.find(({ type }) => type === 'Ready')?.reason;
      const isUnfinished = status.move?.unfinished === true;
      this.trace.push(`    ${ready} ${JSON.stringify(SITES.map((site) => views[site].counts))}`);
      this.oracle.checkReport({ activeSite: status.activeSite, isUnfinished, ready }, views);
      return ready;
    }
  }

  async play(event: Event): Promise<void> {
    this.trace.push(JSON.stringify(event));
    const [sites, drover] = [this.#sites, this.#drover];
    // `web` is never removed, or stopped alone.
    const names = [...sites.git.keys()];
    const scale = async (name: string, count: number): Promise<void> => {
      const { active, isServing } = this.oracle;
      if (isServing && !drover.lost.has(active)) await sites.scale(active, name, count);
    };
    switch (event.do) {
      case 'release': {
        const name = `w${this.trace.length}`;
        sites.commit(name, event.kind, event.startsItself);
        await sites.reconcile();
        await scale(name, event.count);
        break;
      }
      case 'remove':
        sites.git.delete(names[1 + (event.pick % (names.length - 1))]);
        break;
      case 'scale': {
        const name = names[event.pick % names.length];
        await scale(name, name === 'web' ? event.count || 1 : event.count);
        break;
      }
      case 'stopAll':
        for (const name of names) await scale(name, 0);
        break;
      case 'demand':
        sites.demand = event.count;
        break;
      case 'upgrade':
        sites.tag += 1;
        break;
      case 'stall':
        sites.stalled.add(this.#siteOf('standby'));
        break;
      case 'sync':
        sites.stalled.clear();
        break;
      case 'wipe':
        if (!drover.lost.has(this.#siteOf(event.site)))
          await sites.wipe(this.#siteOf(event.site), event.namespaces);
        break;
      case 'lose':
        await drover.setLost(this.#siteOf(event.site), true);
        break;
      case 'return':
        await this.#bringBack(SITES);
        break;
      case 'wait':
        await this.#survey(event.minutes);
        break;
      case 'move':
        await this.#move(this.#siteOf(event.to), event.mode, event);
        break;
      case 'revert':
        await this.#revert();
    }
    await this.#observe();
  }

  async #bringBack(sites: readonly Site[]): Promise<void> {
    for (const site of sites) await this.#drover.setLost(site, false);
    await this.#observe();
    if (await this.#catchUp()) await this.#survey();
  }

  async #findLastRun(): Promise<DRPlanExecution | undefined> {
    return (await this.#drover.listRuns()).findLast((run) => listStages(run, hasEffect).length > 0);
  }

  /** Does the owed Stop, unless the bridge is faster. */
  async #catchUp(): Promise<boolean> {
    const owes = (run: DRPlanExecution | undefined): boolean =>
      run?.spec.operationType === 'Execute' &&
      run.status.phase === 'Succeeded' &&
      !listStages(run, isDone).includes('stop') &&
      !this.#drover.lost.has(otherThan(destinationOf(run)));
    const run = await this.#findLastRun();
    const isOwed = owes(run);
    if (isOwed) {
      const more = { repeatActions: ['stop-workloads'], reason: 'the site is back' };
      this.#note(await this.#drover.execute({ ...buildContinuationSpec(run), ...more }));
      await this.#drover.listRuns();
      this.#stoppedAt = this.#sites.serial;
    }
    await this.#sites.reconcile();
    this.oracle.checkOldSite(await this.#sites.view(), this.#stoppedAt);
    return isOwed;
  }

  #note({ metadata, spec, status }: DRPlanExecution): void {
    const { planRef, runMode = '', continueExecutionRef, revertExecutionRef } = spec;
    const words = [metadata.name, planRef, runMode, continueExecutionRef, revertExecutionRef];
    this.trace.push(`  ${[...words, status.phase, status.reason, status.message].filter(Boolean).join(' ')}`);
  }

  async #execute(spec: DRPlanExecutionSpec, halt?: Halt): Promise<DRPlanExecution> {
    const before = await this.#observe();
    const run = await this.#drover.execute(spec, halt);
    this.#note(run);
    const isRevert = spec.operationType === 'Revert';
    const outcome: Outcome = {
      to: destinationOf(run),
      mode: spec.runMode === 'Emergency' ? 'Emergency' : 'Planned',
      kind: isRevert ? 'revert' : spec.continueExecutionRef === undefined ? 'new' : 'continuation',
      hasSucceeded: run.status.phase === 'Succeeded',
      reason: run.status.reason,
      effects: listStages(run, hasEffect),
      done: listStages(run, isDone),
      isHalted: halt !== undefined,
      acceptsMissing: spec.skipActions !== undefined,
    };
    if (spec.skipActions !== undefined) outcome.done.push('start');
    if (listStages(run, (one) => isDone(one) && one.carriedOver === undefined).includes('stop'))
      this.#stoppedAt = this.#sites.serial;
    else if (outcome.effects.length > 0 && !outcome.done.includes('stop')) this.#stoppedAt = Infinity;
    // A syncer must not undo what the run has done.
    await this.#sites.reconcile();
    this.oracle.noteRun(outcome, before, await this.#sites.view());
    await this.#catchUp();
    await this.#survey();
    return run;
  }

  /** @returns undefined if `drover failover` finds nothing to do */
  async #move(to: Site, runMode: Mode, { isFresh = false, halt }: { isFresh?: boolean; halt?: Halt } = {}) {
    const [runs, application] = [await this.#drover.listRuns(), await this.#drover.readApplication()];
    if (isFresh) return this.#execute({ planRef: `shop-to-${to}`, operationType: 'Execute', runMode }, halt);
    const next = decideNextMove({ application, to, runs }, { runMode });
    if ('spec' in next) return this.#execute(next.spec, halt);
    this.trace.push(`  ${next.kind} ${to}`);
    this.oracle.checkIsThere(to, await this.#sites.view());
    return undefined;
  }

  async #revert(): Promise<void> {
    const run = await this.#findLastRun();
    if (run === undefined || (run.spec.operationType === 'Revert' && run.status.phase === 'Succeeded'))
      return;
    const { planRef, revertExecutionRef = run.metadata.name } = run.spec;
    await this.#execute({ planRef, operationType: 'Revert', revertExecutionRef });
  }

  /** Tries `drover failover`, then the plan, and at last accepts the workloads that the site lacks. */
  async #reach(to: Site, mode: Mode): Promise<void> {
    this.trace.push(`reach ${to}`);
    this.#sites.stalled.clear();
    await this.#survey(5);
    // The team follows the advice of these gaps.
    const { gaps = [] } = (await this.#drover.readApplication()).status ?? {};
    for (const { reason, site, subject } of gaps)
      if (reason === 'ActiveSiteContradicted' && !this.#drover.lost.has(site as Site))
        await this.#sites.scale(site as Site, subject.split('/').at(-1), 0);
    let run = await this.#move(to, mode);
    const hasFailed = (): boolean =>
      run !== undefined && run.status.phase !== 'Succeeded' && run.status.reason !== 'AlreadyAtSite';
    if (hasFailed()) run = await this.#move(to, mode, { isFresh: true });
    if (run?.status.reason === 'RecoveryUndone' && mode === 'Emergency')
      run = await this.#execute({
        ...buildContinuationSpec(run),
        skipActions: ['start-workloads'],
        reason: 'a release has removed it',
      });
    // If the team has stopped or removed everything, there is nothing to start.
    if (this.oracle.listCertain().length > 0)
      this.oracle.check('exit', !hasFailed(), `no command leads to ${to}`);
  }

  async finish({ lost, end }: History): Promise<void> {
    if (lost !== undefined) {
      const site = this.#siteOf(lost);
      await this.#drover.setLost(site, true);
      await this.#bringBack([otherThan(site)]);
      await this.#reach(otherThan(site), 'Emergency');
    }
    await this.#bringBack(SITES);
    await this.#sites.leaveCountsToDrover();
    await this.#reach(end, 'Planned');
    const ready = await this.#survey();
    if (this.oracle.listCertain().length === 0 || ready === 'ChecksPassed') return;
    // A release may have started something at the old site, and the next move stops it.
    await this.#reach(otherThan(end), 'Planned');
    const last = await this.#survey();
    this.oracle.check('exit', ['ChecksPassed', 'NotEvaluated'].includes(last ?? ''), `it ends with ${last}`);
  }
}

export async function playHistory(history: History, drover: Installation): Promise<Result> {
  const player = new Player(drover);
  const { oracle, trace } = player;
  try {
    await player.begin(history);
    for (const event of history.events) if (oracle.violations.length === 0) await player.play(event);
    if (oracle.violations.length === 0) await player.finish(history);
  } catch (error) {
    oracle.violations.push(error instanceof Error ? (error.stack ?? '') : String(error));
  }
  return { violations: oracle.violations, applied: [...oracle.applied], trace };
}

export const describeHistory = (history: History, { trace }: Result): string =>
  `\nDROVER_MODEL_HISTORY='${JSON.stringify(history)}'\n${trace.join('\n')}\n`;

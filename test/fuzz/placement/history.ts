/**
 * Plays a generated history of requests, outages and lost workflows, and checks the rules that hold throughout. The user
 * reads the DRPlacementControl with the functions that the CLI uses.
 */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { awaitsCluster, planEvacuation } from '../../../api/placement/evacuation.js';
import {
  moveOf,
  moveStateOf,
  hasMoveBegun,
  isRequestHeld,
  moveInEffectOf,
  requestsMove,
} from '../../../api/placement/move.js';
import { RAMEN_ANNOTATIONS } from '../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { applyDrpcUpdate, applyObservedStatus } from '../../../crd-bridge/placement/control-status.js';
import { WorkflowLostError, type PlacementDriver } from './driver.js';
import {
  failoverSpec,
  originsOf,
  sendRequest,
  type PartialPlacementSpec,
  renewRequest,
} from './scenarios.js';
import { CLUSTERS, peerOf, type ModelClusterName, type PlacementWorld } from './world.js';

/** Each `yield` lets the reconciler run one effect. */
export type Script<T = void> = Generator<void, T>;

class ScriptEnded extends Error {}

/** More effects than any step needs while its clusters respond. */
const QUIET_EFFECTS = 14;

export class PlacementHistory {
  readonly driver: PlacementDriver;
  readonly world: PlacementWorld;
  readonly log: string[] = [];
  /** The user has given up data, so that the rules on copies no longer apply. */
  hasAcceptedLoss = false;
  hasAbandonedPlan = false;
  readonly abandoned = new Set<ModelClusterName>();
  /** The latest request, if it is a failover that was requested after the deletion. */
  rescue: { generation: number; to: ModelClusterName } | undefined;
  /** The primary, if it has been down since before the deletion. */
  private silentPrimary: ModelClusterName | undefined;
  /** A request that must not leave its source once that serves again, and the effects since it does. */
  private late: { generation: number; source: ModelClusterName; servedFor: number; rule: string } | undefined;
  /** The manifests that Git has applied. */
  readonly commits: PartialPlacementSpec[] = [];
  private readonly stalledFor = { east: 0, west: 0 };
  private isWorkflowLost = false;
  /** The generation of the latest request that was withdrawn. */
  private cancelled: number | undefined;
  private status: DRPlacementControl['status'];
  private updatesRead = 0;

  constructor(driver: PlacementDriver) {
    this.driver = driver;
    this.world = driver.world;
  }

  /** Runs the script between effects, because one reconcile of a deletion lasts until the object is released. */
  async play(script: Script): Promise<void> {
    const { driver } = this;
    const { beforeEffect } = driver;
    driver.beforeEffect = (what) => {
      for (const name of CLUSTERS) this.world.clusters[name].lazy = this.stalledFor[name]-- > 0;
      beforeEffect(what);
      // The user restarts a stopped schedule, as SyncStopped advises.
      for (const [name, site] of Object.entries(this.world.volSync?.sites ?? {}))
        site.isStopped &&= this.world.works[name as ModelClusterName]?.prepareForFinalSync === true;
      this.checkRules();
      if (script.next().done === true) throw new ScriptEnded();
      if (!this.isWorkflowLost) return;
      this.isWorkflowLost = false;
      throw new WorkflowLostError();
    };
    try {
      while (!(await driver.reconcile()));
    } catch (error) {
      if (!(error instanceof ScriptEnded)) throw error;
    } finally {
      driver.beforeEffect = beforeEffect;
    }
  }

  /** Waits until the plan has reached another step so many times, or has stopped. */
  *waitForSteps(steps: number): Script {
    const position = (): string => `${this.driver.placement.state.plan} ${this.driver.step()}`;
    for (let left = steps, quiet = 0; left > 0 && quiet < QUIET_EFFECTS; quiet += 1) {
      const before = position();
      yield;
      if (position() !== before) [left, quiet] = [left - 1, 0];
    }
  }

  note(event: string): void {
    const { running, stuck } = this.driver.placement.state;
    const position = running && `${running.sequence} to ${running.record.target}, ${this.driver.step()}`;
    this.log.push(`${event} (${position ?? 'no plan'}${stuck ? `, ${stuck.reason}` : ''})`);
  }

  violate(rule: string): void {
    if (!this.world.violations.includes(rule)) this.world.violations.push(rule);
  }

  get primary(): ModelClusterName {
    return this.world.annotations[RAMEN_ANNOTATIONS.lastCluster] as ModelClusterName;
  }

  readControl(): DRPlacementControl {
    const { driver, world } = this;
    const now = new Date(world.now).toISOString();
    for (const update of driver.updates.slice(this.updatesRead))
      this.status = applyDrpcUpdate({ status: this.status } as DRPlacementControl, update, now);
    this.updatesRead = driver.updates.length;
    const waits = JSON.stringify(driver.updates.at(-1)?.waits ?? []);
    const metadata = {
      name: 'app',
      uid: world.uid,
      generation: world.generation,
      annotations: { ...world.annotations, [ANNOTATIONS.waits]: waits },
      deletionTimestamp: world.deleting ? now : undefined,
    };
    const control = { metadata, spec: world.spec, status: this.status } as unknown as DRPlacementControl;
    const getManaged = (_: unknown, name: ModelClusterName) => {
      const status = world.clusters[name].available ? 'True' : 'Unknown';
      return { status: { conditions: [{ type: 'ManagedClusterConditionAvailable', status }] } };
    };
    const caches = { managed: { get: getManaged }, views: { get: () => undefined } };
    return { ...control, status: applyObservedStatus(control, caches as never, now) };
  }

  request(spec: PartialPlacementSpec): void {
    const { driver, world } = this;
    this.note(`request ${JSON.stringify(spec)}`);
    const { running } = driver.placement.state;
    driver.setSpec(spec);
    [this.rescue, this.late] = [undefined, undefined];
    if (spec.action !== 'Failover' || spec.dryRun === true) return;
    const [{ generation }, to] = [world, spec.failoverCluster as ModelClusterName];
    const source = peerOf(to);
    // The advice for an incomplete copy names what a failback loses.
    this.hasAcceptedLoss ||= running?.record.copy?.kind === 'Incomplete' && running.record.home === to;
    if (world.deleting) this.rescue = { generation, to };
    if (running?.sequence === 'relocate' && running.record.target === source && !world.clusters[source].alive)
      this.late = { generation, source, servedFor: 0, rule: 'P9.5' };
  }

  /** Applies a manifest. If a plan has made its move before, it must not leave a source that is serving. */
  sync(manifest: PartialPlacementSpec): void {
    const { driver, world } = this;
    const before = moveOf(world.spec as never);
    const { action, cluster } = moveOf({ ...world.spec, ...manifest } as never);
    if (world.spec.dryRun === true || (action === before.action && cluster === before.cluster)) return;
    const isAtRest = driver.step() === undefined && driver.placement.state.handled === world.generation;
    const isRepeated = world.plans.some(
      (plan) =>
        plan.action === action && plan.target === cluster && !plan.dryRun && plan.sequence !== 'revert',
    );
    this.request({ ...world.spec, ...manifest });
    world.facts = { ...world.facts, origins: originsOf(manifest) };
    this.note('by a sync');
    this.commits.push(manifest);
    const isPlainEdit = isAtRest && driver.placement.state.settled?.action === before.action;
    if (
      isPlainEdit &&
      cluster !== this.primary &&
      action !== undefined &&
      (isRepeated || manifest.action === undefined)
    )
      this.late = { generation: world.generation, source: this.primary, servedFor: 0, rule: 'P9.6' };
  }

  /** Cancels the plan action that has made the latest request. */
  cancel(): void {
    const control = this.readControl();
    const move = moveOf(control.spec);
    if (move.action === undefined || hasMoveBegun(control, move)) return;
    const { action, cluster, dryRun } = moveInEffectOf(control);
    this.note('cancel');
    const spec =
      action === 'Failover'
        ? failoverSpec(cluster as ModelClusterName)
        : { action, preferredCluster: cluster };
    this.driver.setSpec({ ...spec, dryRun });
    this.rescue = undefined;
    this.late = undefined;
    // The workflow may have passed its gate already, and not have recorded its plan yet.
    if (this.driver.placement.state.running?.record.generation !== this.world.generation - 1)
      this.cancelled = this.world.generation - 1;
  }

  /** Repeats the command for a request that is held. */
  renew(): void {
    if (!isRequestHeld(this.readControl())) return;
    this.note('request it again');
    this.late = undefined;
    renewRequest(this.driver);
  }

  deleteObject(): void {
    this.note('delete');
    this.world.deleting = true;
    if (!this.world.clusters[this.primary].alive) this.silentPrimary = this.primary;
  }

  loseWorkflow(): void {
    this.note('lose the workflow');
    this.isWorkflowLost = true;
    // Only the workflow knows that a request came after a deletion. An outage counts once a workflow has seen it.
    this.rescue = undefined;
    if (this.late?.rule === 'P9.5' && this.driver.placement.state.stale === undefined) this.late = undefined;
  }

  stopCluster(name: ModelClusterName): void {
    this.note(`stop ${name}`);
    this.world.clusters[name].alive = false;
  }

  /** A cluster's views may respond before its other agents have caught up. */
  startCluster(name: ModelClusterName, stalledFor = 0): void {
    this.note(`start ${name}${stalledFor > 0 ? ' slowly' : ''}`);
    this.world.clusters[name].alive = true;
    this.stalledFor[name] = stalledFor;
    if (this.silentPrimary === name) this.silentPrimary = undefined;
  }

  /** `drover placement failover --from`. @returns why it refuses the application, if it does */
  evacuate(from: ModelClusterName): string | undefined {
    const unavailable = CLUSTERS.filter((name) => !this.world.clusters[name].available);
    const [entry] = planEvacuation([this.readControl()], { from, action: 'Failover', unavailable });
    this.note(`evacuate ${from}: ${entry?.kind === 'refused' ? entry.message : entry?.kind}`);
    if (entry?.kind === 'move' && !entry.isRequested) {
      if (requestsMove(this.readControl().spec, entry.move)) this.renew();
      else this.request(failoverSpec(peerOf(from)));
    }
    return entry?.kind === 'refused' ? entry.message : undefined;
  }

  /** `drover placement abandon --from`, after the acceptance that a cluster with the only whole copy needs. */
  abandonCluster(name: ModelClusterName): void {
    const { driver } = this;
    if (!awaitsCluster(this.readControl(), name)) return;
    const { record, isBack } = driver.placement.state.running ?? {};
    if (record?.loss === 'Pending' && record.target !== name) {
      if (isBack === true) this.request(failoverSpec(record.target as ModelClusterName));
      this.note('accept the loss');
      this.hasAcceptedLoss = true;
      sendRequest(driver, { verb: 'acceptLoss', generation: record.generation });
    }
    this.note(`abandon ${name}`);
    this.abandoned.add(name);
    if (name !== this.silentPrimary) this.silentPrimary = undefined;
    sendRequest(this.driver, { verb: 'abandon', what: name });
  }

  abandonPlan(): void {
    this.note('abandon the plan');
    this.hasAbandonedPlan = true;
    sendRequest(this.driver, { verb: 'abandon', what: 'plan' });
  }

  /** Skips the wait of a failover for VolSync claims, which accepts the loss of those claims alone (P19.9). */
  skipClaims(): void {
    this.note('skip F1');
    sendRequest(this.driver, { verb: 'skip', plan: this.driver.placement.state.plan, step: 'F1' });
  }

  toggleLink(): void {
    const { world } = this;
    world.isLinkDown = !world.isLinkDown;
    if (world.volSync !== undefined) world.volSync.isInterrupted = world.isLinkDown;
    this.note(`${world.isLinkDown ? 'cut' : 'repair'} the storage link`);
  }

  /** Accepts the loss that the placement waits for, if any (P29.3). */
  acceptLoss(): void {
    const { driver } = this;
    const { stuck, running } = driver.placement.state;
    const generation = {
      SourceStillPrimary: running?.record.generation,
      SnapshotMissing: running?.record.generation,
    }[stuck?.reason as string];
    if (generation === undefined || driver.words.length > 0) return;
    this.note('accept the loss');
    this.hasAcceptedLoss = true;
    sendRequest(driver, { verb: 'acceptLoss', generation });
  }

  /** The violations, except for losses that the contract allows. */
  listViolations(): string[] {
    const { violations, deleting, decision } = this.world;
    const allowed = [
      // A second failover before the first sync. The user is warned about the data loss.
      'while it copied',
      // A deletion gives up the volumes of an abandoned cluster (P12.3), and those that the application has left.
      ...(deleting ? [...this.abandoned].map((name) => `^(P4.4a?|I4): .*(for|of) ${name}`) : []),
      ...(decision.current === undefined ? [] : [`^P12.7: .* ${peerOf(decision.current)}`]),
    ];
    return violations.filter((violation) => !allowed.some((pattern) => new RegExp(pattern).test(violation)));
  }

  checkReportedMove(): void {
    const control = this.readControl();
    const move = moveOf(control.spec);
    if (move.action === undefined || move.dryRun || moveStateOf(control, move, 'Available').kind !== 'done')
      return;
    if (!this.world.clusters[move.cluster as ModelClusterName].available)
      this.violate(`P15: a move to ${move.cluster} is reported as done while that cluster is unavailable`);
  }

  private checkRules(): void {
    const { world, silentPrimary, late } = this;
    const { generation, home, target } = world.plans.at(-1) ?? {};
    if (generation === this.cancelled && home !== target)
      this.violate('P15.3: a withdrawn request has begun');
    if (this.hasAcceptedLoss) return;
    if (world.overwritten.length > 0) this.violate('P29.3: the only whole copy was overwritten');
    if (silentPrimary === this.primary && world.works[peerOf(silentPrimary)]?.deleting !== false)
      this.violate(`P12.6: the copy of ${silentPrimary} was deleted while that primary was down`);
    if (late === undefined) return;
    const { alive, workload, vrg } = world.clusters[late.source];
    const plan = world.plans.at(-1);
    const hasBegun = plan?.generation === late.generation && plan.target !== late.source;
    if (hasBegun && late.servedFor > 0)
      this.violate(`${late.rule}: a stale request has left the healthy ${late.source}`);
    if (hasBegun) this.late = undefined;
    late.servedFor = alive && workload && vrg?.state === 'Primary' ? late.servedFor + 1 : 0;
  }
}

/** A test application with a DRPlacementControl, observed and controlled as its owner would. */
import { randomBytes } from 'node:crypto';
import { parseEpochAnnotation } from '../../../api/core/epoch-annotation.js';
import { findRamenCondition, primaryClusterOf, isDrpcIdle } from '../../../api/placement/control.js';
import { DRPC } from '../../../api/placement/names.js';
import type { DRPlacementControl, ManagedClusterView } from '../../../api/placement/types.js';
import { isAlreadyExists, isRetryable, KubeError } from '../../../kube/error.js';
import { SIM_KINDS, type SimDecision } from '../../../local/placement/kinds.js';
import { sampleApplication, sampleProtection } from '../../../local/placement/sample.js';
import { poll } from '../../support/poll.js';
import { findInvariantViolations } from './invariants.js';
import { findLostLines, type SimClusterName, type PlacementTestEnv } from './environment.js';
import { ALLOW_EDIT_ANNOTATION } from '../../../api/placement/decision-guard.js';

/** Retries a request while the hub is unavailable. */
async function withRetries<T>(send: () => Promise<T>): Promise<T> {
  const attempt = (): Promise<T[]> =>
    send().then(
      (response) => [response],
      (error: unknown) => {
        if (error instanceof KubeError && !isRetryable(error) && error.code !== 404) throw error;
        return [];
      },
    );
  return (await poll(attempt, (responses) => responses.length > 0))[0] as T;
}

export class TestApplication {
  readonly namespace: string;
  readonly key: typeof DRPC & { namespace: string; name: string };
  readonly #env: PlacementTestEnv;
  /** Lines that a failover or a test failover was allowed to lose. */
  readonly #excused = new Set<string>();
  /** The clusters whose copies are being discarded, and the lines from them that must still survive. */
  readonly #givenUp = new Map<SimClusterName, Set<string>>();

  constructor(env: PlacementTestEnv, prefix: string) {
    this.#env = env;
    this.namespace = `${prefix}-${randomBytes(3).toString('hex')}`;
    this.key = { ...DRPC, namespace: this.namespace, name: 'app' };
  }

  /** Creates the namespace, the application, the Placement and the DRPlacementControl. */
  async create({
    spec,
    storageClass,
    annotations,
  }: { spec?: object; storageClass?: string; annotations?: Record<string, string> } = {}): Promise<this> {
    const { namespace } = this;
    const [placement, control] = sampleProtection({ namespace, name: 'app' }, spec);
    const objects = [
      { ...SIM_KINDS.namespace, metadata: { name: namespace } },
      sampleApplication(namespace, storageClass),
      placement,
      { ...control, metadata: { ...control.metadata, annotations } },
    ];
    for (const object of objects)
      await withRetries(() =>
        this.#env.hub.create(object).catch((error: unknown) => {
          if (!isAlreadyExists(error)) throw error;
        }),
      );
    return this;
  }

  /** Creates the application, and waits until it runs on east with a replica on west. */
  async deploy(options?: Parameters<TestApplication['create']>[0]): Promise<this> {
    await this.create(options);
    await this.waitUntilIdleOn('east');
    return this;
  }

  get(): Promise<DRPlacementControl | undefined> {
    return withRetries(() => this.#env.hub.get<DRPlacementControl>(this.key));
  }

  async until(test: (control: DRPlacementControl) => boolean): Promise<DRPlacementControl> {
    const { history } = this.#env;
    let read: { version: unknown; control: DRPlacementControl | undefined } | undefined;
    return (await poll(
      // Many applications wait concurrently, so read from the hub only when its history has a new version.
      async () => {
        const version = history.versions.findLast(
          (one) => one.resource === 'drplacementcontrols' && one.namespace === this.namespace,
        );
        if (read === undefined || version === undefined || version !== read.version)
          read = { version, control: await this.get() };
        return read.control;
      },
      (control) => control !== undefined && test(control),
      this.#env.timeoutMs,
    )) as DRPlacementControl;
  }

  /** Waits until a condition has the given reason or status. @returns the condition's message */
  async waitForCondition(type: string, reasonOrStatus: string): Promise<string> {
    const control = await this.until((now) =>
      [findRamenCondition(now, type)?.reason, findRamenCondition(now, type)?.status].includes(reasonOrStatus),
    );
    return findRamenCondition(control, type)?.message ?? '';
  }

  /** Waits until a step has finished its write and is waiting. */
  async waitUntilWaitingAt(step: string): Promise<void> {
    await this.until(
      (now) => findRamenCondition(now, 'Progressing')?.message?.includes(`(step ${step}, since `) === true,
    );
  }

  patch(changes: object): Promise<DRPlacementControl> {
    return withRetries(() => this.#env.hub.patch<DRPlacementControl>(this.key, changes, { kind: 'merge' }));
  }

  async annotate(verb: string, text: string): Promise<void> {
    await this.patch({ metadata: { annotations: { [`dr.bkbcs.tencent.com/${verb}`]: text } } });
  }

  /** Requests a failover. Lines that the target does not have yet may be lost. */
  async failOver(to: SimClusterName): Promise<void> {
    await this.allowLossOfLinesNotOn(to);
    await this.patch({ spec: { action: 'Failover', failoverCluster: to, dryRun: null } });
  }

  async relocate(to: SimClusterName): Promise<void> {
    await this.patch({ spec: { action: 'Relocate', preferredCluster: to, dryRun: null } });
  }

  /** Starts a test failover. Lines that the test copy writes may be lost. */
  async test(on: SimClusterName): Promise<void> {
    await this.allowLossOfLinesNotOn(on === 'east' ? 'west' : 'east');
    await this.patch({ spec: { action: 'Failover', failoverCluster: on, dryRun: true } });
    await this.until(({ status }) => status?.progression === 'TestingFailover');
  }

  /** Until the application is next idle, allows the loss of the other cluster's lines that `site` does not have yet. */
  async allowLossOfLinesNotOn(site: SimClusterName): Promise<void> {
    this.#givenUp.set(site === 'east' ? 'west' : 'east', new Set(await this.#read('lines', site)));
  }

  /**
   * Waits until the application is idle on a cluster, writes there, and has synced.
   *
   * @throws Error if an invariant was violated or a line was lost unexpectedly
   */
  async waitUntilIdleOn(site: SimClusterName): Promise<DRPlacementControl> {
    const control = await this.until(
      (now) =>
        isDrpcIdle(now) &&
        primaryClusterOf(now) === site &&
        findRamenCondition(now, 'Protected')?.status === 'True' &&
        now.status?.lastGroupSyncTime !== undefined,
    );
    await this.#env.history.reach(control.metadata.resourceVersion);
    const violations = [...this.violations(), ...(await this.#losses(site))];
    if (violations.length > 0) throw new Error(`${this.namespace}: ${violations.join('; ')}`);
    return control;
  }

  /** Returns the update interval of a cluster's view, in seconds. */
  async viewIntervalOf(site: SimClusterName): Promise<number | undefined> {
    return (await this.#env.hub.get<ManagedClusterView>(this.viewKey(site)))?.spec.scope
      .updateIntervalSeconds;
  }

  violations(): string[] {
    return findInvariantViolations(this.#env.history.versions, this.namespace);
  }

  /** Waits until the application writes another line on a cluster. */
  async waitForWriteOn(site: SimClusterName): Promise<void> {
    const { length } = await this.#read('written', site);
    await poll(
      () => this.#read('written', site),
      (lines) => lines.length > length,
      this.#env.timeoutMs,
    );
  }

  async #losses(site: SimClusterName): Promise<string[]> {
    await this.waitForWriteOn(site);
    const images = await this.#images(site);
    if (images.length !== 1) return [`expected one volume on ${site}, found: ${images.join(', ')}`];
    // Shared storage has one copy.
    if (images[0]?.startsWith('metro.') === true) return [];
    for (const [other, kept] of this.#givenUp)
      for (const line of await this.#read('written', other)) if (!kept.has(line)) this.#excused.add(line);
    this.#givenUp.clear();
    const written = [...(await this.#read('written', 'east')), ...(await this.#read('written', 'west'))];
    const missing = findLostLines(written, [...(await this.#read('lines', site)), ...this.#excused]);
    if (missing.length > 0) return [`${missing.length} lines are lost, starting with "${missing[0]}"`];
    // Make sure that the next move finds a complete copy on the peer.
    const newest = (await this.#read('lines', site)).at(-1) ?? '';
    await poll(
      () => this.#read('lines', site === 'east' ? 'west' : 'east'),
      (lines) => lines.includes(newest),
      this.#env.timeoutMs,
    );
    return [];
  }

  async #images(site: SimClusterName): Promise<string[]> {
    return (await this.#env[site].images()).filter((image) => image.includes(`${this.namespace}.`));
  }

  async #read(what: 'lines' | 'written', site: SimClusterName): Promise<string[]> {
    return (
      await Promise.all((await this.#images(site)).map((image) => this.#env[site][what](image)))
    ).flat();
  }

  /** Returns what `kubectl get -w` would have printed: phase, progression, Available and PeerReady. */
  trace(): string[] {
    return this.#env.history.versions
      .filter(({ resource, namespace }) => resource === 'drplacementcontrols' && namespace === this.namespace)
      .flatMap(({ object }) => {
        const {
          phase,
          progression = '-',
          conditions = [],
        } = (object as DRPlacementControl | undefined)?.status ?? {};
        return phase === undefined
          ? []
          : `${phase} ${progression} ${conditions[0]?.status[0]}${conditions[1]?.status[0]}`;
      })
      .filter((line, index, all) => line !== all[index - 1]);
  }

  /** Returns the clusters in the PlacementDecision, with retained ones in parentheses. */
  async decisions(): Promise<string[]> {
    const found = await this.#env.hub.get<SimDecision>({
      ...SIM_KINDS.decision,
      namespace: this.namespace,
      name: 'app-decision-1',
    });
    return (found?.status?.decisions ?? []).map(({ clusterName, reason }) =>
      reason === '' ? clusterName : `(${clusterName})`,
    );
  }

  /** Lets the next hand edit of a PlacementDecision pass the admission webhook. @returns its key */
  async allowDecisionEdit(name = 'app-decision-1') {
    const key = { ...SIM_KINDS.decision, namespace: this.namespace, name };
    await this.#env.hub.patch(
      key,
      { metadata: { annotations: { [ALLOW_EDIT_ANNOTATION]: 'true' } } },
      { kind: 'merge' },
    );
    return key;
  }

  async editDecisions(decisions: readonly object[] | null, name?: string): Promise<void> {
    const key = await this.allowDecisionEdit(name);
    await this.#env.hub.patch(key, { status: { decisions } }, { kind: 'merge', subresource: 'status' });
  }

  workKey(site: SimClusterName) {
    return { ...SIM_KINDS.work, namespace: site, name: `app-${this.namespace}-vrg-mw` };
  }

  viewKey(site: SimClusterName) {
    return { ...SIM_KINDS.view, namespace: site, name: `app-${this.namespace}-vrg-mcv` };
  }

  /** Waits for an Event. @returns its message */
  async waitForEvent(reason: string, part = ''): Promise<string> {
    const read = async (): Promise<string[]> => {
      const { items } = await this.#env.hub.list<{ reason: string; note: string }>(
        { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
        { namespace: this.namespace },
      );
      return items.map((event) => `${event.reason}: ${event.note}`);
    };
    const matches = (event: string): boolean => event.startsWith(`${reason}:`) && event.includes(part);
    return (await poll(read, (events) => events.some(matches))).find(matches) ?? '';
  }

  /** Grants a subject the given verbs on the DRPlacementControl. */
  async allow(subject: { kind: string; name: string; namespace?: string }, verbs: string[]): Promise<void> {
    const apiGroup = 'rbac.authorization.k8s.io';
    const common = {
      apiVersion: `${apiGroup}/v1`,
      metadata: { namespace: this.namespace, name: subject.name },
    };
    await this.#env.hub.create({
      ...common,
      kind: 'Role',
      rules: [{ apiGroups: ['ramendr.openshift.io'], resources: ['drplacementcontrols'], verbs }],
    });
    await this.#env.hub.create({
      ...common,
      kind: 'RoleBinding',
      subjects: [subject],
      roleRef: { apiGroup, kind: 'Role', name: subject.name },
    });
  }

  async workflow() {
    const { metadata } = await this.until((control) => parseEpochAnnotation(control.metadata) !== undefined);
    return this.#env.temporal.workflow.getHandle(parseEpochAnnotation(metadata)?.workflowId ?? '');
  }

  async waitUntilDeleted(): Promise<void> {
    await poll(
      () => this.get(),
      (control) => control === undefined,
      this.#env.timeoutMs,
    );
  }

  /** Deletes the DRPlacementControl, and then the workload, which would otherwise keep writing. */
  async remove(): Promise<void> {
    const { hub } = this.#env;
    await withRetries(() => hub.delete(this.key));
    await this.waitUntilDeleted();
    await withRetries(() => hub.delete({ ...SIM_KINDS.configMap, namespace: this.namespace, name: 'app' }));
    for (const { kube } of [this.#env.east, this.#env.west])
      await withRetries(() =>
        kube.delete({ ...SIM_KINDS.deployment, namespace: this.namespace, name: 'app' }),
      );
  }
}

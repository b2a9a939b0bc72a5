/** An application under a DRPlacementControl, as its owner sees and steers it. */
import { randomBytes } from 'node:crypto';
import { annotatedEpoch } from '../../../api/core/epoch-annotation.js';
import { conditionOf, homeOf, isAtRest } from '../../../api/placement/control.js';
import { DRPC } from '../../../api/placement/names.js';
import type { DRPlacementControl, ManagedClusterView } from '../../../api/placement/types.js';
import { isAlreadyExists, isRetryable, KubeError } from '../../../kube/error.js';
import { KINDS, type Decision } from '../../../local/placement/kinds.js';
import { applicationOf, sampleProtection } from '../../../local/placement/sample.js';
import { poll } from '../../support/poll.js';
import { violationsOf } from './invariants.js';
import { lost, type SiteName, type Stand } from './stand.js';

/** Repeats a request while the hub is away. */
async function insisting<T>(ask: () => Promise<T>): Promise<T> {
  const tried = (): Promise<T[]> =>
    ask().then(
      (answer) => [answer],
      (error: unknown) => {
        if (error instanceof KubeError && !isRetryable(error) && error.code !== 404) throw error;
        return [];
      },
    );
  return (await poll(tried, (answers) => answers.length > 0))[0] as T;
}

export class Application {
  readonly namespace: string;
  readonly key: typeof DRPC & { namespace: string; name: string };
  readonly #stand: Stand;
  /** Lines that a failover or a test may have cost. */
  readonly #excused = new Set<string>();
  /** A cluster whose copy is given up, and the lines of it that must survive all the same. */
  #givenUp: { site: SiteName; kept: Set<string> } | undefined;

  constructor(stand: Stand, prefix: string) {
    this.#stand = stand;
    this.namespace = `${prefix}-${randomBytes(3).toString('hex')}`;
    this.key = { ...DRPC, namespace: this.namespace, name: 'app' };
  }

  /** Creates namespace, application, Placement and DRPlacementControl. */
  async create({ spec, storageClass }: { spec?: object; storageClass?: string } = {}): Promise<this> {
    const { namespace } = this;
    const objects = [
      { ...KINDS.namespace, metadata: { name: namespace } },
      applicationOf(namespace, storageClass),
      ...sampleProtection({ namespace, name: 'app' }, spec),
    ];
    for (const object of objects)
      await insisting(() =>
        this.#stand.hub.create(object).catch((error: unknown) => {
          if (!isAlreadyExists(error)) throw error;
        }),
      );
    return this;
  }

  /** Creates it, and waits until it runs on east with a copy on west. */
  async deploy(options?: Parameters<Application['create']>[0]): Promise<this> {
    await this.create(options);
    await this.restsOn('east');
    return this;
  }

  get(): Promise<DRPlacementControl | undefined> {
    return insisting(() => this.#stand.hub.get<DRPlacementControl>(this.key));
  }

  async until(test: (control: DRPlacementControl) => boolean): Promise<DRPlacementControl> {
    const { history } = this.#stand;
    let read: { version: unknown; control: DRPlacementControl | undefined } | undefined;
    return (await poll(
      // Many applications wait at once: the hub is asked again only when its history has something new.
      async () => {
        const version = history.versions.findLast(
          (one) => one.resource === 'drplacementcontrols' && one.namespace === this.namespace,
        );
        if (read === undefined || version === undefined || version !== read.version)
          read = { version, control: await this.get() };
        return read.control;
      },
      (control) => control !== undefined && test(control),
      this.#stand.patienceMs,
    )) as DRPlacementControl;
  }

  /** Waits for a condition to have a reason or a status. @returns its message */
  async says(type: string, word: string): Promise<string> {
    const control = await this.until((now) =>
      [conditionOf(now, type)?.reason, conditionOf(now, type)?.status].includes(word),
    );
    return conditionOf(control, type)?.message ?? '';
  }

  /** Waits until a step has written, and waits itself. */
  async waitsAt(step: string): Promise<void> {
    await this.until(
      (now) => conditionOf(now, 'Progressing')?.message?.startsWith(`${step}: waits`) === true,
    );
  }

  patch(changes: object): Promise<DRPlacementControl> {
    return insisting(() => this.#stand.hub.patch<DRPlacementControl>(this.key, changes, { kind: 'merge' }));
  }

  async annotate(verb: string, text: string): Promise<void> {
    await this.patch({ metadata: { annotations: { [`dr.bkbcs.tencent.com/${verb}`]: text } } });
  }

  /** What the target does not have by now may be lost. */
  async failOver(to: SiteName): Promise<void> {
    await this.keepsOnly(to);
    await this.patch({ spec: { action: 'Failover', failoverCluster: to, dryRun: null } });
  }

  async relocate(to: SiteName): Promise<void> {
    await this.patch({ spec: { action: 'Relocate', preferredCluster: to, dryRun: null } });
  }

  /** What the test copy writes may be lost. */
  async test(on: SiteName): Promise<void> {
    await this.keepsOnly(on === 'east' ? 'west' : 'east');
    await this.patch({ spec: { action: 'Failover', failoverCluster: on, dryRun: true } });
    await this.until(({ status }) => status?.progression === 'TestingFailover');
  }

  /** Excuses, until it rests again, the lines of the other cluster that this one does not have now. */
  async keepsOnly(site: SiteName): Promise<void> {
    this.#givenUp = {
      site: site === 'east' ? 'west' : 'east',
      kept: new Set(await this.#read('lines', site)),
    };
  }

  /**
   * Waits until it rests on a cluster, writes there, and has synced.
   *
   * @throws Error where an invariant was violated, or a line is lost without excuse
   */
  async restsOn(site: SiteName): Promise<DRPlacementControl> {
    const control = await this.until(
      (now) =>
        isAtRest(now) &&
        homeOf(now) === site &&
        conditionOf(now, 'Protected')?.status === 'True' &&
        now.status?.lastGroupSyncTime !== undefined,
    );
    await this.#stand.history.reach(control.metadata.resourceVersion);
    const violations = [...this.violations(), ...(await this.#losses(site))];
    if (violations.length > 0) throw new Error(`${this.namespace}: ${violations.join('; ')}`);
    return control;
  }

  /** Seconds after which the agent of a cluster refreshes its view. */
  async paceOf(site: SiteName): Promise<number | undefined> {
    return (await this.#stand.hub.get<ManagedClusterView>(this.viewKey(site)))?.spec.scope
      .updateIntervalSeconds;
  }

  violations(): string[] {
    return violationsOf(this.#stand.history.versions, this.namespace);
  }

  /** Waits until the application writes another line on a cluster. */
  async writesOn(site: SiteName): Promise<void> {
    const { length } = await this.#read('written', site);
    await poll(
      () => this.#read('written', site),
      (lines) => lines.length > length,
      this.#stand.patienceMs,
    );
  }

  async #losses(site: SiteName): Promise<string[]> {
    await this.writesOn(site);
    const images = await this.#images(site);
    if (images.length !== 1) return [`it has the volumes ${images.join(', ')} on ${site}`];
    // Shared storage has one copy.
    if (images[0]?.startsWith('metro.') === true) return [];
    const givenUp = this.#givenUp;
    if (givenUp !== undefined)
      for (const line of await this.#read('written', givenUp.site))
        if (!givenUp.kept.has(line)) this.#excused.add(line);
    this.#givenUp = undefined;
    const written = [...(await this.#read('written', 'east')), ...(await this.#read('written', 'west'))];
    const missing = lost(written, [...(await this.#read('lines', site)), ...this.#excused]);
    if (missing.length > 0) return [`${missing.length} lines are lost, the first "${missing[0]}"`];
    // Whatever comes next finds a whole copy on the peer.
    const newest = (await this.#read('lines', site)).at(-1) ?? '';
    await poll(
      () => this.#read('lines', site === 'east' ? 'west' : 'east'),
      (lines) => lines.includes(newest),
      this.#stand.patienceMs,
    );
    return [];
  }

  async #images(site: SiteName): Promise<string[]> {
    return (await this.#stand[site].images()).filter((image) => image.includes(`${this.namespace}.`));
  }

  async #read(what: 'lines' | 'written', site: SiteName): Promise<string[]> {
    return (
      await Promise.all((await this.#images(site)).map((image) => this.#stand[site][what](image)))
    ).flat();
  }

  /** What `kubectl get -w` has shown: phase, progression, Available and PeerReady. */
  trace(): string[] {
    return this.#stand.history.versions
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

  /** The clusters that are decided on; a retained one in brackets. */
  async decisions(): Promise<string[]> {
    const found = await this.#stand.hub.get<Decision>({
      ...KINDS.decision,
      namespace: this.namespace,
      name: 'app-decision-1',
    });
    return (found?.status?.decisions ?? []).map(({ clusterName, reason }) =>
      reason === '' ? clusterName : `(${clusterName})`,
    );
  }

  workKey(site: SiteName) {
    return { ...KINDS.work, namespace: site, name: `app-${this.namespace}-vrg-mw` };
  }

  viewKey(site: SiteName) {
    return { ...KINDS.view, namespace: site, name: `app-${this.namespace}-vrg-mcv` };
  }

  /** Waits for an Event. @returns its message */
  async event(reason: string, part = ''): Promise<string> {
    const read = async (): Promise<string[]> => {
      const { items } = await this.#stand.hub.list<{ reason: string; note: string }>(
        { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
        { namespace: this.namespace },
      );
      return items.map((event) => `${event.reason}: ${event.note}`);
    };
    const isMeant = (event: string): boolean => event.startsWith(`${reason}:`) && event.includes(part);
    return (await poll(read, (events) => events.some(isMeant))).find(isMeant) ?? '';
  }

  /** Gives somebody verbs on its DRPlacementControl. */
  async allow(subject: { kind: string; name: string; namespace?: string }, verbs: string[]): Promise<void> {
    const apiGroup = 'rbac.authorization.k8s.io';
    const common = {
      apiVersion: `${apiGroup}/v1`,
      metadata: { namespace: this.namespace, name: subject.name },
    };
    await this.#stand.hub.create({
      ...common,
      kind: 'Role',
      rules: [{ apiGroups: ['ramendr.openshift.io'], resources: ['drplacementcontrols'], verbs }],
    });
    await this.#stand.hub.create({
      ...common,
      kind: 'RoleBinding',
      subjects: [subject],
      roleRef: { apiGroup, kind: 'Role', name: subject.name },
    });
  }

  async workflow() {
    const { metadata } = await this.until((control) => annotatedEpoch(control.metadata) !== undefined);
    return this.#stand.temporal.workflow.getHandle(annotatedEpoch(metadata)?.workflowId ?? '');
  }

  async gone(): Promise<void> {
    await poll(
      () => this.get(),
      (control) => control === undefined,
      this.#stand.patienceMs,
    );
  }

  /** Ends the protection, and then the workload, which would go on writing. */
  async remove(): Promise<void> {
    const { hub } = this.#stand;
    await insisting(() => hub.delete(this.key));
    await this.gone();
    await insisting(() => hub.delete({ ...KINDS.configMap, namespace: this.namespace, name: 'app' }));
    for (const { kube } of [this.#stand.east, this.#stand.west])
      await insisting(() => kube.delete({ ...KINDS.deployment, namespace: this.namespace, name: 'app' }));
  }
}

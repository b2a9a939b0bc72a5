/** Two clusters that each test reaches through relays of its own, so that concurrent tests can lose a site. */
import { isTerminalExecution } from '../../api/core/phase.js';
import { APPLICATION_TYPE } from '../../api/plan/application/names.js';
import { judgeApplication } from '../../api/plan/application/ready.js';
import { SURVEY_INTERVAL_MS } from '../../api/plan/application/sites.js';
import type { DRApplication } from '../../api/plan/application/schema.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../api/plan/types.js';
import { createClient } from '../../client/api/index.js';
import { EXECUTION_TYPE } from '../../client/shared/executions.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay, type RelayFault } from '../../local/network/relay.js';
import { SITES, type Site } from '../fuzz/application/events.js';
import { startSecondCluster, type SecondCluster } from '../support/second-cluster.js';
import { servers } from '../support/servers.js';
import { condition, openStack, poll } from '../support/stack.js';
import { installCustomKinds } from './custom-kinds.js';

export async function startClusters(): Promise<SecondCluster[]> {
  const clusters: SecondCluster[] = [];
  for (const _ of SITES) clusters.push(await startSecondCluster());
  await Promise.all(clusters.map(({ kube }) => installCustomKinds(kube)));
  return clusters;
}

export const hasEnded = ({ status }: DRPlanExecution): boolean => isTerminalExecution(status?.phase);

export type RelayedSites = Awaited<ReturnType<typeof connectSites>>;

export async function connectSites(clusters: readonly SecondCluster[]) {
  const stack = await openStack('apps');
  const { kube, namespace } = stack;
  const client = createClient({ kubeconfig: servers.kubeconfig, namespace });
  const relays = await Promise.all(clusters.map(({ kubeconfig }) => startRelay(parseKubeconfig(kubeconfig))));
  for (const [index, name] of SITES.entries()) {
    const stringData = { kubeconfig: relays[index].kubeconfig };
    await stack.create({ apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, stringData });
  }
  const { status: self } = await kube.raw<{ status: { userInfo: { username: string } } }>({
    method: 'POST',
    path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
  });
  const lost = new Set<Site>();
  const keyOf = (name: string) => ({ ...APPLICATION_TYPE, namespace, name });
  const readApplication = (name = 'shop') => kube.get<DRApplication>(keyOf(name));

  async function listRuns(): Promise<DRPlanExecution[]> {
    const { items } = await poll(
      () => kube.list<DRPlanExecution>(EXECUTION_TYPE, { namespace }),
      (list) => list.items.every(hasEnded),
    );
    const timeOf = ({ metadata, status }: DRPlanExecution) =>
      Date.parse(status.startTime ?? metadata.creationTimestamp);
    return items.toSorted((a, b) => timeOf(a) - timeOf(b));
  }

  return {
    stack,
    lost,
    listRuns,
    readApplication,
    setLost: async (site: Site, isLost: boolean, fault: RelayFault = 'refused'): Promise<void> => {
      if (isLost === lost.has(site)) return;
      lost[isLost ? 'add' : 'delete'](site);
      const relay = relays[SITES.indexOf(site)];
      if (isLost) relay.fail(fault);
      else await relay.restore();
    },
    createApplication: async (spec: object, name = 'shop'): Promise<void> => {
      const approvers = { users: [self.userInfo.username] };
      await stack.create({
        ...APPLICATION_TYPE,
        metadata: { namespace, name },
        spec: { sites: SITES, approvers, ...spec },
      });
    },
    /** Makes the last survey old enough for the next, and waits for its verdict. */
    surveyNow: async (name = 'shop'): Promise<DRApplication> => {
      await poll(async () => (await readApplication(name)).status?.surveyedAt);
      const since = Date.now();
      const status = { surveyedAt: new Date(since - SURVEY_INTERVAL_MS).toISOString() };
      await kube.patch(keyOf(name), { status }, { kind: 'merge', subresource: 'status' });
      const read = async () => {
        const plans = await Promise.all(SITES.map((site) => stack.getPlan(`${name}-to-${site}`)));
        const application = await readApplication(name);
        return {
          application,
          due: judgeApplication(application, { plans, fault: undefined, now: Date.now() }),
        };
      };
      // The bridge uses the API server's clock, of which it knows whole seconds. The verdict follows in a write of its own.
      const { application } = await poll(
        read,
        ({ application: now, due }) =>
          Date.parse(now.status.surveyedAt ?? '') > since - 2000 &&
          condition(now, 'Ready')?.reason === due.reason,
      );
      return application;
    },
    /** Approves each Approval, except that it cancels the run in the stage `cancelAt` or a later one. */
    finish: async (created: DRPlanExecution, cancelAt?: 'data' | 'traffic'): Promise<DRPlanExecution> => {
      const { name } = created.metadata;
      for (let answered: string | undefined; ;) {
        const isHeld = (now: DRPlanExecution) =>
          lost.size > 0 && condition(now, 'Progressing')?.reason === 'StepsOwed';
        const asks = ({ status }: DRPlanExecution) =>
          status?.waitingFor === 'Approval' && status.waits[0].step !== answered;
        const run = await stack.until(created, (now) => hasEnded(now) || isHeld(now) || asks(now));
        if (hasEnded(run)) return run;
        answered = run.status.waits?.[0]?.step;
        if (isHeld(run) || cancelAt === 'data' || (cancelAt === 'traffic' && answered.includes('traffic'))) {
          await client.cancel(name);
          return stack.ended(run);
        }
        await client.approve(name);
      }
    },
    execute: ({ planRef, ...spec }: DRPlanExecutionSpec) => stack.execute(planRef, spec),
    close: async (): Promise<void> => {
      for (const relay of relays) relay.close();
      await stack.close();
    },
  };
}

/** Connects the plan in `examples/postgres` to the demo's servers. */
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import type { DRPlan } from '../../api/plan/types.js';
import { applyExample, waitUntil, type DemoTools } from '../tools.js';
import { MEMBERS, RECORD, SECOND, ZONE, type Layout } from './layout.js';
import { PATRONI_USER, patroniUrl } from './patroni.js';
import { powerdnsUrl } from './powerdns.js';

export const NAMESPACE = 'database';
export const PLAN = 'postgres';

/** Applies the example and its Secrets, and waits until the plan is Ready. */
export async function installPlan(
  tools: Pick<DemoTools, 'kube' | 'out'>,
  { secrets }: Layout,
  namespace = NAMESPACE,
): Promise<void> {
  const { kube } = tools;
  const move = (text: string): string => text.replaceAll(`: ${NAMESPACE}`, `: ${namespace}`);
  for (const file of ['00-rbac.yaml', '10-plan.yaml']) await applyExample(tools, `postgres/${file}`, move);
  const credentials = {
    patroni: { username: PATRONI_USER, password: secrets.patroni },
    powerdns: { apiKey: secrets.powerdns },
  };
  // The run's parameters name the servers, so the Secrets must list them.
  const annotations = {
    [ANNOTATIONS.allowedHosts]: ['127.0.0.1', ...MEMBERS.map(({ address }) => address)].join(),
  };
  for (const [name, stringData] of Object.entries(credentials))
    await kube.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name, namespace, annotations },
      stringData,
    });
  await waitUntil(
    `plan ${PLAN} to be Ready`,
    async () =>
      (await kube.get<DRPlan>({ apiVersion: API_VERSION, kind: 'DRPlan', namespace, name: PLAN }))?.status,
    (status) => status?.phase === 'Ready',
  );
}

/** The parameters of a switchover to the second member. */
export const buildParams = (layout: Layout): Record<string, string> => ({
  candidate: SECOND.name,
  patroni: patroniUrl(layout, SECOND),
  powerdns: powerdnsUrl(layout),
  zone: ZONE,
  record: RECORD,
});

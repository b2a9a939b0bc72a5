/** Reads back what the drill demo has changed, and what it must not have changed. */
import type { RunReport } from '../../api/plan/report/document.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { Check } from '../checks.js';
import { NAMESPACE, readEffects, readShop } from '../shop.js';
import { buildCheck, checkEqual } from '../tools.js';

export const DRILL_NAMESPACE = 'shop-drill';

/** Lists the ConfigMaps and Jobs of a namespace with their resource versions. */
export async function listVersions(kube: KubeClient, namespace: string): Promise<string[]> {
  const types = [
    { apiVersion: 'v1', kind: 'ConfigMap' },
    { apiVersion: 'batch/v1', kind: 'Job' },
  ];
  const lists = await Promise.all(types.map((type) => kube.list(type, { namespace })));
  return lists
    .flatMap(({ items }) => items)
    .filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt')
    .map(({ metadata }) => `${metadata.name}@${metadata.resourceVersion}`);
}

/** Two reads are deeply equal if nothing has written to production in between. */
export const readProduction = async (kube: KubeClient, trafficManager: string): Promise<object> => ({
  shop: await readShop(kube, trafficManager),
  versions: await listVersions(kube, NAMESPACE),
  effects: await readEffects(trafficManager),
});

/** Checks that status, Events, the report and the audit log name the same user for the approval and the retry. */
export async function checkAuditTrail(
  kube: KubeClient,
  { metadata, status }: DRPlanExecution,
  { user, report, auditLog }: { user: string; report: RunReport; auditLog: string[] },
): Promise<Check[]> {
  const wanted = [`approve by ${user}`, `retry by ${user}`];
  const describe = (entry: { verb: string; user?: string | undefined }): string =>
    `${entry.verb} by ${entry.user}`;
  const answers = (status?.approval?.answers ?? []).map((answer) => ({
    ...answer,
    verb: answer.decision.toLowerCase(),
  }));
  const events = await kube.list<{ reason: string; note: string; regarding: { name: string } }>(
    { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
    { namespace: NAMESPACE },
  );
  const named = events.items
    .filter(({ regarding, note }) => regarding.name === metadata.name && note.includes(user))
    .map(({ reason }) => reason);
  const decisions = report.audit.filter(({ verb }) => verb === 'approve' || verb === 'retry');
  return [
    checkEqual(
      `status shows that ${user} approved and retried`,
      [...answers, ...(status?.interventions ?? [])].map(describe),
      wanted,
    ),
    buildCheck(
      'the Events show the same',
      named.includes('RequestApplied') && named.some((reason) => /Approv/.test(reason)),
      named,
    ),
    checkEqual('the report shows the same', decisions.map(describe), wanted),
    checkEqual("the API server's audit log shows the same", auditLog, wanted),
  ];
}

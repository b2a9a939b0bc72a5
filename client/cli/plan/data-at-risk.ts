import { printable } from '../../../api/core/text.js';
import { describeDataAtRisk } from '../../../api/plan/application/data-age.js';
import { findDestination, findOwningApplication } from '../../../api/plan/application/moves.js';
import { APPLICATION_TYPE } from '../../../api/plan/application/names.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { ignoring, isForbidden } from '../../../kube/error.js';

/** The line with which the confirmation of an application's Emergency run shows what it may lose (O13.11). */
export async function listDataFacts(kube: KubeClient, plan: DRPlan | undefined): Promise<[string, string][]> {
  const name = plan && findOwningApplication(plan);
  if (plan === undefined || name === undefined) return [];
  const application = await kube
    .get<DRApplication>({ ...APPLICATION_TYPE, namespace: plan.metadata.namespace, name })
    .catch(ignoring(isForbidden));
  const to = application && findDestination(application, plan.metadata.name);
  const text = application && to && describeDataAtRisk(application, to, kube.now());
  return text ? [['data', printable(text)]] : [];
}

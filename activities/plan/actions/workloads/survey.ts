import type { SiteSurvey } from '../../../../api/plan/application/inventory.js';
import type { KubeClient } from '../../../../kube/client.js';

/** Entries are `Kind/name` or `namespace/Kind/name`. */
export interface SurveyScope {
  namespaces: readonly string[];
  /** What Stop and Start leave alone: `spec.exclude`, and what a data workflow covers. */
  exclude: readonly string[];
  /** What any data entry covers. It accounts for pods and claims, and is still stopped. */
  covered: readonly string[];
}

/** @throws KubeError if the site does not answer */
export declare function surveySite(
  kube: KubeClient,
  scope: SurveyScope,
  signal: AbortSignal,
): Promise<SiteSurvey>;

/** One of the two moves of an application, with what the generators of its files share. */
import { shortenDnsLabel } from '../../../../api/plan/naming.js';
import { nameWorkload } from '../../../../api/plan/workloads.js';
import type { Application } from './application.js';
import { isSafeToResume, type Syncer } from './gitops.js';
import type { Site } from './site.js';

export interface Direction {
  app: Application;
  from: Site;
  to: Site;
}

export type Side = 'from' | 'to';

const MAX_NAME_LENGTH = 63;

export const nameAfter = (...parts: string[]): string => shortenDnsLabel(parts.join('-'), MAX_NAME_LENGTH);

export const namePlan = ({ namespace }: Application, to: Site): string => nameAfter(namespace, 'to', to.name);

/**
 * A workflow gets the name of a kubeconfig Secret as a parameter, so that both plans can use it. The site on which Drover runs
 * has one too, because a step without a target would act on the other site after a takeover.
 */
export const buildTarget = (side: Side): object => ({
  kubeconfigSecretRef: { name: `{{ .params.${side} }}` },
});

/** Those that apply something that the plan changes. */
export function listSyncers({ stopped, cronJobs }: Application, { gitOps }: Site): Syncer[] {
  const changed = new Set([...stopped, ...cronJobs].map(nameWorkload));
  return gitOps.syncers.filter(({ workloads }) => workloads.some((one) => changed.has(nameWorkload(one))));
}

export const listResumedSyncers = (app: Application, to: Site): Syncer[] =>
  listSyncers(app, to).filter(isSafeToResume);

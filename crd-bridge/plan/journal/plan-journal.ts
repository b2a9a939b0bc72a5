/** What the plan controllers need of the journal. */
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { Informer } from '../../../kube/informer.js';
import { createBacklog, type Backlog, type PendingCopy } from './backlog.js';
import { createCopier, type Copier } from './copier.js';
import type { Site, SiteRole } from './site.js';

export interface PlanJournal {
  site: Site;
  backlog: Backlog;
  /** Undefined unless this installation holds a confirmed claim. */
  copier(): Copier | undefined;
  /** Forgets which records exist. */
  reset(): void;
}

export function createPlanJournal(
  site: Site,
  executions: Pick<Informer<DRPlanExecution>, 'get' | 'list'>,
): PlanJournal {
  const backlog = createBacklog();
  let current: { key: string; copier: Copier } | undefined;
  return {
    site,
    backlog,
    reset: () => (current = undefined),
    copier() {
      const role = site.role();
      if (role.kind === 'standby' || !role.isConfirmed) return undefined;
      const key = `${role.claim} ${role.restored === undefined}`;
      const mayCopy = ({ category, namespace, name }: PendingCopy): boolean =>
        category !== 'drplanexecutions' || isWhole(role, executions.get(namespace, name));
      const deps = {
        site,
        backlog,
        listExecutions: () => executions.list(),
        mayCopy: role.restored && mayCopy,
      };
      if (current?.key !== key) current = { key, copier: createCopier(deps, role.claim) };
      return current.copier;
    },
  };
}

/** False for an execution that a takeover may still have to restore. */
export const isWhole = (role: SiteRole, execution: DRPlanExecution | undefined): boolean =>
  role.kind === 'active' &&
  (role.restored === undefined ||
    execution?.status?.journal?.claim === role.claim ||
    role.restored.includes(execution?.metadata.uid ?? ''));

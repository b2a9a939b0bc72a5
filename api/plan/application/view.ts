import { toFacts, toLinks } from '../../core/view/model.js';
import type { Tone, ViewModel, ViewTable } from '../../core/view/model.js';
import { findSiteState, movePlanName } from './moves.js';
import type { DRApplication, DRApplicationStatus } from './schema.js';

const PHASES: Record<string, readonly [phase: string, tone: Tone]> = {
  True: ['Ready', 'success'],
  False: ['NotReady', 'failure'],
  Unknown: ['Pending', 'idle'],
};

/** Builds the view of an application: where it runs, what it runs, and its gaps. */
export function buildApplicationView(application: DRApplication): ViewModel {
  const { metadata, spec, status = {} } = application;
  const { inventory, move, gaps = [] } = status;
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  const [phase = 'Pending', tone = 'idle'] =
    move?.running === true ? (['Moving', 'running'] as const) : (PHASES[ready?.status ?? ''] ?? []);
  return {
    phase,
    tone,
    reason: ready?.reason,
    message: ready?.message,
    steps: [],
    waits: [],
    problems: gaps.map(({ subject, reason, message }) => ({ subject, tone: 'failure', reason, message })),
    operations: [],
    audit: [],
    facts: toFacts({
      'Active site': status.activeSite,
      Sites: spec.sites.map((site) => `${site} (${findSiteState(application, site)})`).join(', '),
      Namespaces: spec.namespaces.join(', '),
      RPO: spec.objectives?.rpo,
      'Last survey': status.surveyedAt,
      'Inventory changed': inventory?.takenAt,
    }),
    links: [
      ...spec.sites.flatMap((site) =>
        toLinks(`Plan to ${site}`, 'DRPlan', movePlanName(metadata.name, site)),
      ),
      ...toLinks('Last execution', 'DRPlanExecution', move?.execution),
    ],
    tables: [...toDataTables(status), ...toInventoryTables(status)],
  };
}

function toDataTables({ data }: DRApplicationStatus): ViewTable[] {
  if (data === undefined) return [];
  const rows = data.entries.map(({ name, lastSync, message }) => ({
    cells: [name, data.site, lastSync ?? `unknown: ${message}`],
  }));
  return [{ id: 'data', title: 'Data', columns: ['Name', 'Site', 'Last sync'], rows }];
}

function toInventoryTables({ inventory, held = [] }: DRApplicationStatus): ViewTable[] {
  if (inventory === undefined) return [];
  const losses = new Map(held.map(({ subject, change, since }) => [subject, `${change} since ${since}`]));
  const rows = [
    ...inventory.workloads.map((one) => ({
      ...one,
      state: `${one.replicas}${one.ready || one.replicas === 0 ? '' : ', unready'}`,
    })),
    ...inventory.cronJobs.map((one) => ({
      ...one,
      kind: 'CronJob',
      state: one.suspended ? 'suspended' : 'active',
    })),
    ...inventory.autoscalers.map((one) => ({ ...one, state: one.paused ? 'paused' : 'active' })),
  ].map(({ namespace, kind, name, state }) => {
    const subject = `${namespace}/${kind}/${name}`;
    return { cells: [subject, state, losses.get(subject) ?? ''] };
  });
  return [{ id: 'inventory', title: 'Inventory', columns: ['Object', 'Recorded', 'Recent loss'], rows }];
}

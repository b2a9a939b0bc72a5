import { toFacts, toLinks } from '../../core/view/model.js';
import type { ViewModel, ViewTable } from '../../core/view/model.js';
import { toTables } from '../../core/view/parts.js';
import type { DRPlan } from '../types.js';
import { toneOfPhase } from '../view/steps.js';
import { findDestination, findSiteState, movePlanName, rejoinPlanName } from './moves.js';
import type { DRApplication, DRApplicationStatus } from './schema.js';
import { describeApplicationState } from './summary.js';

export interface ApplicationViewOptions {
  /** Those of its two plans that were read. */
  plans?: readonly DRPlan[] | undefined;
}

const PHASES: Record<string, string> = { True: 'Ready', False: 'NotReady' };

/** Builds the view of an application: where it runs, what it runs, and its gaps. */
export function buildApplicationView(
  application: DRApplication,
  { plans = [] }: ApplicationViewOptions = {},
): ViewModel {
  const { metadata, spec, status = {} } = application;
  const { inventory, move, gaps = [] } = status;
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  const { headline, tone } = describeApplicationState(application);
  const canRejoin = spec.data?.some(({ rejoinRef }) => rejoinRef !== undefined) === true;
  const rejoining = spec.sites.filter((site) => canRejoin && site !== status.activeSite);
  return {
    phase: move?.running === true ? 'Moving' : (PHASES[ready?.status ?? ''] ?? 'Pending'),
    headline,
    tone,
    reason: ready?.reason,
    message: ready?.message,
    steps: [],
    waits: [],
    problems: gaps.map(({ subject, reason, message, lines }) => ({
      subject,
      tone: 'failure',
      reason,
      message,
      listing: lines,
    })),
    operations: [],
    audit: [],
    facts: toFacts({
      'Active site': status.activeSite,
      Namespaces: spec.namespaces.join(', '),
      RPO: spec.objectives?.rpo,
      'Last survey': status.surveyedAt,
      'Inventory changed': inventory?.takenAt,
    }),
    links: [
      ...spec.sites.flatMap((site) => toLinks('Plan', 'DRPlan', movePlanName(metadata.name, site))),
      ...rejoining.flatMap((site) => toLinks('Rejoin plan', 'DRPlan', rejoinPlanName(metadata.name, site))),
      ...toLinks('Last execution', 'DRPlanExecution', move?.execution),
    ],
    tables: [
      buildSitesTable(application),
      ...toMoveTables(application, plans),
      ...toDataTables(status),
      ...toInventoryTables(status),
    ],
  };
}

function buildSitesTable(application: DRApplication): ViewTable {
  const { spec, status: { activeSite, sites, data, gaps = [] } = {} } = application;
  const row = (label: string, read: (site: string) => string | undefined): ViewTable['rows'] => {
    const cells = spec.sites.map((site) => read(site) ?? '');
    return cells.join('') === '' ? [] : [{ cells: [label, ...cells] }];
  };
  const find = (site: string) => sites?.find(({ name }) => name === site);
  return {
    id: 'sites',
    title: 'Sites',
    columns: ['Site', ...spec.sites],
    rows: [
      ...row('Role', (site) => activeSite && (site === activeSite ? 'Active site' : 'Standby')),
      ...row('State', (site) => findSiteState(application, site)),
      ...row('Since', (site) => find(site)?.since),
      ...row('Data up to', (site) => (site === data?.site ? (data.lastSync ?? 'Unknown') : undefined)),
      ...row('Gaps', (site) => String(gaps.filter((gap) => gap.site === site).length)),
      ...row('API server', (site) => find(site)?.server),
    ],
  };
}

const toMoveTables = (application: DRApplication, plans: readonly DRPlan[]): ViewTable[] =>
  toTables({
    id: 'moves',
    title: 'Moves',
    columns: ['Execution', 'To', 'Operation', 'Phase', 'Started', 'Recovery time'],
    rows: plans
      .flatMap(({ metadata, status }) =>
        (status?.executionHistory ?? []).map((record) => ({
          ...record,
          to: findDestination(application, metadata.name) ?? '',
        })),
      )
      .sort((a, b) => Date.parse(b.startTime ?? '') - Date.parse(a.startTime ?? ''))
      .map(({ name, to, operationType, runMode = 'Planned', phase, startTime = '', measured = '' }) => ({
        cells: [name, to, operationType === 'Revert' ? operationType : runMode, phase, startTime, measured],
        tone: toneOfPhase(phase),
        link: { label: 'Execution', kind: 'DRPlanExecution', name },
      })),
  });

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

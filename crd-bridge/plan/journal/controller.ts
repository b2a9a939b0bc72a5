/** The bridge's background work for the journal: following the claims, copying changes, and reporting both. */
import { errorMessage } from '../../../api/core/errors.js';
import type { Informer } from '../../../kube/informer.js';
import {
  updateJournalState,
  type JournalReport,
  readJournalState,
} from '../../../shared/records/journal-state.js';
import { findFailure } from '../../../runtime/journal/breaker.js';
import { identifyJournal } from '../../../runtime/journal/claims.js';
import { findJournalHeartbeat, type JournalHeartbeat } from '../../../runtime/journal/heartbeat.js';
import { CLAIM_POLL_MS } from '../../../runtime/journal/journal.js';
import { addressObject } from '../../../runtime/journal/names.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { Sweep } from '../../core/controller.js';
import type { Services } from '../../core/services.js';
import type { DrDeps } from '../types.js';
import type { Backlog } from './backlog.js';
import { updateJournalConditions } from './condition.js';
import { lagSecondsOf } from './copier.js';
import type { CopiedCategory } from './copy.js';
import { createJournalMetrics } from './metrics.js';
import type { PlanJournal } from './plan-journal.js';
import { listPublicSettings } from './settings.js';
import { probeBucket } from '../../../runtime/journal/probe.js';
import { isHeldRun } from './held-runs.js';

const COPY_MS = 1_000;
const REPORT_MS = 10_000;
/** Each probe leaves a deleted key in a versioned bucket. */
const PROBE_MS = 3_600_000;
const PROBE_RETRY_MS = 60_000;

interface Observations {
  claims?: string[];
  newestRecord?: string;
  /** When the copier last completed a step. */
  copiedAt: number;
  problems: Partial<Record<'claims' | 'copy' | 'read' | 'keys' | 'probe', string>>;
}

interface Context extends PlanJournal {
  services: Pick<Services, 'config' | 'gate' | 'log' | 'metrics'>;
  deps: DrDeps;
  seen: Observations;
}

type Watched = Partial<Record<CopiedCategory, Informer>>;

export function createJournalSweeps(services: Context['services'], deps: DrDeps, others: Watched): Sweep[] {
  const metrics = createJournalMetrics(services.metrics.registry);
  if (deps.journal === undefined) return [];
  const { workflows, plans, applications, executions } = deps.caches;
  const watched = {
    ...others,
    drworkflows: workflows,
    drplans: plans,
    drapplications: applications,
    drplanexecutions: executions,
  };
  const context: Context = { ...deps.journal, services, deps, seen: { copiedAt: Date.now(), problems: {} } };
  metrics.watch(() => buildReport(context));
  return [
    { run: (signal) => followClaims(context, signal) },
    { run: (signal) => copyChanges(context, watched, signal) },
    { run: (signal) => publishReports(context, signal) },
    { run: (signal) => followHeartbeats(context, signal) },
    { run: (signal) => checkAccess(context, signal) },
  ];
}

async function followClaims(context: Context, signal: AbortSignal): Promise<void> {
  const { site, seen, services } = context;
  let known = site.role().kind;
  while (!signal.aborted) {
    seen.problems.claims = await findFailure(async () => {
      seen.claims = await site.reconcile();
      if (seen.claims.length === 0) context.reset();
    });
    const role = site.role();
    if (role.kind !== known) {
      known = role.kind;
      services.log.warn(
        {},
        role.kind === 'standby' ? role.message : `this installation is active, with claim ${role.claim}`,
      );
      services.gate.notify();
    }
    await sleepUnlessAborted(CLAIM_POLL_MS, signal);
  }
}

/** The first audit covers the objects that exist already. */
function watchChanges(backlog: Backlog, watched: Watched): void {
  let isWatching = false;
  for (const [category, cache] of Object.entries(watched) as [CopiedCategory, Informer][])
    cache.onChange(
      ({
        kind,
        object: {
          metadata: { namespace, name, resourceVersion },
        },
      }) => {
        if (isWatching)
          backlog.add({
            category,
            namespace,
            name,
            isUrgent: true,
            ...(kind === 'set' && { resourceVersion }),
          });
      },
    );
  isWatching = true;
}

async function copyChanges(context: Context, watched: Watched, signal: AbortSignal): Promise<void> {
  const { site, backlog, seen } = context;
  watchChanges(backlog, watched);
  while (!signal.aborted) {
    let hasMore = false;
    const copier = context.copier();
    if (site.role().kind === 'standby') {
      backlog.clear();
      context.reset();
      seen.copiedAt = Date.now();
      seen.problems.copy = undefined;
    } else if (
      seen.claims?.includes(copier?.index.claim ?? '') === true &&
      seen.problems.claims === undefined
    )
      seen.problems.copy = await findFailure(async () => {
        hasMore = (await copier?.step()) === true;
        seen.copiedAt = Date.now();
      });
    if (!hasMore) await sleepUnlessAborted(COPY_MS, signal);
  }
}

const findOutage = ({ site, seen: { problems } }: Context): string | undefined =>
  problems.claims ?? site.journal.problem() ?? problems.copy;

function buildReport(context: Context): JournalReport {
  const { site, backlog, seen, services, deps } = context;
  const role = site.role();
  const idleSeconds = Math.floor((Date.now() - seen.copiedAt - COPY_MS) / 1000);
  return {
    time: new Date(site.kube.now()).toISOString(),
    settings: { ...listPublicSettings(services.config), url: site.journal.store.url },
    newestClaim: seen.claims?.at(-1),
    problem:
      role.kind === 'active'
        ? (findOutage(context) ?? backlog.problem() ?? seen.problems.keys)
        : (seen.problems.claims ?? seen.problems.read ?? seen.problems.keys),
    accessProblem: role.kind === 'active' ? undefined : seen.problems.probe,
    ...(role.kind === 'active'
      ? {
          claim: role.claim,
          heldRuns: deps.caches.executions.list().filter((one) => isHeldRun(deps, one)).length,
          listSeconds: context.copier()?.listSeconds(),
          lagSeconds: Math.max(lagSecondsOf(backlog), idleSeconds),
        }
      : { newestRecord: seen.newestRecord }),
  };
}

/** This also proves that a standby has the right keys. */
async function readNewestRecord({ site, seen }: Context): Promise<void> {
  if (seen.claims === undefined) return;
  const { store } = site.journal;
  const { claim } = await identifyJournal(
    store,
    seen.claims,
    (await readJournalState(site.kube, site.namespace)).site.journal,
  );
  const { mark, heartbeat } = await findJournalHeartbeat(store, claim);
  // A record that this site cannot read fails here. One that release 0.3.0 has just replaced is missing.
  const readable = heartbeat ?? (mark === undefined ? undefined : await store.read<JournalHeartbeat>(mark));
  seen.newestRecord = readable?.time ?? seen.newestRecord;
}

/** Apart from the reports, because finding the heartbeat of release 0.3.0 can take minutes. */
async function followHeartbeats(context: Context, signal: AbortSignal): Promise<void> {
  const { site, seen } = context;
  while (!signal.aborted) {
    const isStandby = site.role().kind === 'standby';
    if (isStandby) seen.problems.read = await findFailure(() => readNewestRecord(context));
    await sleepUnlessAborted(isStandby && seen.newestRecord !== undefined ? REPORT_MS : COPY_MS, signal);
  }
}

/** A standby only reads, so nothing else would show that it could not write after a takeover. */
async function checkAccess({ site, seen }: Context, signal: AbortSignal): Promise<void> {
  const { journal } = site;
  let probedAt = 0;
  for (; !signal.aborted; await sleepUnlessAborted(REPORT_MS, signal)) {
    const failure = await findFailure(async () => journal.checkKeys?.());
    seen.problems.keys = failure && `the journal keys cannot be loaded: ${failure}`;
    const isDue = Date.now() - probedAt >= (seen.problems.probe === undefined ? PROBE_MS : PROBE_RETRY_MS);
    if (site.role().kind !== 'standby' || !isDue) continue;
    seen.problems.probe = await probeBucket(journal.store).catch(errorMessage);
    probedAt = Date.now();
  }
}

/** A bridge that starts during an outage must not forget what a takeover without the journal goes by. */
const keepLastSeen = ({ seen }: Context, report: JournalReport, earlier?: JournalReport): JournalReport =>
  seen.claims === undefined && earlier?.settings['url'] === report.settings['url']
    ? { ...report, newestClaim: earlier?.newestClaim, newestRecord: earlier?.newestRecord }
    : report;

async function publishReports(context: Context, signal: AbortSignal): Promise<void> {
  const {
    site,
    services: { log },
  } = context;
  let published: { report: JournalReport; at: number } | undefined;
  for (; !signal.aborted; await sleepUnlessAborted(COPY_MS, signal)) {
    const isDue = Date.now() - (published?.at ?? 0) >= REPORT_MS;
    const report = buildReport(context);
    const hasChanged = (field: keyof JournalReport): boolean => report[field] !== published?.report[field];
    try {
      if (
        isDue ||
        (['problem', 'accessProblem', 'claim', 'newestClaim', 'newestRecord', 'heldRuns'] as const).some(
          hasChanged,
        )
      ) {
        if (hasChanged('problem')) log.warn({}, report.problem ?? 'the journal works again');
        await updateJournalState(site.kube, site.namespace, (state) => ({
          report: keepLastSeen(context, report, state.report),
        }));
        published = { report, at: Date.now() };
      }
      if (report.claim !== undefined) await showOnExecutions(context);
    } catch (error) {
      if (!signal.aborted) log.warn({}, `cannot report the state of the journal: ${errorMessage(error)}`);
    }
  }
}

const showOnExecutions = (context: Context): Promise<void> =>
  updateJournalConditions(context.deps, {
    backlog: context.backlog,
    outage: findOutage(context),
    isCopied: (metadata) => context.copier()?.index.has(addressObject('drplanexecutions', metadata)) === true,
  });

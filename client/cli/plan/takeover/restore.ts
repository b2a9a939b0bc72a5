/**
 * The steps of a takeover after its claim (S10.5).
 *
 * | Interrupted in phase | This site | The next `drover takeover` |
 * |---|---|---|
 * | `Claimed` | is a standby, and so is the old one | claims again, and restores everything |
 * | `Restoring` | is active, but refuses to revert or continue the runs that come later | keeps the claim, and restores those |
 */
import { randomUUID } from 'node:crypto';
import { restoreDeleted } from '../../../../restore/takeover/restore-deleted.js';
import { setTimeout as sleep } from 'node:timers/promises';
import { countOf, printable } from '../../../../api/core/text.js';
import type { KubeObject } from '../../../../kube/object.js';
import {
  createOwnerCheck,
  enterPhase,
  type ClaimedSite,
  type TakeoverSite,
} from '../../../../restore/takeover/phases.js';
import { claimClusterOf, claimNumberOf } from '../../../../runtime/journal/claims.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { addKeysToKeyring, locateKeyring } from '../backup/keyring.js';
import { restoreKeyObject } from '../backup/report-keys.js';
import { hasNoHistory, stripServerFields } from '../../../../restore/restorable.js';
import {
  listObjects,
  listTriggersToSuspend,
  restoreApplicationStates,
  restoreDefinitions,
  restorePlanStates,
  resetTriggers,
} from '../../../../restore/takeover/restore-definitions.js';
import { restoreRuns } from '../../../../restore/takeover/restore-runs.js';
import { createRestorer, type Restorer } from '../../../../restore/takeover/restorer.js';
import { describeInterruptedRun, describeRunsAtBothSites } from './summary.js';
import type { Survey } from '../../../../restore/takeover/survey.js';
import {
  listLeftOut,
  restoreLeftOutObjects,
  restoreLeftOutRuns,
} from '../../../../restore/takeover/left-out.js';
import type { DRPlan } from '../../../../api/plan/types.js';
import { findRunsAtBothSites, listRunsSince } from '../../../../restore/takeover/both-sites.js';
import { markPlans } from '../../../../restore/takeover/written-for.js';

/** What the forms of the command have that need no bucket. */
export interface SiteSession extends Pick<TakeoverSite, 'namespace' | 'onProgress'> {
  context: CommandContext;
  cluster: ClusterConnection;
}

export interface TakeoverSession extends SiteSession, Omit<TakeoverSite, 'cluster'> {
  options: { allowPartial?: boolean; replaceDefinitions?: boolean };
}

/** A component reloads its seal keys at most once in this time. */
const KEY_RELOAD_MS = 1_000;
const MAX_LISTED = 20;

const hasHistory = (status: DRPlan['status']): boolean => !hasNoHistory(status);

const listProblems = ({ failures, collisions }: Restorer, { catalog }: Survey): string[] => [
  ...catalog.damage,
  ...failures,
  ...collisions,
];

export async function restoreJournal(
  session: TakeoverSession,
  claimed: ClaimedSite,
  survey: Survey,
): Promise<void> {
  const site = { ...claimed, owner: randomUUID() };
  const { context, cluster, options } = session;
  const { terminal } = context;
  const restorer = createRestorer(cluster.kube, session.onProgress, createOwnerCheck(session, site));
  const now = new Date(context.now()).toISOString();
  const isActive = site.phase === 'Restoring';
  const since = site.withoutJournal?.time;
  const hasRunHere = (status: DRPlan['status']): boolean =>
    since === undefined ? hasHistory(status) : listRunsSince(status, since).length > 0;
  const atBothSites = since === undefined ? [] : await findRunsAtBothSites(cluster.kube, survey, since);

  await enterPhase(
    session,
    site,
    ({ claim, phase }) => !isActive || (claim === site.claim && phase === 'Restoring'),
  );
  await restoreKeys(session, restorer, survey);
  const keysLoadable = sleep(KEY_RELOAD_MS);
  await restoreDefinitions(restorer, survey, { replaces: options.replaceDefinitions === true });
  await markPlans(restorer, survey.plans, claimClusterOf(site.claim));
  if (!isActive || since !== undefined)
    await resetTriggers(restorer, await listTriggersToSuspend(cluster.kube, survey, since), {
      keepsSchedule: isActive,
    });
  await restoreRuns(restorer, survey, survey.first, site.restored ?? []);
  await restorePlanStates(restorer, survey, { hasRunHere: isActive ? hasRunHere : () => false, now });
  await restoreApplicationStates(restorer, survey);
  if (!isActive) {
    assertNothingLeftOut(session, listProblems(restorer, survey), 'no site is active now');
    await keysLoadable;
    await enterPhase(session, {
      ...site,
      phase: 'Restoring',
      restored: [...new Set(restorer.uids.values())],
    });
  }
  terminal.out(
    `${terminal.outStyle.sign('Succeeded')} this site is active, with claim ${claimNumberOf(site.claim)}`,
  );
  const lines = survey.interrupted
    .filter(
      (run) => !atBothSites.some(({ plan }) => plan === `${run.metadata.namespace}/${run.spec.planRef}`),
    )
    .flatMap((run) => describeInterruptedRun(context, run, restorer.uids, survey));
  for (const line of [...lines, ...atBothSites.map(describeRunsAtBothSites)]) terminal.out(line);
  await reportTriggers(session);

  await restoreFinishedRuns(session, restorer, survey);
  await restoreAndReportDeleted(session, site, restorer, survey);
  await restorePlanStates(restorer, survey, { hasRunHere, now });
  const problems = listProblems(restorer, survey);
  // Without the journal, this site could not know which names were taken.
  const faults = since === undefined ? problems : listProblems({ ...restorer, collisions: [] }, survey);
  assertNothingLeftOut(session, faults, 'this site is active, but finished runs cannot be reverted yet');
  await enterPhase(session, {
    ...site,
    phase: 'Active',
    restored: undefined,
    withoutJournal: undefined,
    leftOut: listLeftOut(restorer, survey),
  });
  for (const problem of problems) terminal.note(terminal.noteStyle.warn(`left out: ${printable(problem)}`));
  terminal.note(
    `the takeover has finished${problems.length === 0 ? '' : `, without ${countOf(problems.length, 'record')}`}`,
  );
}

/** At an active site: restores what its takeover has left out. */
export async function completeTakeover(
  session: TakeoverSession,
  active: ClaimedSite,
  survey: Survey,
): Promise<void> {
  const site = { ...active, owner: randomUUID() };
  const { context, cluster } = session;
  const { terminal } = context;
  const restorer = createRestorer(cluster.kube, session.onProgress, createOwnerCheck(session, site));
  await enterPhase(session, site, ({ owner, phase }) => owner === active.owner && phase === 'Active');
  await restoreKeys(session, restorer, survey);
  const restored = await restoreLeftOutRuns(restorer, survey, site.leftOut ?? []);
  const objects = await restoreLeftOutObjects(restorer, survey, site.leftOut ?? []);
  await restorePlanStates(restorer, survey, {
    hasRunHere: hasHistory,
    now: new Date(context.now()).toISOString(),
  });
  const leftOut = listLeftOut(restorer, survey).filter((id) => site.leftOut?.includes(id));
  await enterPhase(session, { ...site, leftOut });
  terminal.out(
    `this site is already active; restored ${countOf(restored.length, 'execution')} and ${countOf(objects, 'other object')} that had been left out`,
  );
  for (const execution of survey.interrupted.filter((one) => restored.includes(one)))
    for (const line of describeInterruptedRun(context, execution, restorer.uids, survey)) terminal.out(line);
  const problems = listProblems(restorer, survey);
  assertNothingLeftOut(session, problems, 'this site stays active');
  for (const problem of problems) terminal.note(terminal.noteStyle.warn(`left out: ${printable(problem)}`));
}

async function restoreKeys(
  { cluster, namespace }: TakeoverSession,
  restorer: Restorer,
  { sealKeys, reportKeys }: Survey,
): Promise<void> {
  await addKeysToKeyring(cluster.kube, locateKeyring(cluster, namespace), sealKeys);
  await restorer.each('report keys', reportKeys, (object) =>
    restoreKeyObject(
      cluster.kube,
      stripServerFields({ ...object, metadata: { ...object.metadata, namespace } }),
      { signs: true },
    ),
  );
}

async function restoreFinishedRuns(
  { context }: TakeoverSession,
  restorer: Restorer,
  survey: Survey,
): Promise<void> {
  const { catalog, later } = survey;
  if (later.executions.length > 0)
    context.terminal.note(
      `restoring ${countOf(later.executions.length, 'finished execution')}; you can start and continue runs meanwhile`,
    );
  await restoreRuns(restorer, survey, later, []);
  await restorer.each('reports', [...catalog.current('drreports').values()], async (record) => {
    const report = await catalog.read<KubeObject>(record);
    if (report !== undefined) await restorer.create(stripServerFields(report));
  });
}

/** What cannot be restored of these never stops a takeover. */
async function restoreAndReportDeleted(
  session: TakeoverSession,
  site: ClaimedSite,
  { uids }: Restorer,
  survey: Survey,
): Promise<void> {
  const { terminal } = session.context;
  const restorer = {
    ...createRestorer(session.cluster.kube, session.onProgress, createOwnerCheck(session, site)),
    uids,
  };
  const { restored, problems } = await restoreDeleted(
    session,
    restorer,
    survey,
    new Date(session.context.now()).toISOString(),
  );
  for (const name of restored)
    terminal.out(
      `${printable(name)} had been deleted at the old site, and is restored; delete it again if that was intended`,
    );
  for (const problem of problems)
    terminal.note(
      terminal.noteStyle.warn(`deleted at the old site, and not restored: ${printable(problem)}`),
    );
}

export async function reportTriggers({ context: { terminal }, cluster }: SiteSession): Promise<void> {
  const triggers = await listObjects<KubeObject & { spec: { suspend?: boolean } }>(cluster.kube, [
    'DRTrigger',
  ]);
  for (const [name, { spec }] of triggers)
    terminal.out(
      `${name} ${spec.suspend === true ? 'is suspended; to resume it, set spec.suspend to false as the user that it should act as' : 'fires here from now on'}`,
    );
}

/** @param consequence completes the error message */
export function assertNothingLeftOut(
  { options }: TakeoverSession,
  problems: readonly string[],
  consequence: string,
): void {
  if (problems.length === 0 || options.allowPartial === true) return;
  throw new CliError(
    `${countOf(problems.length, 'record')} of the journal cannot be restored; ${consequence}`,
    {
      hints: [
        ...problems.slice(0, MAX_LISTED).map(printable),
        'fix the cause and run the command again, or pass --allow-partial to go on without them',
      ],
    },
  );
}

import { clusterId } from '../../../../api/core/cluster-id.js';
import { errorMessage } from '../../../../api/core/errors.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { RestoreError } from '../../../../restore/error.js';
import {
  awaitsLateClaim,
  readJournalState,
  type JournalState,
} from '../../../../shared/records/journal-state.js';
import { ownNamespace } from '../../../../kube/own-namespace.js';
import { readState } from '../../../../local/data/state.js';
import {
  baseRecordName,
  claimClusterOf,
  claimNumberOf,
  findNewerClaim,
  identifyJournal,
  listClaims,
  type ClaimBase,
} from '../../../../runtime/journal/claims.js';
import { BucketUnavailableError } from '../../../../runtime/journal/store.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { runsControlPlane } from '../../core/cluster.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { warnOfRemovedKeys } from '../takeover/removed-keys.js';
import { assertKeysCompatible, locateKeyring } from '../backup/keyring.js';
import { createThrottledProgress } from '../backup/progress.js';
import { assertBridgeSeesClaim, awaitCurrentReport } from '../takeover/bridge-checks.js';
import { listCountedRecords } from '../../../../runtime/journal/counted-records.js';
import { createCatalog } from '../../../../restore/takeover/catalog.js';
import { claimJournal } from '../../../../restore/takeover/claim.js';
import { addJournalFlags, connectToJournal, type JournalFlags } from '../takeover/connect.js';
import { awaitsMove, moveJournal } from '../takeover/move-journal.js';
import {
  assertNothingLeftOut,
  restoreJournal,
  type TakeoverSession,
  completeTakeover,
} from '../takeover/restore.js';
import {
  describeReadiness,
  isOldSiteFenced,
  listJournalFacts,
  listTakeoverWarnings,
} from '../takeover/summary.js';
import { surveyJournal, type Survey } from '../../../../restore/takeover/survey.js';
import { inspectTarget } from '../../../../restore/takeover/target.js';
import { countOf, printable } from '../../../../api/core/text.js';
import { asWarning } from '../../../../api/core/warning.js';
import { probeBucket } from '../../../../runtime/journal/probe.js';
import { pollUntil } from '../../../../runtime/poll.js';
import { releaseRuns } from '../takeover/release-runs.js';
import { takeOverWithoutJournal } from '../takeover/without-journal.js';

/** Options of `drover takeover`. */
export interface TakeoverOptions extends JournalFlags {
  dryRun?: boolean;
  allowPartial?: boolean;
  replaceDefinitions?: boolean;
  withoutJournal?: boolean;
  reason?: string;
  releaseRuns?: boolean;
  systemNamespace?: string;
  yes?: boolean;
}

const LATE_CLAIM_WAIT = { timeoutMs: 15_000, everyMs: 250 };

type Session = TakeoverSession & { options: TakeoverOptions; state: JournalState };

/** Makes this installation the active one. Nothing is changed before the user has confirmed. */
export async function runTakeoverCommand(context: CommandContext, options: TakeoverOptions): Promise<number> {
  if (options.reason !== undefined && options.withoutJournal !== true)
    throw usageError('--reason is used only with --without-journal');
  const cluster = await context.openCluster();
  const { kube, local } = cluster;
  const namespace = await ownNamespace(
    options.systemNamespace ?? (context.environment.env['DROVER_NAMESPACE'] || undefined),
  );
  const state = await readJournalState(kube, namespace);
  // A report outlasts the settings that it is about.
  if (local !== undefined && (await readState(local.paths.state))?.journal === undefined) delete state.report;
  if (state.report === undefined && !runsControlPlane(local))
    throw new CliError(`no bridge in namespace ${namespace} reports a journal; nothing was changed`, {
      hints: [
        'install the chart with standby: true and the journal values of the active site, or pass --system-namespace NAME',
      ],
    });
  const onProgress = createThrottledProgress({ note: context.terminal.note });
  if (options.withoutJournal === true || options.releaseRuns === true) {
    const session = { context, cluster, namespace, onProgress };
    if (state.report === undefined)
      throw new CliError('this environment has no journal, so it is active; nothing was changed');
    await (options.releaseRuns === true
      ? releaseRuns(session, options)
      : takeOverWithoutJournal(session, state, options));
    return EXIT.ok;
  }
  const store = await connectToJournal(
    context,
    { kube, namespace, isLocal: local !== undefined, report: state.report },
    options,
  );
  try {
    context.terminal.note(`reading the journal at ${store.url}`);
    await takeOver({ context, cluster, namespace, options, state, store, onProgress, cache: new Map() });
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof BucketUnavailableError)) throw error;
    throw new CliError(error.message, {
      hints: [
        'check the bucket and its credentials, then run the command again',
        ...(state.report === undefined || state.report.claim !== undefined
          ? []
          : [
              `if the bucket stays down, run "${context.formatCommand('takeover --without-journal --reason TEXT')}"`,
            ]),
      ],
      cause: error,
    });
  } finally {
    store.close();
  }
}

const survey = (session: Session, names: readonly string[], isFixed: boolean): Promise<Survey> =>
  surveyJournal(createCatalog(session, names, { isFixed }), new Date(session.context.now()).toISOString());

async function takeOver(session: Session): Promise<void> {
  const { context, cluster, store, options, state } = session;
  const known = await listClaims(store);
  if (awaitsMove(state, store.url, known)) return moveJournal(session, state, options);
  if (state.site.withoutJournal !== undefined) return restoreHistory(session);
  const { claim: source, record } = await identifyJournal(store, known, state.site.journal);
  const { phase, claim: held = '' } = state.site;
  if (
    (phase === 'Active' || phase === 'Restoring') &&
    known.includes(held) &&
    findNewerClaim(known, held) === undefined
  )
    return resume(session, held);

  if (state.report !== undefined)
    await awaitCurrentReport(session, ({ problem }) => (options.allowPartial === true ? undefined : problem));
  const preview = await confirmTakeover(session, source);
  if (options.dryRun === true) return context.terminal.note('nothing was changed: --dry-run');
  if (state.report === undefined) await attachLocalEnvironment(session, preview);
  const { claim, names } = await claimJournal(store, {
    cluster: clusterId(await readClusterUid(cluster.kube)),
    record,
    known,
  });
  await assertBridgeSeesClaim(session, claim);
  await restoreJournal(
    session,
    { phase: 'Claimed', claim, ...record },
    await survey(session, names, true),
  ).catch(explainStop);
}

/** After a takeover without the journal, the bridge claims it, because that also stops the old site's runs. */
async function restoreHistory(session: Session): Promise<void> {
  const { cluster, namespace } = session;
  const awaitsClaim = ({ site }: JournalState): boolean => awaitsLateClaim(site);
  session.onProgress(() => "waiting for this site's bridge to claim the journal");
  const state = await pollUntil(
    () => readJournalState(cluster.kube, namespace),
    (one) => !awaitsClaim(one),
    LATE_CLAIM_WAIT,
  );
  if (awaitsClaim(state))
    throw new CliError(
      `this site is active without the journal, and its bridge has not claimed it yet: ${state.report?.problem ?? 'it is still reading'}`,
      { hints: ['see "drover doctor", and run the command again'] },
    );
  const { claim = '', withoutJournal } = state.site;
  return withoutJournal === undefined
    ? takeOver({ ...session, state })
    : resume({ ...session, state }, claim);
}

function explainStop(error: unknown): never {
  if (error instanceof CliError || error instanceof RestoreError) throw error;
  throw new CliError(`the takeover has stopped halfway: ${errorMessage(error)}`, {
    hints: [
      'the old site is a standby already; fix the cause, and run the command again',
      'if the bucket stays down, add --without-journal --reason TEXT',
    ],
    cause: error,
  });
}

async function resume(session: Session, claim: string): Promise<void> {
  const {
    context: { terminal },
    state: { site },
    store,
    options,
  } = session;
  if (site.phase === 'Active' && (site.leftOut ?? []).length === 0)
    return terminal.out(`this site is already active, with claim ${claimNumberOf(claim)}`);
  if (options.dryRun === true)
    return terminal.out('this site is active, and has yet to restore finished runs');
  const names = await store.read<ClaimBase>(baseRecordName(claim));
  if (names === undefined)
    assertNothingLeftOut(
      session,
      [`record ${baseRecordName(claim)} has been deleted`],
      'nothing was changed',
    );
  const restore = site.phase === 'Active' ? completeTakeover : restoreJournal;
  await restore(session, { ...site, claim }, await survey(session, names ?? [], true)).catch(explainStop);
}

const MAX_PREVIEWS = 5;

/** A site that is alive can replace a record between the list and the read. */
async function previewJournal(
  session: Session,
  source: string,
): Promise<{ found: Survey; isWhole: boolean }> {
  for (let attempt = 1; ; attempt += 1) {
    const { names, isWhole, heartbeat } = await listCountedRecords(session.store, source);
    const surveyed = await survey(session, names, false);
    // The records have the mode, but not the time of the last heartbeat.
    const found = { ...surveyed, heartbeat: heartbeat ?? surveyed.heartbeat };
    if (found.catalog.unread.size === 0 || found.catalog.damage.size > 0 || attempt === MAX_PREVIEWS)
      return { found, isWhole };
  }
}

async function confirmTakeover(session: Session, source: string): Promise<Survey> {
  const { context, cluster, namespace, options } = session;
  const { found, isWhole } = await previewJournal(session, source);
  assertNothingLeftOut(session, [...found.catalog.damage], 'nothing was changed');
  const target = await inspectTarget(cluster.kube, namespace, found);
  assertNothingLeftOut(session, [...target.collisions, ...target.rejections], 'nothing was changed');
  await assertKeysCompatible(cluster.kube, locateKeyring(cluster, namespace), found.sealKeys);
  const undeletable = await probeBucket(session.store);
  const now = context.now();
  await confirmAction(
    context.terminal,
    {
      question: isOldSiteFenced(found) ? 'Take over?' : 'Is the old site off, and shall this one take over?',
      facts: [
        ['context', `${cluster.context} (${cluster.kube.server})`],
        ['from', `cluster ${claimClusterOf(source)}, with claim ${claimNumberOf(source)}`],
        ...listJournalFacts(found, now),
        ['plans', printable(describeReadiness(target.plans))],
      ],
      warnings: [
        ...(undeletable === undefined ? [] : [asWarning('JournalNotWritable', undeletable)]),
        ...(session.state.site.claim === undefined ? [] : await warnOfRemovedKeys(session, found)),
        ...listTakeoverWarnings(found, target, {
          now,
          isWhole,
          replaces: options.replaceDefinitions === true,
        }),
      ],
    },
    options.yes === true || options.dryRun === true,
  );
  const doubts = target.plans.problems.length + Number(undeletable !== undefined);
  if (options.dryRun === true && doubts > 0)
    throw new CliError(
      `a takeover would go on, but ${countOf(doubts, 'check')} failed, as the warnings show; nothing was changed`,
    );
  return found;
}

/** A local environment that was started without a journal becomes a standby first. */
async function attachLocalEnvironment({ context, options }: Session, { heartbeat }: Survey): Promise<void> {
  const { restartLocalComponents } = await import('../../installation/work/up.js');
  await restartLocalComponents(context, {
    DROVER_JOURNAL_MODE: heartbeat?.mode,
    ...addJournalFlags(context.environment.env, options),
    DROVER_STANDBY: 'true',
  });
}

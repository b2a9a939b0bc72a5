/** Runs the preflight inside an activity, with the identity, policy and egress rules that a run would have. */
import { CancelledFailure } from '@temporalio/activity';
import type { NestedCheck, RunIdentity } from '../../../workflows/plan/contract.js';
import { PREFLIGHT_MS } from '../../../workflows/plan/contract/preflight.js';
import type { PreflightOutcome, RiskCheckTask } from '../../../workflows/plan/contract/preflight.js';
import type { AbortReason } from '../../core/abort.js';
import { startAttemptMonitor } from '../../core/attempt-monitor.js';
import type { EgressPolicy } from '../../core/egress.js';
import { steadyHeartbeats } from '../../core/heartbeats.js';
import { openPlanAccount } from '../attempt/plan-account.js';
import type { PlanAccountDeps } from '../attempt/plan-account.js';
import { SnapshotError } from '../attempt/snapshots.js';
import type { SnapshotStore } from '../attempt/snapshots.js';
import { preflight } from './preflight.js';
import type { PreflightOptions } from './preflight.js';
import { predictRun } from './readiness.js';
import { countVerdicts, createPlanRedactor, summarizePreflight } from './report.js';
import { readSecretRoom, SECRET_QUOTA } from './secret-quota.js';
import { predictOutage } from './survey.js';
import { createCredentialBroker } from '../cloud/broker.js';
import { quoteLiveText } from '../../../api/plan/quote-live-value.js';
import { checkCoverage } from './coverage/check.js';
import { judgeEmergency, withSurvivingProblems } from './emergency.js';
import type { OutageForecast } from '../../../api/plan/schema/outage.js';
import type { WorkspaceInspector } from './preflight-workspace.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { ConsentRefusal } from '../../../api/plan/consent.js';
import { provesFinalSync } from './final-sync.js';
import { checkRisks, type RiskCheckOptions } from './risks.js';

export interface SnapshotCheckDeps extends PlanAccountDeps {
  snapshots: SnapshotStore;
  egress: EgressPolicy;
  inspectWorkspace?: WorkspaceInspector | undefined;
}

type Purpose = 'run' | 'readiness';

const HEARTBEAT_MS = 2000;
/** A run waits for this check, so a silent cluster must not use up the time of a whole preflight. */
const RISK_CHECK_MS = 30_000;
const MAX_VERDICT_CHARACTERS = 1200;

/**
 * @param run an identity that the caller has verified
 * @throws CancelledFailure if the activity is cancelled; KubeError if the snapshot or the policies are temporarily
 *   unreadable
 */
export const checkSnapshot = (
  run: RunIdentity,
  deps: SnapshotCheckDeps,
  purpose: Purpose,
  nestedKinds?: PreflightOptions['nestedKinds'],
): Promise<PreflightOutcome> =>
  monitorCheck(PREFLIGHT_MS, (signal) => checkAsAccount(run, signal, deps, { purpose, nestedKinds })).catch(
    (error: unknown) => {
      if (error instanceof SnapshotError) return failed('SnapshotLost', error.message);
      throw error;
    },
  );

export const checkSnapshotRisks = (
  task: RiskCheckTask,
  deps: SnapshotCheckDeps,
  isSealed: (run: RunIdentity) => Promise<boolean>,
): Promise<ConsentRefusal | undefined> =>
  monitorCheck(RISK_CHECK_MS, async (signal) => {
    const { inspectWorkspace: inspect } = deps;
    // If the seal, the account or the snapshot is unusable, the first action fails with that cause.
    async function open({
      run,
      staleData,
      isPartial,
      nestedChecks = [],
    }: Omit<NestedCheck, 'at'>): Promise<RiskCheckOptions | undefined> {
      if (run === undefined || !(await isSealed(run))) return undefined;
      const options = await openPreflight(run, signal, deps).catch((error: unknown) => {
        if (error instanceof SnapshotError) return undefined;
        throw error;
      });
      if (options === undefined || 'reason' in options) return undefined;
      return {
        ...options,
        staleData,
        isPartial,
        executionName: run.name,
        allowsSurplus: run.nesting !== undefined,
        isCheckedByParent: run.nesting?.isChecked === true,
        inspectWorkspace:
          inspect && ((workspace, variables) => inspect(workspace, variables, signal, { onlySure: true })),
        findNestedRefusal: (position) => nestedChecks.find(({ at }) => at === position)?.refusal,
        async openNested(position) {
          const nested = nestedChecks.find(({ at }) => at === position);
          return nested && open(nested);
        },
      };
    }
    const options = await open(task);
    return options && checkRisks(options);
  });

export async function monitorCheck<T>(
  timeoutMs: number,
  check: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const monitor = startAttemptMonitor({
    timeoutMs,
    details: () => undefined,
    heartbeats: steadyHeartbeats(HEARTBEAT_MS),
  });
  try {
    const outcome = await check(monitor.signal);
    // Only after a timeout are the unchecked actions a result. Otherwise the next attempt checks them.
    const aborted = monitor.signal.reason as AbortReason | undefined;
    if (aborted === 'cancelled') throw new CancelledFailure('the preflight was cancelled');
    if (aborted !== undefined && aborted !== 'timeout') throw new Error('the preflight was interrupted');
    return outcome;
  } finally {
    monitor.stop();
  }
}

async function openPreflight(
  run: RunIdentity,
  signal: AbortSignal,
  deps: SnapshotCheckDeps,
): Promise<PreflightOptions | Refusal> {
  const account = await openPlanAccount(run, signal, deps);
  if ('reason' in account) return account;
  return {
    snapshot: await deps.snapshots.read(run.snapshot),
    namespace: run.namespace,
    accept: run.accept,
    writtenFor: run.writtenFor,
    ...account,
    management: deps.kube,
    egress: deps.egress,
    // Credentials from an earlier check would hide that a trust has been revoked.
    cloud: createCredentialBroker(deps)(run),
    skipsSites: true,
    signal,
  };
}

async function checkAsAccount(
  run: RunIdentity,
  signal: AbortSignal,
  deps: SnapshotCheckDeps,
  { purpose, nestedKinds }: { purpose: Purpose } & Pick<PreflightOptions, 'nestedKinds'>,
): Promise<PreflightOutcome> {
  const opened = await openPreflight(run, signal, deps);
  if ('reason' in opened) return failed(opened.reason, opened.message);
  const { snapshot, kube } = opened;
  const assumeDown = purpose === 'run' ? snapshot.assumeDown : snapshot.plan.spec.readiness?.assumeDown;
  const outage =
    assumeDown && (await predictOutage(snapshot, assumeDown, { kube, definitions: kube, signal }));
  if (purpose === 'run' && outage?.forecast.verdict === 'Invalid')
    return failed('InvalidField', `spec.assumeDown: ${outage.forecast.message}`);
  // Readiness also checks a Planned run, with every target.
  const options = { ...opened, nestedKinds, leaveOut: purpose === 'run' ? outage?.leaveOut : undefined };
  return purpose === 'run'
    ? withForecast(summarizePreflight(await preflight(options), snapshot), outage?.forecast)
    : checkReadiness(options, deps, outage);
}

type Checked = Extract<PreflightOutcome, { kind: 'checked' }>;

const withForecast = (outcome: Checked, outage: OutageForecast | undefined): Checked =>
  outage === undefined ? outcome : { ...outcome, report: { ...outcome.report, outage } };

async function checkReadiness(
  options: PreflightOptions,
  { kube, inspectWorkspace }: SnapshotCheckDeps,
  outage: Awaited<ReturnType<typeof predictOutage>> | undefined,
): Promise<Checked> {
  const { snapshot } = options;
  const secretRoom = await readSecretRoom(kube, options.namespace, options.signal);
  const actions = await predictRun({ ...options, secretRoom, inspectWorkspace });
  const notChecked = actions
    .flatMap(({ findings }) => findings)
    .find(({ level, reason }) => level === 'untried' && reason === SECRET_QUOTA)?.message;
  const forecast = outage && withSurvivingProblems(outage.forecast, outage.leaveOut, actions, snapshot);
  const { status, message } = judgeEmergency(actions, snapshot);
  const { protects } = snapshot.plan.spec.readiness ?? {};
  return {
    ...withForecast(summarizePreflight(actions, snapshot), forecast),
    steps: countVerdicts(actions),
    emergency: {
      status,
      message: quoteLiveText(createPlanRedactor(actions, snapshot)(message), MAX_VERDICT_CHARACTERS),
    },
    ...(protects !== undefined && { coverage: await checkCoverage(protects, actions, options) }),
    ...(snapshot.plan.spec.objectives?.rpo !== undefined &&
      provesFinalSync(snapshot) && { provesFinalSync: true }),
    ...(notChecked !== undefined && { notChecked }),
  };
}

const failed = (reason: string, message: string): PreflightOutcome => ({ kind: 'failed', reason, message });

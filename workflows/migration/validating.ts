import { formatFirstFive, VALIDATION_REASONS, type MigrationFailure } from '../../api/migration/stages.js';
import type { SignedStatement } from '../../api/migration/signed-token.js';
import { HUB_PROTOCOL_VERSION, type ValidationObjection } from './contract-steps.js';
import { startStageDeadline, type StageDeadline } from './deadline.js';
import { summarizeClusterFailures, type MigrationLedger } from './ledger.js';
import { checkLosses } from './losses.js';
import type { StepCallResult, StepCall } from './ports.js';
import { callGlobalStep, type MigrationRunContext } from './run.js';
import { withFreshStatement } from './fresh-statement.js';
import { asWarning } from '../../api/core/warning.js';

/** The statements that the source requires before it claims clusters. */
interface ClaimStatements {
  selected: SignedStatement<'selected'>;
  abandoned: SignedStatement<'abandoned'>;
}

/**
 * Checks the hubs, agents and clusters, and claims the clusters unless this is a preflight check.
 *
 * @returns whether every check passed
 */
export async function runValidatingStage(run: MigrationRunContext): Promise<boolean> {
  const { ports, ledger, input } = run;
  const { from, to, operation } = input.voucher.value;
  ledger.setProgress('Validating', `checking ${from}, ${to} and the clusters`);
  ledger.set(input.spec.includedManagedClusters ?? [], 'Untouched');
  const deadline = startStageDeadline(ports, ports.times.stageMs, { cancellable: true });
  const fail = (failure: MigrationFailure): false => {
    ledger.fail(asValidationFailure(failure));
    return false;
  };
  const hubFailure = (await validateHubs(run, deadline)) ?? (await checkAgents(run, deadline));
  if (hubFailure !== undefined) return fail(hubFailure);
  const checked = await checkClusters(run, deadline);
  if (!checked.ok) return fail(checked.failure);
  const claimFailure = operation === 'Preflight' ? undefined : await claim(run, deadline, checked.value);
  if (claimFailure !== undefined) return fail(claimFailure);
  ledger.pass(`${checked.value.selected.value.content.length} clusters can move from ${from} to ${to}`);
  return true;
}

/**
 * Like {@link runValidatingStage}, but skips agents that use CloudEvents, because they would drop the migration that they are
 * working on.
 */
export async function runPreflightChecks(run: MigrationRunContext): Promise<boolean> {
  const { ports, ledger, input } = run;
  if (input.voucher.value.events === undefined) return runValidatingStage(run);
  ledger.setProgress('Validating', 'checking the hubs');
  const message = asWarning(
    'FewerGuarantees',
    'these hubs use CloudEvents: a rollback temporarily leaves clusters without a hub, and the token is sent in an event; see "Hub migration over CloudEvents" in the Drover manual',
  );
  ledger.warn([{ reason: 'FewerGuarantees', message }]);
  const failure = await validateHubs(run, startStageDeadline(ports, ports.times.stageMs));
  if (failure === undefined) ledger.pass('both hubs are valid; agents and clusters were not checked');
  else ledger.fail(asValidationFailure(failure));
  return failure === undefined;
}

/** Validating has no `Error` reason: a hub that permanently fails a check counts as invalid. */
export const asValidationFailure = (failure: MigrationFailure): MigrationFailure =>
  failure.reason === 'Error' ? { ...failure, reason: 'HubClusterInvalid' } : failure;

/** Runs the global hub's checks of the source and the target. */
export async function validateHubs(
  run: MigrationRunContext,
  deadline: StageDeadline,
): Promise<MigrationFailure | undefined> {
  const answer = await callGlobalStep(run, deadline, run.ports.global.checkHubs({}));
  return answer.ok ? summarizeObjections(run.ledger, answer.value) : answer.failure;
}

async function checkAgents(
  { ports, ledger, input }: MigrationRunContext,
  deadline: StageDeadline,
): Promise<MigrationFailure | undefined> {
  const { from, to, keys } = input.voucher.value;
  const [source, target] = await Promise.all([
    deadline.call(ports.source.hello({})),
    deadline.call(ports.target.hello({})),
  ]);
  const messages: string[] = [];
  for (const [hub, answer, trusted] of [
    [from, source, keys.source],
    [to, target, keys.target],
  ] as const) {
    if (!answer.ok) return answer.failure;
    const { protocol, publicKey } = answer.value;
    if (parseInt(protocol) !== parseInt(HUB_PROTOCOL_VERSION))
      messages.push(
        `the agent of ${hub} uses protocol ${protocol}, but this release uses ${HUB_PROTOCOL_VERSION}; upgrade the older one`,
      );
    if (publicKey !== trusted)
      messages.push(
        `the key of the agent of ${hub} is not the trusted key; if you replaced it, run "drover migration agents trust ${hub}"`,
      );
  }
  return summarizeObjections(
    ledger,
    messages.map((message) => ({ reason: 'HubClusterInvalid', message })),
  );
}

async function checkClusters(
  run: MigrationRunContext,
  deadline: StageDeadline,
): Promise<StepCallResult<ClaimStatements>> {
  const { ports, ledger, input } = run;
  const source = await deadline.call(ports.source.validateSource({ spec: input.spec }));
  if (!source.ok) return source;
  const { selected, claims, objections, warnings, dependencies } = source.value;
  ledger.set(selected.value.content, 'Untouched');
  ledger.warn(warnings);
  const target = await deadline.call(ports.target.validateTarget({ selected }));
  if (!target.ok) return target;
  const missing = dependencies?.length
    ? await deadline.call(ports.target.findMissing({ selected, dependencies }))
    : undefined;
  if (missing?.ok === false) return missing;
  const holders = await callGlobalStep(run, deadline, ports.global.lookUpHolders({ claims }));
  if (!holders.ok) return holders;
  const losses = checkLosses(run, { dependencies, missing: missing?.value });
  // Another migration's claim is listed first, because it explains any other problems with the cluster.
  const failure = summarizeObjections(
    ledger,
    [...holders.value.objections, ...objections, ...target.value, ...losses.objections],
    losses.advice,
  );
  return failure === undefined
    ? { ok: true, value: { selected, abandoned: holders.value.abandoned } }
    : { ok: false, failure };
}

async function claim(
  { ports, ledger }: MigrationRunContext,
  deadline: StageDeadline,
  { selected, abandoned }: ClaimStatements,
): Promise<MigrationFailure | undefined> {
  const clusters = selected.value.content;
  const renew: StepCall<SignedStatement<'abandoned'>> = async (bounds) => {
    const holders = await ports.global.lookUpHolders({ claims: abandoned.value.content })(bounds);
    return holders.ok ? { ok: true, value: holders.value.abandoned } : holders;
  };
  const { done, failures } = await deadline.forClusters(clusters, (selection) =>
    withFreshStatement(ports, { statement: abandoned, renew }, (fresh) =>
      ports.source.claimClusters({
        ...selection,
        waitMs: Math.min(selection.waitMs, ports.times.lastAttemptMs),
        selected,
        abandoned: fresh,
      }),
    ),
  );
  const failure = summarizeClusterFailures(`${done.length} of ${clusters.length} clusters claimed`, failures);
  if (failure === undefined) {
    ledger.set(clusters, 'Pending');
    return undefined;
  }
  ledger.addClusterFailures(failures);
  // One attempt is enough, because the next migration takes over any claim that remains (M2.5).
  await startStageDeadline(ports, 0).forClusters(clusters, ports.source.releaseClaims);
  return failure.reason === 'Error' ? { ...failure, reason: 'ClusterValidateFailed' } : failure;
}

/**
 * Combines all objections into one failure, with the most severe reason, their count and the first five messages
 * (M3.1).
 */
export function summarizeObjections(
  ledger: MigrationLedger,
  objections: readonly ValidationObjection[],
  advice?: string,
): MigrationFailure | undefined {
  const ranked = VALIDATION_REASONS.flatMap((reason) =>
    objections.filter((objection) => objection.reason === reason),
  );
  const [mostSevere] = ranked;
  if (mostSevere === undefined) return undefined;
  for (const { cluster, ...failure } of ranked.toReversed())
    if (cluster !== undefined) ledger.addClusterFailures({ [cluster]: failure });
  const lines = ranked.map(({ cluster, message }) =>
    cluster === undefined ? message : `cluster ${cluster}: ${message}`,
  );
  return {
    reason: mostSevere.reason,
    message:
      (lines.length > 1 ? `${lines.length} problems: ` : '') +
      formatFirstFive(lines, '; ') +
      (advice === undefined ? '' : `; ${advice}`),
  };
}

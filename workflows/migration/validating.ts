import { firstFive, VALIDATION_REASONS, type Failure } from '../../api/migration/stages.js';
import type { Statement } from '../../api/migration/voucher.js';
import { PROTOCOL, type Objection } from './contract-steps.js';
import { startDeadline, type Deadline } from './deadline.js';
import { summarize, type Ledger } from './ledger.js';
import type { Answer, Call } from './ports.js';
import { askGlobal, type Run } from './run.js';
import { withYoung } from './young-statement.js';

/** The statements that the source requires before it claims clusters. */
interface Clearance {
  selected: Statement<'selected'>;
  abandoned: Statement<'abandoned'>;
}

/**
 * Checks the hubs, agents and clusters, and claims the clusters unless this is a preflight check.
 *
 * @returns whether every check passed
 */
export async function validate(run: Run): Promise<boolean> {
  const { ports, ledger, input } = run;
  const { from, to, operation } = input.voucher.value;
  ledger.show('Validating', `checking ${from}, ${to} and the clusters`);
  ledger.set(input.spec.includedManagedClusters ?? [], 'Untouched');
  const deadline = startDeadline(ports, ports.times.stageMs, { cancellable: true });
  const fail = (failure: Failure): false => {
    ledger.fail(asValidationFailure(failure));
    return false;
  };
  const unfit = (await checkHubs(run, deadline)) ?? (await checkAgents(run, deadline));
  if (unfit !== undefined) return fail(unfit);
  const checked = await checkClusters(run, deadline);
  if (!checked.ok) return fail(checked.failure);
  const unclaimed = operation === 'Preflight' ? undefined : await claim(run, deadline, checked.value);
  if (unclaimed !== undefined) return fail(unclaimed);
  ledger.pass(`${checked.value.selected.value.content.length} clusters can move from ${from} to ${to}`);
  return true;
}

/**
 * Like {@link validate}, but skips agents that use CloudEvents, because they would drop the migration that they are
 * working on.
 */
export async function preflight(run: Run): Promise<boolean> {
  const { ports, ledger, input } = run;
  if (input.voucher.value.events === undefined) return validate(run);
  ledger.show('Validating', 'checking the hubs');
  const message =
    'these hubs use CloudEvents: a rollback temporarily leaves clusters without a hub, and the token is sent in an event; see "Hub migration over CloudEvents" in the Drover manual';
  ledger.warn([{ reason: 'FewerGuarantees', message }]);
  const failure = await checkHubs(run, startDeadline(ports, ports.times.stageMs));
  if (failure === undefined) ledger.pass('both hubs are valid; agents and clusters were not checked');
  else ledger.fail(asValidationFailure(failure));
  return failure === undefined;
}

/** Validating has no `Error` reason: a hub that permanently fails a check counts as invalid. */
export const asValidationFailure = (failure: Failure): Failure =>
  failure.reason === 'Error' ? { ...failure, reason: 'HubClusterInvalid' } : failure;

/** Runs the global hub's checks of the source and the target. */
export async function checkHubs(run: Run, deadline: Deadline): Promise<Failure | undefined> {
  const answer = await askGlobal(run, deadline, run.ports.global.checkHubs({}));
  return answer.ok ? judge(run.ledger, answer.value) : answer.failure;
}

async function checkAgents({ ports, ledger, input }: Run, deadline: Deadline): Promise<Failure | undefined> {
  const { from, to, keys } = input.voucher.value;
  const [source, target] = await Promise.all([
    deadline.ask(ports.source.hello({})),
    deadline.ask(ports.target.hello({})),
  ]);
  const messages: string[] = [];
  for (const [hub, answer, trusted] of [
    [from, source, keys.source],
    [to, target, keys.target],
  ] as const) {
    if (!answer.ok) return answer.failure;
    const { protocol, publicKey } = answer.value;
    if (parseInt(protocol) !== parseInt(PROTOCOL))
      messages.push(
        `the agent of ${hub} uses protocol ${protocol}, but this release uses ${PROTOCOL}; upgrade the older one`,
      );
    if (publicKey !== trusted)
      messages.push(
        `the key of the agent of ${hub} is not the trusted key; if you replaced it, run "drover migration agents trust ${hub}"`,
      );
  }
  return judge(
    ledger,
    messages.map((message) => ({ reason: 'HubClusterInvalid', message })),
  );
}

async function checkClusters(run: Run, deadline: Deadline): Promise<Answer<Clearance>> {
  const { ports, ledger, input } = run;
  const source = await deadline.ask(ports.source.validateSource({ spec: input.spec }));
  if (!source.ok) return source;
  const { selected, claims, objections, warnings } = source.value;
  ledger.set(selected.value.content, 'Untouched');
  ledger.warn(warnings);
  const target = await deadline.ask(ports.target.validateTarget({ selected }));
  if (!target.ok) return target;
  const holders = await askGlobal(run, deadline, ports.global.lookUpHolders({ claims }));
  if (!holders.ok) return holders;
  // Another migration's claim is listed first, because it explains any other problems with the cluster.
  const failure = judge(ledger, [...holders.value.objections, ...objections, ...target.value]);
  return failure === undefined
    ? { ok: true, value: { selected, abandoned: holders.value.abandoned } }
    : { ok: false, failure };
}

async function claim(
  { ports, ledger }: Run,
  deadline: Deadline,
  { selected, abandoned }: Clearance,
): Promise<Failure | undefined> {
  const clusters = selected.value.content;
  const renew: Call<Statement<'abandoned'>> = async (bounds) => {
    const holders = await ports.global.lookUpHolders({ claims: abandoned.value.content })(bounds);
    return holders.ok ? { ok: true, value: holders.value.abandoned } : holders;
  };
  const { done, failures } = await deadline.each(clusters, (selection) =>
    withYoung(ports, { statement: abandoned, renew }, (young) =>
      ports.source.claimClusters({
        ...selection,
        waitMs: Math.min(selection.waitMs, ports.times.lastAttemptMs),
        selected,
        abandoned: young,
      }),
    ),
  );
  const failure = summarize(`${done.length} of ${clusters.length} clusters claimed`, failures);
  if (failure === undefined) {
    ledger.set(clusters, 'Pending');
    return undefined;
  }
  ledger.blame(failures);
  // One attempt is enough, because the next migration takes over any claim that remains (M2.5).
  await startDeadline(ports, 0).each(clusters, ports.source.releaseClaims);
  return failure.reason === 'Error' ? { ...failure, reason: 'ClusterValidateFailed' } : failure;
}

/**
 * Combines all objections into one failure, with the most severe reason, their count and the first five messages
 * (M3.1).
 */
export function judge(ledger: Ledger, objections: readonly Objection[]): Failure | undefined {
  const ranked = VALIDATION_REASONS.flatMap((reason) =>
    objections.filter((objection) => objection.reason === reason),
  );
  const [gravest] = ranked;
  if (gravest === undefined) return undefined;
  for (const { cluster, ...failure } of ranked.toReversed())
    if (cluster !== undefined) ledger.blame({ [cluster]: failure });
  const lines = ranked.map(({ cluster, message }) =>
    cluster === undefined ? message : `cluster ${cluster}: ${message}`,
  );
  return {
    reason: gravest.reason,
    message: (lines.length > 1 ? `${lines.length} problems: ` : '') + firstFive(lines, '; '),
  };
}

/** The three stages that move clusters. Each returns whether it succeeded for all of them. */
import type { Failure } from '../../api/migration/stages.js';
import { startDeadline } from './deadline.js';
import { summarize } from './ledger.js';
import type { BatchResult } from './ports.js';
import { askGlobal, BATCH_SIZE, inBatches, type Run } from './run.js';
import { withYoung } from './young-statement.js';

const MIN_CREDENTIAL_MS = 24 * 3_600_000;

/** Grants the klusterlets access to the target, and has the source point them at it. */
export async function initialize(run: Run, clusters: string[]): Promise<boolean> {
  const { ports, ledger, created, input } = run;
  ledger.show('Initializing', `issuing a credential for ${input.spec.to} and delivering it to the clusters`);
  // Record the cluster names first, so that any later cleanup of this run can find them.
  await ledger.record();
  const deadline = startDeadline(ports, ports.times.stageMs, { cancellable: true });
  const fail = (failure: Failure): false => {
    ledger.fail(failure);
    return false;
  };
  created.add('credential');
  const issue = ports.global.issueCredential({ validMs: credentialLife(run, clusters.length) });
  const issued = await askGlobal(run, deadline, issue);
  if (!issued.ok) return fail(issued.failure);
  created.add('access');
  for (const step of [ports.target.prepareTarget, ports.source.prepareSource]) {
    const answer = await deadline.ask(
      withYoung(ports, { statement: issued.value, renew: issue }, (credential) => step({ credential })),
    );
    if (!answer.ok) return fail(answer.failure);
  }
  const annotated = await deadline.each(clusters, ports.source.annotateClusters);
  return conclude(run, annotated, `${annotated.done.length} of ${clusters.length} clusters initialized`);
}

/** Exceeds the sum of all deadlines, even if the batches run sequentially (M1.6). */
export function credentialLife({ ports: { times } }: Run, clusters: number): number {
  return Math.max(MIN_CREDENTIAL_MS, Math.ceil(clusters / BATCH_SIZE) * 5 * (times.stageMs + times.switchMs));
}

/** Creates a copy of each cluster on the target. */
export async function deploy(run: Run, clusters: string[]): Promise<boolean> {
  const count = (done: number): string => `${done} of ${clusters.length} clusters deployed`;
  run.ledger.show('Deploying', count(0));
  run.created.add('copies');
  const result = await inBatches(run, { kind: 'deploy', clusters }, (done) =>
    run.ledger.show('Deploying', count(done)),
  );
  run.ledger.warn(result.warnings);
  return conclude(run, result, count(result.done.length));
}

/** Switches the klusterlets to the target. */
export async function register(run: Run, clusters: string[]): Promise<boolean> {
  const count = (done: number): string => `${done} of ${clusters.length} clusters registered`;
  run.ledger.show('Registering', count(0));
  for (const name of clusters) run.dependants.add(name);
  const result = await inBatches(run, { kind: 'register', clusters }, (done) =>
    run.ledger.show('Registering', count(done)),
  );
  run.ledger.set(result.arrived, 'CleanupPending');
  return conclude(run, result, count(result.done.length));
}

function conclude({ ledger }: Run, { failures }: BatchResult, count: string): boolean {
  const failure = summarize(count, failures);
  ledger.blame(failures);
  if (failure === undefined) ledger.pass(count);
  else ledger.fail(failure);
  return failure === undefined;
}

/**
 * Runs the real workflow logic and the real steps against in-memory hubs. It replaces Temporal, with the same retries
 * and timeouts as activities. An abandoned attempt starts no new write, but a write that it has already sent still
 * arrives, however late.
 */
import { GLOBAL_STEPS } from '../../../activities/migration/activities.js';
import { readHubLinks } from '../../../api/migration/hub-link.js';
import { MIGRATION } from '../../../api/migration/names.js';
import type { MigrationSpec } from '../../../api/migration/schema.js';
import type { ClusterResults, MigrationEndPhase } from '../../../api/migration/stages.js';
import { stageTimeouts } from '../../../api/migration/validate.js';
import {
  issueMigrationToken,
  digestMigrationSpec,
  type MigrationOperation,
  type MigrationToken,
} from '../../../api/migration/signed-token.js';
import { runHubTask } from '../../../components/migration/hub-agent/tasks.js';
import { executeMigrationBatch } from '../../../workflows/migration/batches.js';
import type { MigrationParties } from '../../../workflows/migration/contract-steps.js';
import type { MigrationUpdate } from '../../../workflows/migration/contract.js';
import { runMigrationEpoch } from '../../../workflows/migration/migrate.js';
import {
  createStepCalls,
  MIGRATION_CANCELLED,
  type StepCallResult,
  type StepCallOptions,
  type MigrationRunPorts,
} from '../../../workflows/migration/ports.js';
import { createMigrationRunContext, type MigrationRunContext } from '../../../workflows/migration/run.js';
import { auditMigration } from '../../migration/support/audit.js';
import type { RequestInterceptor } from './memory-api.js';
import { GLOBAL_SIGNER, HUBS, type InMemoryHubs } from './world.js';

export interface Attempt {
  party: keyof MigrationParties;
  step: string;
  input: object;
  signal?: AbortSignal;
}

/** Hooks for injecting faults. */
export interface Faults {
  /** Wraps each attempt of a step. Throw to fail the attempt. */
  attempt?: (attempt: Attempt, perform: () => Promise<unknown>) => Promise<unknown>;
  /** Wraps each request of an attempt. */
  requests?: (attempt: Attempt) => RequestInterceptor | undefined;
  /** Called before the workflow receives the result of a step. */
  beforeAnswer?: () => Promise<void>;
  /** Called before a step is scheduled. The workflow is blocked until it resolves. */
  before?: (step: string, run: { cancel: () => void }) => Promise<unknown> | void;
}

export interface EpochOutcome extends MigrationUpdate {
  phase: MigrationEndPhase;
  clusters: ClusterResults;
  phases: string[];
  steps: string[];
  voucher: MigrationToken;
}

export interface EpochOptions extends Faults {
  spec?: Partial<MigrationSpec>;
  /** Null stands for a run that release 0.4.0 started. */
  accept?: string[] | null;
  /** The previous epoch, if this run follows one. */
  after?: EpochOutcome;
  operation?: MigrationOperation;
  /** Defaults to a migration with native agents. */
  decide?: (run: MigrationRunContext) => Promise<MigrationEndPhase>;
}

const OBJECT = { namespace: 'global', name: 'move', uid: '6ba7b810-9dad-11d1-80b4-00c04fd430c8' };

export function issueTestToken(
  world: InMemoryHubs,
  spec: MigrationSpec,
  epoch = 1,
  { operation = 'Migrate', accept = [] }: Pick<EpochOptions, 'operation' | 'accept'> = {},
): MigrationToken {
  const { from, to } = spec;
  const links = readHubLinks([from, to].map((name) => world.global.peek('ManagedCluster', name)));
  return issueMigrationToken(
    GLOBAL_SIGNER,
    {
      ...OBJECT,
      ...links,
      cluster: 'c',
      workflowId: `run/${epoch}`,
      epoch,
      operation,
      from,
      to,
      specDigest: digestMigrationSpec(spec),
      ...(accept !== null && { accept }),
    },
    world.clock.now(),
  );
}

export function performStepAttempt(
  world: InMemoryHubs,
  voucher: MigrationToken,
  { party, step, input, signal = new AbortController().signal }: Attempt,
  around?: RequestInterceptor,
): Promise<unknown> {
  const kube = world[party].client(around);
  const run = voucher.value;
  if (party !== 'global')
    return runHubTask(
      { ...world.agents[party], kube },
      step,
      { ...input, voucher },
      { workflowId: run.workflowId, signal },
    );
  return GLOBAL_STEPS[step as keyof typeof GLOBAL_STEPS](
    {
      kube,
      run,
      namespace: 'system',
      signer: GLOBAL_SIGNER,
      encrypt: world.encrypt,
      pause: world.clock.sleep,
    },
    input as never,
  );
}

function runWithRetries(
  { clock, classifyError }: InMemoryHubs,
  step: string,
  attempt: () => Promise<unknown>,
  bounds: StepCallOptions & { isCancelled: () => boolean },
): Promise<StepCallResult<unknown>> {
  const end = clock.now() + bounds.withinMs;
  let message = 'no answer';
  const timeout = (): StepCallResult<unknown> => ({ ok: false, failure: { reason: 'Timeout', message } });
  const attempts = async (): Promise<StepCallResult<unknown>> => {
    for (let pause = 1000; clock.now() < end; pause = Math.min(pause * 2, 15_000)) {
      if (bounds.cancellable === true && bounds.isCancelled())
        return { ok: false, failure: MIGRATION_CANCELLED };
      try {
        return { ok: true, value: await attempt() };
      } catch (error) {
        if (error instanceof TypeError) throw error;
        const verdict = classifyError(error, step);
        ({ message } = verdict);
        if (verdict.isFinal) return { ok: false, failure: { reason: 'Error', message } };
      }
      if (bounds.once === true) break;
      await clock.sleep(pause);
    }
    return timeout();
  };
  return Promise.race([attempts(), clock.sleep(bounds.withinMs).then(timeout)]);
}

/** Runs one epoch to completion. */
export async function runEpoch(world: InMemoryHubs, order: EpochOptions = {}): Promise<EpochOutcome> {
  const { clock } = world;
  const {
    after,
    operation = after ? 'Rollback' : 'Migrate',
    attempt: around = (_, work) => work(),
    decide = runMigrationEpoch,
  } = order;
  const spec = { from: HUBS.source, to: HUBS.target, includedManagedClusters: world.names, ...order.spec };
  const voucher = issueTestToken(world, spec, (after?.voucher.value.epoch ?? 0) + 1, {
    operation,
    accept: order.accept,
  });
  if (after === undefined) world.global.create({ ...MIGRATION, metadata: OBJECT, spec });
  const updates: MigrationUpdate[] = [];
  const steps: string[] = [];
  let hasCancel = false;
  const isCancelled = (): boolean => hasCancel;
  const mirror = (update: MigrationUpdate): void => {
    updates.push(update);
    world.global.edit(MIGRATION.kind, OBJECT.name, { metadata: OBJECT, status: { phase: update.phase } });
  };
  const ports: MigrationRunPorts = {
    ...createStepCalls(async (party, step, input, bounds) => {
      steps.push(step);
      await order.before?.(step, { cancel: () => (hasCancel = true) });
      const abandoned = new AbortController();
      const attempt = { party, step, input, signal: abandoned.signal };
      const answer = await runWithRetries(
        world,
        step,
        () => around(attempt, () => performStepAttempt(world, voucher, attempt, order.requests?.(attempt))),
        { ...bounds, isCancelled },
      );
      abandoned.abort('over');
      await order.beforeAnswer?.();
      return answer;
    }),
    times: { ...stageTimeouts(spec), lastAttemptMs: 60_000 },
    now: clock.now,
    sleep: clock.sleep,
    isCancelled,
    mirror,
    record: (update) => Promise.resolve(mirror(update)),
    runBatch: (batch, onProgress = () => undefined) => executeMigrationBatch(ports, batch, onProgress),
  };
  const run = createMigrationRunContext(ports, { voucher, spec, times: ports.times, earlier: after });
  const phase = await clock.drive(decide(run));
  const end = run.ledger.end(phase);
  mirror(end);
  // Let the simulator process the last writes.
  await clock.drive(clock.sleep(10_000));
  return {
    ...end,
    phase,
    voucher,
    steps,
    clusters: run.ledger.clusters,
    phases: [...new Set(updates.map((update) => update.phase))],
    warnings: updates.flatMap(({ warnings }) => warnings),
  };
}

/** Returns the violations, assuming that no cluster should be pending. */
export const auditWorld = (world: InMemoryHubs, { clusters, voucher }: EpochOutcome): Promise<string[]> =>
  auditMigration({
    name: OBJECT.name,
    from: HUBS.source,
    to: HUBS.target,
    global: world.global.client(),
    source: world.source.client(),
    target: world.target.client(),
    oracle: world.oracle(),
    results: clusters,
    accept: voucher.value.accept ?? [],
  });

/** Maps each cluster to the name of its result. */
export const resultsOf = ({ clusters }: EpochOutcome): Record<string, string> =>
  Object.fromEntries(Object.entries(clusters).map(([name, { result }]) => [name, result]));

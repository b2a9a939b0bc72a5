/**
 * Runs the real workflow logic and the real steps against in-memory hubs. It replaces Temporal, with the same retries
 * and timeouts as activities. An abandoned attempt starts no new write, but a write that it has already sent still
 * arrives, however late.
 */
import { GLOBAL_STEPS } from '../../../activities/migration/activities.js';
import { linksOf } from '../../../api/migration/hub-link.js';
import { MIGRATION } from '../../../api/migration/names.js';
import type { MigrationSpec } from '../../../api/migration/schema.js';
import type { ClusterResults, EndPhase } from '../../../api/migration/stages.js';
import { stageTimes } from '../../../api/migration/validate.js';
import { issueVoucher, specDigest, type Operation, type Voucher } from '../../../api/migration/voucher.js';
import { performTask } from '../../../components/migration/hub-agent/tasks.js';
import { carryOutBatch } from '../../../workflows/migration/batches.js';
import type { Parties } from '../../../workflows/migration/contract-steps.js';
import type { MigrationUpdate } from '../../../workflows/migration/contract.js';
import { migrate } from '../../../workflows/migration/migrate.js';
import {
  callsOver,
  CANCELLED,
  type Answer,
  type Bounds,
  type RunPorts,
} from '../../../workflows/migration/ports.js';
import { openRun, type Run } from '../../../workflows/migration/run.js';
import { audit } from '../../migration/support/audit.js';
import type { Around } from './memory-api.js';
import { GLOBAL_SIGNER, HUBS, type World } from './world.js';

export interface Attempt {
  party: keyof Parties;
  step: string;
  input: object;
  signal?: AbortSignal;
}

/** Hooks for injecting faults. */
export interface Faults {
  /** Wraps each attempt of a step. Throw to fail the attempt. */
  attempt?: (attempt: Attempt, perform: () => Promise<unknown>) => Promise<unknown>;
  /** Wraps each request of an attempt. */
  requests?: (attempt: Attempt) => Around | undefined;
  /** Called before the workflow receives the result of a step. */
  beforeAnswer?: () => Promise<void>;
  /** Called before a step is scheduled. The workflow is blocked until it resolves. */
  before?: (step: string, run: { cancel: () => void }) => Promise<unknown> | void;
}

export interface Outcome extends MigrationUpdate {
  phase: EndPhase;
  clusters: ClusterResults;
  phases: string[];
  steps: string[];
  voucher: Voucher;
}

export interface Order extends Faults {
  spec?: Partial<MigrationSpec>;
  /** The previous epoch, if this run follows one. */
  after?: Outcome;
  operation?: Operation;
  /** Defaults to a migration with native agents. */
  decide?: (run: Run) => Promise<EndPhase>;
}

const OBJECT = { namespace: 'global', name: 'move', uid: '6ba7b810-9dad-11d1-80b4-00c04fd430c8' };

export function voucherFor(
  world: World,
  spec: MigrationSpec,
  epoch = 1,
  operation: Operation = 'Migrate',
): Voucher {
  const { from, to } = spec;
  const links = linksOf([from, to].map((name) => world.global.peek('ManagedCluster', name)));
  return issueVoucher(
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
      specDigest: specDigest(spec),
    },
    world.clock.now(),
  );
}

export function perform(
  world: World,
  voucher: Voucher,
  { party, step, input, signal = new AbortController().signal }: Attempt,
  around?: Around,
): Promise<unknown> {
  const kube = world[party].client(around);
  const run = voucher.value;
  if (party !== 'global')
    return performTask(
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

function retried(
  { clock, judge }: World,
  step: string,
  attempt: () => Promise<unknown>,
  bounds: Bounds & { isCancelled: () => boolean },
): Promise<Answer<unknown>> {
  const end = clock.now() + bounds.withinMs;
  let message = 'no answer';
  const timeout = (): Answer<unknown> => ({ ok: false, failure: { reason: 'Timeout', message } });
  const attempts = async (): Promise<Answer<unknown>> => {
    for (let pause = 1000; clock.now() < end; pause = Math.min(pause * 2, 15_000)) {
      if (bounds.cancellable === true && bounds.isCancelled()) return { ok: false, failure: CANCELLED };
      try {
        return { ok: true, value: await attempt() };
      } catch (error) {
        if (error instanceof TypeError) throw error;
        const verdict = judge(error, step);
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
export async function runEpoch(world: World, order: Order = {}): Promise<Outcome> {
  const { clock } = world;
  const {
    after,
    operation = after ? 'Rollback' : 'Migrate',
    attempt: around = (_, work) => work(),
    decide = migrate,
  } = order;
  const spec = { from: HUBS.source, to: HUBS.target, includedManagedClusters: world.names, ...order.spec };
  const voucher = voucherFor(world, spec, (after?.voucher.value.epoch ?? 0) + 1, operation);
  if (after === undefined) world.global.create({ ...MIGRATION, metadata: OBJECT, spec });
  const updates: MigrationUpdate[] = [];
  const steps: string[] = [];
  let hasCancel = false;
  const isCancelled = (): boolean => hasCancel;
  const mirror = (update: MigrationUpdate): void => {
    updates.push(update);
    world.global.edit(MIGRATION.kind, OBJECT.name, { metadata: OBJECT, status: { phase: update.phase } });
  };
  const ports: RunPorts = {
    ...callsOver(async (party, step, input, bounds) => {
      steps.push(step);
      await order.before?.(step, { cancel: () => (hasCancel = true) });
      const over = new AbortController();
      const attempt = { party, step, input, signal: over.signal };
      const answer = await retried(
        world,
        step,
        () => around(attempt, () => perform(world, voucher, attempt, order.requests?.(attempt))),
        { ...bounds, isCancelled },
      );
      over.abort('over');
      await order.beforeAnswer?.();
      return answer;
    }),
    times: { ...stageTimes(spec), lastAttemptMs: 60_000 },
    now: clock.now,
    sleep: clock.sleep,
    isCancelled,
    mirror,
    record: (update) => Promise.resolve(mirror(update)),
    runBatch: (batch, onProgress = () => undefined) => carryOutBatch(ports, batch, onProgress),
  };
  const run = openRun(ports, { voucher, spec, times: ports.times, earlier: after });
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
export const auditWorld = (world: World, { clusters }: Outcome): Promise<string[]> =>
  audit({
    name: OBJECT.name,
    from: HUBS.source,
    to: HUBS.target,
    global: world.global.client(),
    source: world.source.client(),
    target: world.target.client(),
    oracle: world.oracle(),
    results: clusters,
  });

/** Maps each cluster to the name of its result. */
export const resultsOf = ({ clusters }: Outcome): Record<string, string> =>
  Object.fromEntries(Object.entries(clusters).map(([name, { result }]) => [name, result]));

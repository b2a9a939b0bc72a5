import { firstFive, namesWhere } from '../../api/migration/stages.js';
import type { ClusterResults, EndPhase, Failure, Phase, Result, Stage } from '../../api/migration/stages.js';
import type { MigrationUpdate, Warning } from './contract.js';
import type { RunPorts } from './ports.js';

/** A run's record of its stages and clusters. The status and the result ConfigMap are derived from it. */
export interface Ledger {
  readonly clusters: ClusterResults;
  /** Starts a stage or updates its progress message. */
  show(stage: Stage, message: string): void;
  /** Reports what is blocking the current stage. */
  hold(message: string): void;
  /** Ends the current stage successfully. */
  pass(message: string): void;
  /** Ends the current stage with a failure. */
  fail(failure: Failure): void;
  /** Sets the result of clusters. A cluster keeps its failure reason unless the result is Migrated. */
  set(clusters: readonly string[], result: Result): void;
  /** Records why clusters failed in the current stage. */
  blame(failures: Record<string, Failure>): void;
  warn(warnings: readonly Warning[]): void;
  having(...results: Result[]): string[];
  /** Resolves once the status and the ConfigMap reflect the ledger. */
  record(): Promise<void>;
  progress(): Pick<MigrationUpdate, 'phase' | 'stages'>;
  /** Returns the final update. */
  end(phase: EndPhase): MigrationUpdate;
}

const MAX_MESSAGE = 200;
const MAX_EVENTS_A_STAGE = 20;

/** Creates a ledger that starts with the results of earlier epochs. */
export function createLedger(
  ports: Pick<RunPorts, 'mirror' | 'record'>,
  earlier: ClusterResults = {},
): Ledger {
  const clusters = { ...earlier };
  const stages: MigrationUpdate['stages'] = {};
  const warnings: Warning[] = [];
  const blamed = new Map<string, Failure>();
  let stage: Stage = 'Pending';
  let phase: Phase = stage;
  const update = (): MigrationUpdate => ({ phase, stages: { ...stages }, warnings: warnings.splice(0) });

  return {
    clusters,
    show(next, message) {
      phase = stage = next;
      stages[stage] = { reason: 'Waiting', message };
      ports.mirror(update());
    },
    hold(message) {
      this.show(stage, message);
    },
    pass(message) {
      stages[stage] = { reason: 'Done', message };
      blamed.clear();
    },
    fail(failure) {
      stages[stage] = failure;
      const messages = [...blamed]
        .slice(0, MAX_EVENTS_A_STAGE)
        .map(([name, { message }]) => `cluster ${name}: ${message}`);
      if (blamed.size === 0) messages.push(failure.message);
      if (blamed.size > MAX_EVENTS_A_STAGE)
        messages.push(`${blamed.size - MAX_EVENTS_A_STAGE} more clusters have failed`);
      warnings.push(...messages.map((message) => ({ reason: `${stage}Failed`, message })));
      blamed.clear();
    },
    set(names, result) {
      for (const name of names)
        clusters[name] = result === 'Migrated' ? { result } : { ...clusters[name], result };
    },
    blame(failures) {
      for (const [name, failure] of Object.entries(failures)) {
        blamed.set(name, failure);
        clusters[name] = {
          result: clusters[name]?.result ?? 'Untouched',
          stage,
          reason: failure.reason,
          message: failure.message.slice(0, MAX_MESSAGE),
        };
      }
    },
    warn: (more) => void warnings.push(...more.slice(0, MAX_EVENTS_A_STAGE)),
    having: (...results) => namesWhere(clusters, ({ result }) => results.includes(result)),
    record: () => ports.record({ ...update(), clusters: { ...clusters } }),
    progress: () => ({ phase, stages }),
    end(last) {
      phase = last;
      return { ...update(), clusters };
    },
  };
}

/** Combines the failures of several clusters or steps into one. Returns undefined if there are none. */
export function summarize(headline: string, failures: Record<string, Failure>): Failure | undefined {
  const entries = Object.entries(failures);
  if (entries.length === 0) return undefined;
  const has = (reason: Failure['reason']): boolean =>
    entries.some(([, failure]) => failure.reason === reason);
  const byMessage = new Map<string, string[]>();
  for (const [name, { message }] of entries)
    byMessage.set(message, [...(byMessage.get(message) ?? []), name]);
  const lines = [...byMessage].map(([message, names]) => `${firstFive(names)}: ${message}`);
  return {
    reason: (['Cancelled', 'Error'] as const).find(has) ?? 'Timeout',
    message: `${headline}; ${firstFive(lines, '; ')}`,
  };
}

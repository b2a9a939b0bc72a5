import { formatFirstFive, clusterNamesWhere } from '../../api/migration/stages.js';
import type {
  ClusterResults,
  MigrationEndPhase,
  MigrationFailure,
  MigrationPhase,
  ClusterOutcome,
  MigrationStage,
} from '../../api/migration/stages.js';
import type { MigrationNotice, MigrationUpdate, MigrationWarning } from './contract.js';
import type { MigrationRunPorts } from './ports.js';

/** A run's record of its stages and clusters. The status and the result ConfigMap are derived from it. */
export interface MigrationLedger {
  readonly clusters: ClusterResults;
  /** Starts a stage or updates its progress message. */
  setProgress(stage: MigrationStage, message: string): void;
  /** Reports what is blocking the current stage. */
  setBlocked(message: string, cause?: 'CannotSend'): void;
  /** Ends the current stage successfully. */
  pass(message: string): void;
  /** Ends the current stage with a failure. */
  fail(failure: MigrationFailure): void;
  /** Sets the result of clusters. A cluster keeps its failure reason unless the result is Migrated. */
  set(clusters: readonly string[], result: ClusterOutcome): void;
  /** Records why clusters failed in the current stage. */
  addClusterFailures(failures: Record<string, MigrationFailure>): void;
  warn(warnings: readonly MigrationWarning[]): void;
  clustersWith(...results: ClusterOutcome[]): string[];
  /** Resolves once the status and the ConfigMap reflect the ledger. */
  record(): Promise<void>;
  progress(): Pick<MigrationUpdate, 'phase' | 'stages'>;
  /** Returns the final update. */
  end(phase: MigrationEndPhase): MigrationUpdate;
}

const MAX_MESSAGE = 200;
const MAX_EVENTS_PER_STAGE = 20;

/** Creates a ledger that starts with the results of earlier epochs. */
export function createMigrationLedger(
  ports: Pick<MigrationRunPorts, 'mirror' | 'record'>,
  earlier: ClusterResults = {},
): MigrationLedger {
  const clusters = { ...earlier };
  const stages: MigrationUpdate['stages'] = {};
  const warnings: MigrationNotice[] = [];
  const clusterFailures = new Map<string, MigrationFailure>();
  let stage: MigrationStage = 'Pending';
  let phase: MigrationPhase = stage;
  const update = (): MigrationUpdate => ({ phase, stages: { ...stages }, warnings: warnings.splice(0) });

  return {
    clusters,
    setProgress(next, message) {
      phase = stage = next;
      stages[stage] = { reason: 'Waiting', message };
      ports.mirror(update());
    },
    setBlocked(message, cause) {
      phase = stage;
      stages[stage] = { reason: 'Waiting', message, cause };
      ports.mirror(update());
    },
    pass(message) {
      stages[stage] = { reason: 'Done', message };
      clusterFailures.clear();
    },
    fail(failure) {
      stages[stage] = failure;
      const messages = [...clusterFailures]
        .slice(0, MAX_EVENTS_PER_STAGE)
        .map(([name, { message }]) => `cluster ${name}: ${message}`);
      if (clusterFailures.size === 0) messages.push(failure.message);
      if (clusterFailures.size > MAX_EVENTS_PER_STAGE)
        messages.push(`${clusterFailures.size - MAX_EVENTS_PER_STAGE} more clusters have failed`);
      warnings.push(...messages.map((message) => ({ reason: `${stage}Failed`, message })));
      clusterFailures.clear();
    },
    set(names, result) {
      for (const name of names)
        clusters[name] = result === 'Migrated' ? { result } : { ...clusters[name], result };
    },
    addClusterFailures(failures) {
      for (const [name, failure] of Object.entries(failures)) {
        clusterFailures.set(name, failure);
        clusters[name] = {
          result: clusters[name]?.result ?? 'Untouched',
          stage,
          reason: failure.reason,
          message: failure.message.slice(0, MAX_MESSAGE),
        };
      }
    },
    warn: (more) => void warnings.push(...more.slice(0, MAX_EVENTS_PER_STAGE)),
    clustersWith: (...results) => clusterNamesWhere(clusters, ({ result }) => results.includes(result)),
    record: () => ports.record({ ...update(), clusters: { ...clusters } }),
    progress: () => ({ phase, stages }),
    end(last) {
      phase = last;
      return { ...update(), clusters };
    },
  };
}

/** Combines the failures of several clusters or steps into one. Returns undefined if there are none. */
export function summarizeClusterFailures(
  headline: string,
  failures: Record<string, MigrationFailure>,
): MigrationFailure | undefined {
  const entries = Object.entries(failures);
  if (entries.length === 0) return undefined;
  const has = (reason: MigrationFailure['reason']): boolean =>
    entries.some(([, failure]) => failure.reason === reason);
  const byMessage = new Map<string, string[]>();
  for (const [name, { message }] of entries)
    byMessage.set(message, [...(byMessage.get(message) ?? []), name]);
  const lines = [...byMessage].map(([message, names]) => `${formatFirstFive(names)}: ${message}`);
  return {
    reason: (['Cancelled', 'Error'] as const).find(has) ?? 'Timeout',
    message: `${headline}; ${formatFirstFive(lines, '; ')}`,
  };
}

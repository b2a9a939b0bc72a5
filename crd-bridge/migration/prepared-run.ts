import type { HubLinks } from '../../api/migration/hub-link.js';
import { wasInterrupted } from '../../api/migration/requests.js';
import {
  findMigrationCondition,
  buildRunRecordCondition,
  readMigrationRunRecord,
  type MigrationRunRecord,
} from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { MIGRATION_STAGES } from '../../api/migration/stages.js';
import { MAX_ACCEPTED_RISKS, readAcceptedRisks, stageTimeouts } from '../../api/migration/validate.js';
import {
  issueMigrationToken,
  verifyMigrationToken,
  MigrationRejectedError,
  digestMigrationSpec,
} from '../../api/migration/signed-token.js';
import { taskQueues } from '../../workflows/core/contract.js';
import { MIGRATION_WORKFLOWS, type MigrationInput } from '../../workflows/migration/contract.js';
import type { PreparedRun } from '../core/kind.js';
import { endInterruptedMigration } from './interrupted.js';
import type { MigrationControllerDeps } from './deps.js';
import { loadClusterResults } from './result-map.js';
import { hasMigrationEnded, migrationObjectRef, currentMigrationWorkflowId } from './state.js';
import { PROGRESSING_CONDITION, withMigrationConditions } from './status.js';
import { recordPhaseEvent, writeMigrationStatus } from './write.js';

/** Prepares the run of an epoch that already has its locks and its record. */
export async function prepareMigrationRun(
  deps: MigrationControllerDeps,
  migration: Migration,
  { record, links }: { record: MigrationRunRecord; links: HubLinks },
): Promise<PreparedRun> {
  const { cluster, config, kube, temporal, workflows } = deps;
  const { epoch, operation, from, to, endsIn } = record;
  const object = migrationObjectRef(migration);
  const workflowId = currentMigrationWorkflowId(cluster, migration);
  const spec = { ...migration.spec, from, to };
  const { signer, publicKeys } = await deps.tokenKeys();
  // Status lags behind the run, so a terminated or lost run may have progressed further than status shows.
  const failedIn = (['Initializing', 'Deploying'] as const).find(
    (stage) =>
      findMigrationCondition(migration, MIGRATION_STAGES[stage].type)?.status === 'False' &&
      !wasInterrupted(migration),
  );
  const input: MigrationInput = {
    voucher: issueMigrationToken(
      signer,
      {
        ...object,
        ...links,
        cluster,
        workflowId,
        epoch,
        operation,
        from,
        to,
        specDigest: digestMigrationSpec(spec),
        // The annotation may have changed since it was validated.
        accept: readAcceptedRisks(migration).slice(0, MAX_ACCEPTED_RISKS),
      },
      kube.now(),
    ),
    spec,
    times: { ...stageTimeouts(spec), lastAttemptMs: config['migration-last-attempt'] },
    ...(endsIn !== undefined && {
      earlier: { phase: endsIn, failedIn, clusters: await loadClusterResults(kube, migration) },
    }),
  };
  return {
    start: () =>
      workflows.start({
        type: MIGRATION_WORKFLOWS.run,
        workflowId,
        taskQueue: taskQueues(cluster).worker,
        input,
        memo: object,
        summary: `${operation}: ${from} to ${to}`,
        ...(temporal.searchAttributes && { attributes: { DrPlan: `${from}/${to}`, DrOperation: operation } }),
      }),
    async adopt({ runId }) {
      const found = (await workflows.input(workflowId, runId)) as Partial<MigrationInput> | undefined;
      try {
        verifyMigrationToken(found?.voucher, { publicKeys, workflowId, now: kube.now() });
        return true;
      } catch (error) {
        if (!(error instanceof MigrationRejectedError)) throw error;
        await endInterruptedMigration(
          deps,
          migration,
          'RunLost',
          `another client has started a workflow with ID ${workflowId}`,
        );
        return false;
      }
    },
    async record({ runId }) {
      const confirmed = buildRunRecordCondition({
        ...record,
        runId,
        clusterId: temporal.clusterId,
        namespaceId: temporal.namespaceId,
      });
      await writeMigrationStatus(deps, migration, (current, now) =>
        hasMigrationEnded(current) || readMigrationRunRecord(current)?.epoch !== epoch
          ? undefined
          : withMigrationConditions(current.status, [confirmed, PROGRESSING_CONDITION], now),
      );
      if (epoch === 1) recordPhaseEvent(deps, migration, 'MigrationStarted');
      recordPhaseEvent(deps, migration, migration.status?.phase ?? 'Validating');
    },
  };
}

import type { Links } from '../../api/migration/hub-link.js';
import { conditionOf, recordCondition, recordOf, type RunRecord } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { STAGES } from '../../api/migration/stages.js';
import { stageTimes } from '../../api/migration/validate.js';
import { issueVoucher, openVoucher, Refused, specDigest } from '../../api/migration/voucher.js';
import { taskQueues } from '../../workflows/core/contract.js';
import { MIGRATION_WORKFLOWS, type MigrationInput } from '../../workflows/migration/contract.js';
import type { PreparedRun } from '../core/kind.js';
import { cutShort } from './cut-short.js';
import type { MigrationDeps } from './deps.js';
import { loadResults } from './result-map.js';
import { hasEnded, objectRefOf, workflowIdOf } from './state.js';
import { PROGRESSING, withConditions } from './status.js';
import { announce, writeStatus } from './write.js';

/** Prepares the run of an epoch that already has its locks and its record. */
export async function preparedRun(
  deps: MigrationDeps,
  migration: Migration,
  { record, links }: { record: RunRecord; links: Links },
): Promise<PreparedRun> {
  const { cluster, config, kube, temporal, workflows } = deps;
  const { epoch, operation, from, to, endsIn } = record;
  const object = objectRefOf(migration);
  const workflowId = workflowIdOf(cluster, migration);
  const spec = { ...migration.spec, from, to };
  const { signer, publicKeys } = await deps.voucherKeys();
  // Status lags behind the run, so a terminated or lost run may have progressed further than status shows.
  const failedIn = (['Initializing', 'Deploying'] as const).find(
    (stage) =>
      conditionOf(migration, STAGES[stage].type)?.status === 'False' &&
      !conditionOf(migration, 'Succeeded')?.message.startsWith('Run'),
  );
  const input: MigrationInput = {
    voucher: issueVoucher(
      signer,
      { ...object, ...links, cluster, workflowId, epoch, operation, from, to, specDigest: specDigest(spec) },
      kube.now(),
    ),
    spec,
    times: { ...stageTimes(spec), lastAttemptMs: config['migration-last-attempt'] },
    ...(endsIn !== undefined && {
      earlier: { phase: endsIn, failedIn, clusters: await loadResults(kube, migration) },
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
        openVoucher(found?.voucher, { publicKeys, workflowId, now: kube.now() });
        return true;
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        await cutShort(
          deps,
          migration,
          `RunLost: another client has started a workflow with ID ${workflowId}`,
        );
        return false;
      }
    },
    async record({ runId }) {
      const confirmed = recordCondition({
        ...record,
        runId,
        clusterId: temporal.clusterId,
        namespaceId: temporal.namespaceId,
      });
      await writeStatus(deps, migration, (current, now) =>
        hasEnded(current) || recordOf(current)?.epoch !== epoch
          ? undefined
          : withConditions(current.status, [confirmed, PROGRESSING], now),
      );
      if (epoch === 1) announce(deps, migration, 'MigrationStarted');
      announce(deps, migration, migration.status?.phase ?? 'Validating');
    },
  };
}

import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { MIGRATION } from '../../api/migration/names.js';
import { readMigrationRunRecord } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import type { MirrorEnvelope } from '../../workflows/core/contract.js';
import { migrationWorkflowIdForms, type MigrationUpdate } from '../../workflows/migration/contract.js';
import type { MirrorHandler } from '../core/status/mirror-endpoint.js';
import type { MigrationControllerDeps } from './deps.js';
import { hasMigrationEnded } from './state.js';
import { applyMigrationUpdate } from './write.js';

/** Mirrors runs into status. Only the run named in a migration's record may update that migration. */
export function createMigrationMirror(deps: MigrationControllerDeps): Omit<MirrorHandler, 'noteUpdate'> {
  const { cluster, kube, locks, migrations, runs } = deps;

  /** Returns undefined if the migration is gone or this epoch has ended. */
  async function find({
    object: { namespace, name, uid },
    epoch,
  }: MirrorEnvelope): Promise<Migration | undefined> {
    const isCurrentEpoch = (one: Migration | undefined): one is Migration =>
      one?.metadata.uid === uid && !hasMigrationEnded(one) && readMigrationRunRecord(one)?.epoch === epoch;
    const cached = migrations.get(namespace, name);
    if (isCurrentEpoch(cached) && readMigrationRunRecord(cached)?.runId !== undefined) return cached;
    const live = await kube.get<Migration>({ ...MIGRATION, namespace, name });
    return isCurrentEpoch(live) ? live : undefined;
  }

  async function write(envelope: MirrorEnvelope): Promise<Migration | undefined> {
    const migration = await find(envelope);
    if (migration !== undefined)
      await applyMigrationUpdate(deps, migration, envelope.update as MigrationUpdate);
    return migration;
  }

  return {
    kind: MIGRATION.kind,
    async verify(envelope) {
      const caller = activityInfo().workflowExecution;
      const wrongWorkflowError = (): Error =>
        ApplicationFailure.nonRetryable(
          `this workflow is not the run of migration ${envelope.object.name}`,
          'NotSealed',
        );
      const ownIds = migrationWorkflowIdForms(cluster, envelope.object, envelope.epoch);
      if (caller === undefined || !ownIds.includes(caller.workflowId)) throw wrongWorkflowError();
      const migration = await find(envelope);
      if (migration === undefined) return;
      const runId = readMigrationRunRecord(migration)?.runId;
      if (runId === undefined)
        throw ApplicationFailure.retryable('the start is not recorded yet', 'NotRecorded');
      if (!(await runs.origins.areSameChain(caller, { ...caller, runId }))) throw wrongWorkflowError();
    },
    mirror: async (envelope) => void (await write(envelope)),
    record: async (envelope) => void (await write(envelope)),
    async finish(envelope) {
      if ((await write(envelope)) === undefined)
        await locks.release({ ...envelope.object, epoch: envelope.epoch });
    },
  };
}

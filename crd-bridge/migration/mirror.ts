import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { MIGRATION } from '../../api/migration/names.js';
import { recordOf } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import type { MirrorEnvelope } from '../../workflows/core/contract.js';
import { migrationWorkflowId, type MigrationUpdate } from '../../workflows/migration/contract.js';
import type { MirrorRow } from '../core/mirror-endpoint.js';
import type { MigrationDeps } from './deps.js';
import { hasEnded } from './state.js';
import { applyUpdate } from './write.js';

/** Mirrors runs into status. Only the run named in a migration's record may update that migration. */
export function createMigrationMirror(deps: MigrationDeps): Omit<MirrorRow, 'heard'> {
  const { cluster, kube, locks, migrations, runs } = deps;

  /** Returns undefined if the migration is gone or this epoch has ended. */
  async function find({
    object: { namespace, name, uid },
    epoch,
  }: MirrorEnvelope): Promise<Migration | undefined> {
    const isMeant = (one: Migration | undefined): one is Migration =>
      one?.metadata.uid === uid && !hasEnded(one) && recordOf(one)?.epoch === epoch;
    const cached = migrations.get(namespace, name);
    if (isMeant(cached) && recordOf(cached)?.runId !== undefined) return cached;
    const live = await kube.get<Migration>({ ...MIGRATION, namespace, name });
    return isMeant(live) ? live : undefined;
  }

  async function write(said: MirrorEnvelope): Promise<Migration | undefined> {
    const migration = await find(said);
    if (migration !== undefined) await applyUpdate(deps, migration, said.update as MigrationUpdate);
    return migration;
  }

  return {
    kind: MIGRATION.kind,
    async vouch(said) {
      const caller = activityInfo().workflowExecution;
      const stranger = (): Error =>
        ApplicationFailure.nonRetryable(
          `this workflow is not the run of migration ${said.object.name}`,
          'NotSealed',
        );
      if (caller?.workflowId !== migrationWorkflowId(cluster, said.object, said.epoch)) throw stranger();
      const migration = await find(said);
      if (migration === undefined) return;
      const runId = recordOf(migration)?.runId;
      if (runId === undefined)
        throw ApplicationFailure.retryable('the start is not recorded yet', 'NotRecorded');
      if (!(await runs.origins.areOneChain(caller, { ...caller, runId }))) throw stranger();
    },
    mirror: async (said) => void (await write(said)),
    record: async (said) => void (await write(said)),
    async finish(said) {
      if ((await write(said)) === undefined) await locks.release({ ...said.object, epoch: said.epoch });
    },
  };
}

import type { MutationEdit, Mutation } from './mutation.js';

/** Builds a migration mutation that the fuzz test's fixed schedules must detect. */
const migrationMutation = (name: string, breaks: string, edit: MutationEdit): Mutation => ({
  name,
  breaks,
  edits: [edit],
  guards: [{ kind: 'tests', files: ['test/fuzz/migration/stages.test.ts'] }],
});

export const MIGRATION_MUTATIONS: readonly Mutation[] = [
  migrationMutation('flip', 'a cluster is switched to the target hub before it is prepared', {
    file: 'components/migration/hub-agent/source/cluster.ts',
    from: 'if (missing === undefined) await',
    to: 'await',
  }),
  migrationMutation('revoke', 'the credential is revoked before its clusters are secured', {
    file: 'workflows/migration/shared-objects.ts',
    from: 'dependents.size > 0',
    to: 'dependents.size < 0',
  }),
  migrationMutation('old-proof', 'a cluster is deleted on a proof of any age', {
    file: 'components/migration/hub-agent/source/steps.ts',
    from: 'AGE_MS = 30_000',
    to: 'AGE_MS = Infinity',
  }),
  migrationMutation('late-write', 'a stale write passes a later fence mark', {
    file: 'components/migration/hub-agent/fence.ts',
    from: 'write) <= 0',
    to: 'write) <= 99',
  }),
  migrationMutation('late-arrival', 'arrival is not checked again after a rejection', {
    file: 'components/migration/hub-agent/target/copy.ts',
    from: 'hasKlusterletArrived((await acceptIfArrived(context, name)).work)',
    to: 'false',
  }),
];

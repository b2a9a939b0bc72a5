import type { Edit, Mutation } from './mutation.js';

/** A break of migrations, which the chosen schedules have to notice. */
const ofMigrations = (name: string, breaks: string, edit: Edit): Mutation => ({
  name,
  breaks,
  edits: [edit],
  guards: [{ kind: 'tests', files: ['test/fuzz/migration/stages.test.ts'] }],
});

/** Promises of migrations. */
export const OF_MIGRATION: readonly Mutation[] = [
  ofMigrations('flip', 'a cluster is flipped unprepared', {
    file: 'components/migration/hub-agent/source/cluster.ts',
    from: 'if (missing === undefined) await',
    to: 'await',
  }),
  ofMigrations('revoke', 'the credential goes before its clusters are secured', {
    file: 'workflows/migration/shared-objects.ts',
    from: 'dependants.size > 0',
    to: 'dependants.size < 0',
  }),
  ofMigrations('old-proof', 'a proof of any age deletes a cluster', {
    file: 'components/migration/hub-agent/source/steps.ts',
    from: 'AGE_MS = 30_000',
    to: 'AGE_MS = Infinity',
  }),
  ofMigrations('late-write', 'a write passes a later mark', {
    file: 'components/migration/hub-agent/fence.ts',
    from: 'write) <= 0',
    to: 'write) <= 99',
  }),
  ofMigrations('late-arrival', 'nobody looks again after a refusal', {
    file: 'components/migration/hub-agent/target/copy.ts',
    from: 'hasArrived((await welcome(context, name)).work)',
    to: 'false',
  }),
];

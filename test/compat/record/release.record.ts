/** Records this build as a release. Run it with `npm run compat:record`. */
import { expect, it } from 'vitest';
import { readWorkflowBundles } from '../bundles.js';
import { readHistories } from '../histories.js';
import { recordJournal } from '../samples/journal.js';
import { recordKeyrings } from '../samples/keyrings.js';
import { listPublicSurface } from '../surface/index.js';
import { SINGLE_ENVIRONMENTS } from '../systems/index.js';
import {
  recordMainEnvironment,
  recordMigrationEnvironment,
  recordSingleEnvironment,
} from './local-environment.js';
import { addMissingLiveHistories } from './live-histories.js';
import { outputPath, writeNewFile } from './output.js';
import { recordScriptedRuns } from './scripted-runs.js';
import { recordFileStore, recordPostgresStore } from './state-stores.js';

const ENVIRONMENT_TIMEOUT_MS = 1_200_000;

it('records the public surface', async () => {
  const items = await listPublicSurface();
  expect(items).toContain('signal plan abort');
  await writeNewFile(outputPath('surface.txt'), `${items.join('\n')}\n`);
});

it('records keyrings and state stores', async () => {
  await expect(recordKeyrings(outputPath('keyrings'))).resolves.toBeUndefined();
  await recordFileStore(outputPath('state-store', 'files'));
  await recordPostgresStore(outputPath('state-store', 'postgres'));
});

it('records a journal with a half-done run', async () => {
  await expect(recordJournal(outputPath('journal'))).resolves.toBeUndefined();
});

it(
  'records scripted runs',
  async () => {
    await expect(recordScriptedRuns()).resolves.toBeUndefined();
  },
  ENVIRONMENT_TIMEOUT_MS,
);

it.each(Object.entries(SINGLE_ENVIRONMENTS))(
  'records the environment %s',
  recordSingleEnvironment,
  ENVIRONMENT_TIMEOUT_MS,
);
it('records the main environment', recordMainEnvironment, ENVIRONMENT_TIMEOUT_MS);
it('records the migration environment', recordMigrationEnvironment, ENVIRONMENT_TIMEOUT_MS);

it('has a live and a finished history of every workflow type', async () => {
  await addMissingLiveHistories();
  const recorded = readHistories(outputPath('histories')).map((each) => `${each.state} ${each.workflowType}`);
  const wanted = readWorkflowBundles()
    .flatMap(({ workflowTypes }) => workflowTypes)
    .flatMap((type) => [`live ${type}`, `finished ${type}`]);
  expect(
    wanted.filter((each) => !recorded.includes(each)),
    'no scenario produces these histories; see docs/dev/compatibility-tests.md#add-a-workflow-type',
  ).toEqual([]);
});

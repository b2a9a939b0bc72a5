/** `DROVER_RECORD=1` makes the tests beside this one record the histories of a release. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from '@temporalio/worker';
import { expect, it } from 'vitest';
import { compressingConverter } from '../../runtime/compression.js';
import { HISTORIES } from './support/histories.js';

it('replays the recorded migrations of every release [M11.1]', async () => {
  const files = readdirSync(HISTORIES, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.json'),
  );
  const histories = files.flatMap(
    (name) =>
      JSON.parse(readFileSync(join(HISTORIES, name), 'utf8')) as { workflowId: string; history: unknown }[],
  );
  const errors: unknown[] = [];
  const options = {
    workflowBundle: { codePath: 'dist/workflow-bundle.js' },
    dataConverter: compressingConverter(),
  };
  for await (const { workflowId, error } of Worker.runReplayHistories(options, histories))
    errors.push(error && `${workflowId}: ${error.message}`);
  expect(errors.filter(Boolean)).toEqual([]);
  expect(files).toContainEqual(expect.stringContaining('events.json'));
  expect(errors.length).toBeGreaterThan(10);
});

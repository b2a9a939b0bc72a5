import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { dataPaths, type DataPaths } from './paths.js';
import { refuseDataLoss } from './protect-data.js';
import { writeJson } from './state.js';

let paths: DataPaths;
beforeEach(async () => {
  paths = dataPaths(await mkdtemp(join(tmpdir(), 'drover-protect-')));
});
afterEach(() => rm(paths.root, { recursive: true }));

it('refuses an ephemeral start only over durable clusters', async () => {
  const mode = { ephemeral: false, cluster: 'embedded', temporal: 'embedded' };
  await writeJson(paths.state, { version: 1, mode, ports: {}, processes: {} });
  await refuseDataLoss(paths, { ephemeral: true });
  await mkdir(join(paths.root, 'clusters'));
  await refuseDataLoss(paths, { ephemeral: false });
  await expect(refuseDataLoss(paths, { ephemeral: true })).rejects.toThrow('omit --ephemeral');
});

it("refuses a user's kubeconfig in the place of Drover's copy", async () => {
  await expect(refuseDataLoss(paths, { kubeconfig: paths.kubeconfig })).rejects.toThrow('move the file');
});

import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { dataPaths } from './data/paths.js';
import { writeJson } from './data/state.js';
import { doctor } from './doctor.js';

it('warns of a port that another process has taken since the environment stopped', async () => {
  const paths = dataPaths(await mkdtemp(join(tmpdir(), 'drover-doctor-')));
  onTestFinished(() => rm(paths.root, { recursive: true }));
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const { port } = other.address();
  const mode = { ephemeral: false, cluster: 'embedded', temporal: 'embedded' };
  await writeJson(paths.state, { version: 1, mode, ports: { temporal: port }, processes: {} });
  const listWarnings = async () =>
    (await doctor({ dataDir: paths.root, env: { PATH: '', XDG_CACHE_HOME: paths.root } })).filter(
      ({ subject }) => subject === 'ports',
    );

  expect(await listWarnings()).toMatchObject([
    { level: 'warning', message: `port ${port}, previously used for temporal, is in use by another process` },
  ]);
  await once(other.close(), 'close');
  expect(await listWarnings()).toEqual([]);
});

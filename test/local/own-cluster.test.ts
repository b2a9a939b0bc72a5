/** `up` on a user's own cluster. The test stack's control plane plays that cluster. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { buildCrd } from '../../api/core/schemas/crd.js';
import { down, up } from '../../local/index.js';
import { dataPaths } from '../../local/data/paths.js';
import { isPortFree } from '../../local/network/ports.js';
import { isRecordedProcessAlive, readState, writeJson } from '../../local/data/state.js';
import { beaconKind } from '../support/beacon/kind.js';
import { servers } from '../support/servers.js';

const progress = (): void => undefined;
let folder: string;
let dataDir: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-own-'));
  dataDir = join(folder, 'data');
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await down({ dataDir, progress, graceMs: 0 });
  await rm(folder, { recursive: true, force: true });
});

it('starts nothing before confirmation, or after it is declined', async () => {
  const crdDir = join(folder, 'crds');
  await mkdir(crdDir);
  await writeFile(
    join(crdDir, 'new.yaml'),
    JSON.stringify(buildCrd({ ...beaconKind, group: 'refused.drover.dev' })),
  );
  const confirm = (): Promise<boolean> => Promise.resolve(false);
  await expect(
    up({ dataDir, kubeconfig: servers.kubeconfig, ephemeral: true, crdDir, confirm, progress }),
  ).rejects.toThrow('not confirmed: applying the CRDs beacons.refused.drover.dev');
  expect((await readState(dataPaths(dataDir).state))?.processes).toEqual({});
});

it('stops the Temporal server that it started if the worker fails', async () => {
  const worker = { command: process.execPath, args: ['-e', 'console.log("no license")'] };
  await expect(
    up({ dataDir, kubeconfig: servers.kubeconfig, ephemeral: true, worker, progress }),
  ).rejects.toThrow(/worker .*no license/s);
  const state = await readState(dataPaths(dataDir).state);
  expect(state?.processes).toEqual({});
  expect(await isPortFree(state!.ports.temporal!)).toBe(true);
  await expect(readFile(dataPaths(dataDir).kubeconfig)).rejects.toThrow('ENOENT');
});

it('keeps a bridge if a start that changes its systems fails', async () => {
  const program = `require('http').createServer((_, answer) => answer.end()).listen(process.env.DROVER_HEALTH_PORT, '127.0.0.1');`;
  const { kubeconfig, temporal, temporalNamespace } = servers;
  const bridge = { command: process.execPath, args: ['-e', program] };
  const options = { dataDir, kubeconfig, temporal, temporalNamespace, bridge, progress };
  await up(options);
  const file = dataPaths(dataDir).state;
  const before = (await readState(file))!;
  await writeJson(file, { ...before, systems: ['placement'] });

  await expect(up({ ...options, temporalNamespace: 'absent' })).rejects.toThrow('does not serve namespace');
  expect(await isRecordedProcessAlive(before.processes.bridge)).toBe(true);

  const worker = { command: process.execPath, args: ['-e', 'console.log("no license")'] };
  await expect(up({ ...options, worker })).rejects.toThrow('no license');
  expect(await isRecordedProcessAlive(before.processes.bridge)).toBe(false);
  expect(await isRecordedProcessAlive((await readState(file))!.processes.bridge)).toBe(true);
});

it.for([undefined, 'true'])(
  "passes the user's DROVER_EGRESS_ALLOW_LOOPBACK to the worker: %s",
  async (allowed) => {
    vi.stubEnv('DROVER_EGRESS_ALLOW_LOOPBACK', allowed);
    const program = `
    console.log('loopback', process.env.DROVER_EGRESS_ALLOW_LOOPBACK);
    require('http').createServer((_, answer) => answer.end()).listen(process.env.DROVER_HEALTH_PORT, '127.0.0.1');`;
    const { kubeconfig, temporal, temporalNamespace } = servers;
    const worker = { command: process.execPath, args: ['-e', program] };
    await up({ dataDir, kubeconfig, temporal, temporalNamespace, worker, progress });
    expect(await readFile(join(dataPaths(dataDir).logs, 'worker.log'), 'utf8')).toContain(
      `loopback ${allowed}`,
    );
  },
);

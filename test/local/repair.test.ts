/** A failing test that kills, freezes or reconfigures parts of the stack must not affect the next test. */
import { beforeAll, expect, it } from 'vitest';
import { readEndpoints } from '../../local/endpoints.js';
import { status } from '../../local/index.js';
import { dataPaths } from '../../local/data/paths.js';
import { restartDeadComponents, kill, repairStack } from '../support/stack-processes.js';
import { servers } from '../support/servers.js';
import { poll } from '../support/poll.js';

const pids = async () => (await readEndpoints(dataPaths(servers.dataDir).endpoints))?.pids;
/** Returns the HTTP status of a component's metrics endpoint, or the error. */
const probeMetrics = (program: 'bridge' | 'worker'): Promise<number | string> =>
  fetch(servers.endpoints.metrics[program] ?? '', { signal: AbortSignal.timeout(2000) }).then(
    ({ status: code }) => code,
    (error: unknown) => String(error),
  );

let reconfiguredPid: number | null | undefined;
beforeAll(async () => {
  await kill('bridge');
  await restartDeadComponents({ DROVER_LOG_LEVEL: 'warn' });
  const before = await pids();
  reconfiguredPid = before?.bridge;
  process.kill(before?.worker ?? NaN, 'SIGSTOP');
  await kill('apiserver');
  expect(await probeMetrics('worker')).toMatch(/TimeoutError/);
});

it('all processes run again, with their initial settings', async () => {
  await repairStack();
  // Clients of the API server reconnect.
  const whole = await poll(
    () => status({ dataDir: servers.dataDir }),
    ({ summary }) => summary === 'up',
  );
  expect(whole.processes.map(({ state }) => state)).not.toContain('died');
  expect(await probeMetrics('worker')).toBe(200);
  expect(await probeMetrics('bridge')).toBe(200);
  const { bridge } = (await pids()) ?? {};
  expect(bridge).not.toBe(reconfiguredPid);
  await repairStack();
  expect((await pids())?.bridge).toBe(bridge);
});

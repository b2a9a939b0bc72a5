/** A session that interrupts a flow at each boundary. A boundary that no flow reaches is a violation. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { Client, Connection } from '@temporalio/client';
import type { OperatorTestEnvironment } from '../../../scripts/task-flow/test-environment.js';
import { print } from '../runner.js';
import { installWriteInterceptor } from '../write-interceptor.js';
import { injectProcessFault } from './process-faults.js';
import { faultAtBoundary, BOUNDARIES, boundaryOf, TERMINATED_AT } from './boundaries.js';
import { createHolds } from './holds.js';
import type { Holds } from './holds.js';
import { lifecycleScenario } from './lifecycle-scenario.js';
import { EXTRA_SCENARIOS } from './extra-scenarios.js';
import { runFaultSession, runFlowScenario } from './session.js';
import type { FaultSessionResult } from './session.js';

/** How long to let more flows reach their boundaries. A wait task polls for at most 15 s. */
const GATHER_MS = 6000;
/** The API server waits 30 s for the tripwire. */
const WRITE_HOLD_MS = 25_000;
const MAX_ROUNDS = 3;

/** Injects faults until every boundary whose name matches has been covered. */
export async function injectFaultsAtBoundaries(only: RegExp): Promise<FaultSessionResult> {
  const holds = createHolds(BOUNDARIES.filter((boundary) => only.test(boundary)));
  const program = {
    args: [fileURLToPath(new URL('held-operator.js', import.meta.url))],
    env: { FAULTS_HOLDS_URL: await holdTasks(holds), DROVER_BACKOFF: '500ms' },
  };
  return runFaultSession(program, async (environment) => {
    await holdWrites(environment, holds);
    const outcome: FaultSessionResult = { strikes: 0, struck: [], violations: [] };
    // A flow skips a boundary at which another flow is waiting, and that flow may give up before its fault is injected.
    for (
      let round = 0;
      round < MAX_ROUNDS && holds.open.size > 0 && outcome.violations.length === 0;
      round += 1
    ) {
      let isRunning = true;
      const scenarios = Promise.all(
        [lifecycleScenario, ...EXTRA_SCENARIOS].map((one) => runFlowScenario(environment, one)),
      ).finally(() => (isRunning = false));
      while (isRunning) {
        const affected = await injectFault(environment, holds);
        outcome.strikes += Math.sign(affected.length);
        outcome.struck.push(...affected);
      }
      outcome.violations.push(...(await scenarios).flat());
    }
    outcome.violations.push(...[...holds.open].map((boundary) => `no flow was interrupted ${boundary}`));
    return outcome;
  });
}

/**
 * Injects the fault for the boundary of the flow that has waited longest.
 * @returns the boundaries that the fault covered
 */
async function injectFault(environment: OperatorTestEnvironment, holds: Holds): Promise<string[]> {
  await sleep(GATHER_MS);
  const [first] = holds.waiting();
  if (first === undefined) return [];
  const fault = faultAtBoundary(first.boundary);
  const affected = holds
    .waiting()
    .filter(({ boundary }) => isDeepStrictEqual(faultAtBoundary(boundary), fault));
  const names = affected.map(({ boundary }) => boundary);
  print(`${fault.signal} ${fault.victim} ${names.join(', ')} (${holds.open.size - affected.length} left)`);
  await injectProcessFault(environment, fault, async () => {
    for (const hold of affected) {
      hold.release();
      if (hold.boundary === TERMINATED_AT) await terminate(environment, hold.workflowId);
    }
  });
  return names;
}

async function terminate({ endpoints }: OperatorTestEnvironment, workflowId: string): Promise<void> {
  const connection = await Connection.connect({ address: endpoints.temporal });
  await new Client({ connection }).workflow.getHandle(workflowId).terminate();
  await connection.close();
}

/** @returns the URL that `held-operator.ts` calls */
async function holdTasks(holds: Holds): Promise<string> {
  const server = createServer(({ url = '' }, response) => {
    const { boundary = '', workflowId = '' } = Object.fromEntries(new URL(url, 'http://holds').searchParams);
    const disconnected = new AbortController();
    response.once('close', () => disconnected.abort());
    void holds.pass({ boundary, workflowId }, disconnected.signal).then(() => response.end());
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A write that was held is never stored. */
function holdWrites({ kube, dataDir, operator }: OperatorTestEnvironment, holds: Holds): Promise<void> {
  const kinds = [...operator.definitions.map(({ kind }) => kind), operator.rescue];
  const resources = kinds.flatMap(({ plural }) => [plural, `${plural}/status`]);
  return installWriteInterceptor({ kube }, { folder: dataDir, resources }, async (write) => {
    const boundary = boundaryOf(write);
    if (boundary === undefined) return true;
    return !(await holds.pass({ boundary, workflowId: '' }, AbortSignal.timeout(WRITE_HOLD_MS)));
  });
}

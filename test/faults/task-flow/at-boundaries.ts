/** A session that interrupts a flow at each boundary. A boundary that no flow reaches is a violation. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { Client, Connection } from '@temporalio/client';
import type { Stand } from '../../../scripts/task-flow/stand.js';
import { layTripwire } from '../tripwire.js';
import { deal } from './blows.js';
import { blowAt, BOUNDARIES, boundaryOf, TERMINATED_AT } from './boundaries.js';
import { createHolds } from './holds.js';
import type { Holds } from './holds.js';
import { journey } from './journey.js';
import { SIDE_TRIPS } from './side-trips.js';
import { onStand, print, travel } from './session.js';
import type { Outcome } from './session.js';

/** How long to let more flows reach their boundaries. A wait task polls for at most 15 s. */
const GATHER_MS = 6000;
/** The API server waits 30 s for the tripwire. */
const WRITE_HOLD_MS = 25_000;
const MAX_ROUNDS = 3;

/** Injects faults until every boundary whose name matches has been covered. */
export async function strikeAtBoundaries(only: RegExp): Promise<Outcome> {
  // One bootstrap reaches fifty boundaries, and waits for a fault at many of them.
  process.env.DROVER_TEST_PATIENCE ??= '1800';
  const holds = createHolds(BOUNDARIES.filter((boundary) => only.test(boundary)));
  const program = {
    args: [fileURLToPath(new URL('held-operator.js', import.meta.url))],
    env: { FAULTS_HOLDS_URL: await holdTasks(holds), DROVER_BACKOFF: '500ms' },
  };
  return onStand(program, async (stand) => {
    await holdWrites(stand, holds);
    const outcome: Outcome = { strikes: 0, struck: [], violations: [] };
    // A flow skips a boundary at which another flow is waiting, and that flow may give up before its fault is injected.
    for (
      let round = 0;
      round < MAX_ROUNDS && holds.open.size > 0 && outcome.violations.length === 0;
      round += 1
    ) {
      let isTravelling = true;
      const travelling = Promise.all([journey, ...SIDE_TRIPS].map((one) => travel(stand, one))).finally(
        () => (isTravelling = false),
      );
      while (isTravelling) {
        const met = await strike(stand, holds);
        outcome.strikes += Math.sign(met.length);
        outcome.struck.push(...met);
      }
      outcome.violations.push(...(await travelling).flat());
    }
    outcome.violations.push(...[...holds.open].map((boundary) => `no flow was interrupted ${boundary}`));
    return outcome;
  });
}

/**
 * Injects the fault for the boundary of the flow that has waited longest.
 * @returns the boundaries that the fault covered
 */
async function strike(stand: Stand, holds: Holds): Promise<string[]> {
  await sleep(GATHER_MS);
  const [first] = holds.waiting();
  if (first === undefined) return [];
  const blow = blowAt(first.boundary);
  const met = holds.waiting().filter(({ boundary }) => isDeepStrictEqual(blowAt(boundary), blow));
  const names = met.map(({ boundary }) => boundary);
  print(`${blow.signal} ${blow.victim} ${names.join(', ')} (${holds.open.size - met.length} left)`);
  await deal(stand, blow, async () => {
    for (const hold of met) {
      hold.release();
      if (hold.boundary === TERMINATED_AT) await terminate(stand, hold.workflowId);
    }
  });
  return names;
}

async function terminate({ endpoints }: Stand, workflowId: string): Promise<void> {
  const connection = await Connection.connect({ address: endpoints.temporal });
  await new Client({ connection }).workflow.getHandle(workflowId).terminate();
  await connection.close();
}

/** @returns the URL that `held-operator.ts` calls */
async function holdTasks(holds: Holds): Promise<string> {
  const server = createServer(({ url = '' }, response) => {
    const { boundary = '', workflowId = '' } = Object.fromEntries(new URL(url, 'http://holds').searchParams);
    const left = new AbortController();
    response.once('close', () => left.abort());
    void holds.pass({ boundary, workflowId }, left.signal).then(() => response.end());
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A write that was held is never stored. */
function holdWrites({ kube, dataDir, operator }: Stand, holds: Holds): Promise<void> {
  const kinds = [...operator.definitions.map(({ kind }) => kind), operator.rescue];
  const resources = kinds.flatMap(({ plural }) => [plural, `${plural}/status`]);
  return layTripwire({ kube }, { folder: dataDir, resources }, async (write) => {
    const boundary = boundaryOf(write);
    if (boundary === undefined) return true;
    return !(await holds.pass({ boundary, workflowId: '' }, AbortSignal.timeout(WRITE_HOLD_MS)));
  });
}

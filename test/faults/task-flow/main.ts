/** `npm run faults -- flow`: the simulator holds statements before or after their effect, and then a program is killed or frozen. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { oceanbaseOperator } from '../../../local/operator.js';
import oceanbase from '../../../operators/oceanbase/operator.js';
import { Space } from '../../../scripts/task-flow/space.js';
import { openStand } from '../../../scripts/task-flow/stand.js';
import type { Stand } from '../../../scripts/task-flow/stand.js';
import { makeRoot, removeRoot } from '../../support/leftovers.js';
import { journey } from './journey.js';

const VICTIMS = ['operatorWorker', 'operatorBridge', 'temporal', 'oceanbase', 'apiserver', 'etcd'] as const;
const STRIKES = (['SIGKILL', 'SIGSTOP'] as const).flatMap((signal) =>
  VICTIMS.map((victim) => ({ signal, victim })),
);
/** Longer than Temporal waits for a heartbeat. */
const FREEZE_MS = 10_000;
/** How long flows may run into the hold. */
const GATHER_MS = 4000;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** @returns the exit code: 1 for a violation, 3 if nothing was struck */
export async function strikeFlows(args: string[]): Promise<number> {
  const { values } = parseArgs({
    args,
    options: {
      strikes: { type: 'string', default: '48' },
      journeys: { type: 'string', default: '4' },
      from: { type: 'string', default: '0' },
    },
  });
  const root = await makeRoot();
  const stand = await openStand(oceanbase, {
    dataDir: join(root, 'data'),
    ephemeral: false,
    operator: await oceanbaseOperator(),
  });
  const violations: string[] = [];
  const struck: string[] = [];
  let isStriking = true;
  try {
    const travelling = Array.from({ length: Number(values.journeys) }, async (_, index) => {
      // Staggered, so that one strike meets different tasks.
      await sleep(index * GATHER_MS);
      while (isStriking)
        violations.push(
          ...(await Space.open(stand)
            .then(journey)
            .catch((error: unknown) => [String(error)])),
        );
    });
    for (let count = 0; count < Number(values.strikes); count += 1)
      struck.push(...(await strike(stand, Number(values.from) + count)));
    isStriking = false;
    await Promise.all(travelling);
  } finally {
    await stand.close();
    await removeRoot(root);
  }
  for (const task of new Set(struck.toSorted()))
    print(`${String(struck.filter((one) => one === task).length).padStart(5)}  ${task}`);
  for (const violation of violations) print(`VIOLATION ${violation}`);
  print(
    `${values.strikes} strikes met ${struck.length} flows at ${new Set(struck).size} different tasks: ${violations.length} violations`,
  );
  return violations.length > 0 ? 1 : struck.length === 0 ? 3 : 0;
}

/** @returns the tasks that flows were at */
async function strike(stand: Stand, number: number): Promise<string[]> {
  const { simulator } = stand;
  const { signal, victim } = STRIKES[number % STRIKES.length] ?? {
    signal: 'SIGKILL',
    victim: 'operatorWorker',
  };
  const mode = (number + Math.floor(number / STRIKES.length)) % 2 === 0 ? 'hold-after' : 'hold-before';
  await simulator.addFault({ mode: 'lost', statement: 'writes', times: 1 });
  await simulator.addFault({ mode: 'error', times: 3 });
  const { id } = await simulator.addFault({ mode, statement: 'writes' });
  const held = async (): Promise<number> =>
    (await simulator.faults()).find((fault) => fault.id === id)?.hits ?? 0;
  for (let tries = 0; tries < 5 && (await held()) === 0; tries += 1) await sleep(GATHER_MS);
  const tasks = [...stand.caches].flatMap(([kind, cache]) =>
    cache
      .list()
      .flatMap(({ status }) =>
        status?.operationContext
          ? [`${kind}: ${status.operationContext.task || 'before the first task'}`]
          : [],
      ),
  );
  print(`${signal} ${victim}: ${tasks.length} flows under way, ${await held()} statements in ${mode}`);
  const pid = await stand.pidOf(victim);
  if (signal === 'SIGKILL') await stand.kill(victim);
  else process.kill(pid, signal);
  if (victim !== 'oceanbase') await simulator.clear();
  if (signal === 'SIGSTOP') {
    await sleep(FREEZE_MS);
    process.kill(pid, 'SIGCONT');
  }
  await stand.revive();
  await simulator.clear();
  return tasks;
}

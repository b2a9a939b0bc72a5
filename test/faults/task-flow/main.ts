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

/** A statement that a killed database has lost is waited for this long; strike upon strike is no reason to revert. */
const TIMES = { OCEANBASE_STATEMENT_SECONDS: '45', OCEANBASE_SWITCH_SECONDS: '900' };
const HELP = `Clusters and tenants live their lives while programs are killed and frozen: ${VICTIMS.join(', ')}.
Each strike comes with a lost answer, late effects, errors 500 and conflicts. It counts as one fault for each flow that it meets.

  --faults N     at least so many faults (300)
  --strikes N    and at least so many strikes (24: each program, killed and frozen, before and after an effect)
  --journeys N   pairs of clusters at once (4)
  --from N       number of the first strike (0)`;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** @returns the exit code: 1 for a violation, 3 if nothing was struck */
export async function strikeFlows(args: string[]): Promise<number> {
  const { values } = parseArgs({
    args,
    options: {
      faults: { type: 'string', default: '300' },
      strikes: { type: 'string', default: '24' },
      journeys: { type: 'string', default: '4' },
      from: { type: 'string', default: '0' },
      help: { type: 'boolean' },
    },
  });
  if (values.help === true) {
    print(HELP);
    return 0;
  }
  const root = await makeRoot();
  const stand = await openStand(oceanbase, {
    dataDir: join(root, 'data'),
    ephemeral: false,
    operator: await oceanbaseOperator(TIMES),
  });
  const violations: string[] = [];
  const struck: string[] = [];
  let isStriking = true;
  let count = 0;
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
    const isEnough = (): boolean => count >= Number(values.strikes) && struck.length >= Number(values.faults);
    for (; !isEnough() && violations.length === 0; count += 1)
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
    `${count} strikes met ${struck.length} flows at ${new Set(struck).size} different tasks: ${violations.length} violations`,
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
  for (const statement of ['switchover to standby', 'switchover to primary'])
    if (number % 3 === 2) await simulator.addFault({ mode: 'late', statement, times: 1 });
  const { id } = await simulator.addFault({ mode, statement: 'writes' });
  const held = async (): Promise<number> =>
    (await simulator.faults()).find((fault) => fault.id === id)?.hits ?? 0;
  await causeConflicts(stand);
  for (let tries = 0; tries < 3 && (await held()) === 0; tries += 1) await sleep(GATHER_MS);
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

/** Labels the objects whose flows run, over and over: the operator's writes meet answers 409. */
async function causeConflicts({ caches, kube }: Stand): Promise<void> {
  for (const end = Date.now() + GATHER_MS; Date.now() < end; await sleep(100))
    for (const cache of caches.values())
      for (const { metadata } of cache.list().filter(({ status }) => status?.operationContext)) {
        const key = {
          apiVersion: cache.apiVersion,
          kind: cache.kind,
          namespace: metadata.namespace,
          name: metadata.name,
        };
        await kube
          .patch(key, { metadata: { labels: { storm: String(Date.now()) } } }, { kind: 'merge' })
          .catch(() => undefined);
      }
}

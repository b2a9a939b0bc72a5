/** Kills each component before and after each step of a migration, then audits the hubs. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { isEndPhase } from '../../../api/migration/stages.js';
import { keyOf, type KubeClient } from '../../../kube/client.js';
import type { ProcessName } from '../../../local/state.js';
import { fresh, openStand, type Stand } from '../../migration/support/stand.js';
import { makeRoot, removeRoot } from '../../support/leftovers.js';
import { layTripwire, type Write } from '../tripwire.js';
import { RESOURCES, STEPS, type Journey } from './steps.js';

type Victim = [process: ProcessName, hub?: string];

const NATIVE: Victim[] = [
  ['bridge'],
  ['worker'],
  ['hubAgent', 'hub-a'],
  ['hubAgent', 'hub-b'],
  ['temporal'],
  ['apiserver'],
  ['apiserver', 'hub-a'],
  ['apiserver', 'hub-b'],
];
const WITH_KAFKA: Victim[] = [['gateway'], ['kafka']];
const MAX_STARTS = 5;
const JOURNEY_MS = 30 * 60_000;
const HELP = `Each round is one migration, in which a different component is killed at each of ${Object.keys(STEPS).length} steps.
Together, the rounds kill every component at every step.

  --sides before,after   kill before or after the step's write (default both)
  --rounds 0,1           rounds to run (default all: one for each component)
  --kafka                use CloudEvents, and kill the gateway and the broker
`;

/** One migration and the faults that remain to be injected into it. */
interface Round {
  journey: Journey;
  side: string;
  victims: Map<string, Victim>;
  /** Set from a kill until all components are running again. */
  striking?: Promise<unknown>;
}

const say = (line: string): void =>
  void process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);

/** @returns the exit code */
export async function strikeMigrations(args: string[]): Promise<number> {
  const { values } = parseArgs({
    args,
    options: {
      sides: { type: 'string', default: 'before,after' },
      rounds: { type: 'string' },
      kafka: { type: 'boolean', default: false },
      help: { type: 'boolean' },
    },
  });
  if (values.help === true) {
    process.stdout.write(HELP);
    return 0;
  }
  const programs = values.kafka ? WITH_KAFKA : NATIVE;
  const root = await makeRoot();
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void removeRoot(root).then(() => process.exit(130)));
  const findings: string[] = [];
  let struck = 0;
  try {
    const stand = await openStand(join(root, 'data'), {
      durable: true,
      hubs: { transport: values.kafka ? 'kafka' : 'native' },
    });
    const servers: Record<string, KubeClient> = {
      global: stand.global,
      ...Object.fromEntries(stand.names.map((name) => [name, stand.hub(name)])),
    };
    let round: Round | undefined;
    await layTripwire(
      servers,
      { folder: root, resources: RESOURCES },
      async (write) =>
        round === undefined || admit(stand, round, write, servers[write.server] ?? stand.global),
    );
    for (const side of values.sides.split(',')) {
      for (const shift of values.rounds?.split(',').map(Number) ?? programs.keys()) {
        const [[good], [bad]] = await Promise.all([
          stand.clusters(1),
          stand.clusters(1, { reconnect: 'never' }),
        ]);
        const victims = new Map(
          Object.keys(STEPS).map((step, index) => [
            step,
            programs[(index + shift) % programs.length] as Victim,
          ]),
        );
        round = { journey: { name: fresh('m'), good, bad }, side, victims };
        // With CloudEvents, the target releases a cluster before the source accepts it again.
        const found = (await play(stand, round)).filter(
          (finding) => !(values.kafka && finding.startsWith(`${bad} (RolledBack): stranded`)),
        );
        struck += Object.keys(STEPS).length - victims.size;
        findings.push(...found);
        say(`round ${shift}, ${side}: ${found.join('; ') || 'no violations'}`);
      }
    }
  } finally {
    await removeRoot(root);
  }
  say(`${struck} faults, ${findings.length} violations`);
  return findings.length === 0 && struck > 0 ? 0 : 1;
}

async function admit(stand: Stand, round: Round, write: Write, kube: KubeClient): Promise<boolean> {
  const due = (): [string, Victim] | undefined =>
    [...round.victims].find(([step]) => STEPS[step]?.(write, round.journey));
  if (due() === undefined) return true;
  // The next step waits for the previous victim to restart. Otherwise the migration would pass steps while there is no
  // process to kill.
  await Promise.race([round.striking, sleep(20_000)]);
  const [step, victim] = due() ?? [];
  if (step === undefined || victim === undefined || round.striking !== undefined) return false;
  round.victims.delete(step);
  const isAfter = round.side === 'after';
  const killed = (isAfter ? stored(kube, write) : Promise.resolve()).then(() => stand.kill(...victim));
  say(`kill -9 ${victim.join(' of ')} ${round.side} ${step}`);
  round.striking = killed.then(() => revive(stand)).then(() => delete round.striking);
  if (!isAfter) await killed;
  return isAfter;
}

/**
 * Logs and retries a start that fails on a busy machine, because the webhook that waits for it would hide the error.
 */
async function revive(stand: Stand): Promise<void> {
  for (let tries = 0; tries < MAX_STARTS; tries += 1) {
    try {
      await stand.revive();
      return;
    } catch (error) {
      say(`restart failed: ${String(error)}`);
      await sleep(2000);
    }
  }
}

async function stored(kube: KubeClient, { object }: Write): Promise<void> {
  for (let look = 0; look < 200; look += 1)
    if ((await kube.get(keyOf(object)))?.metadata.resourceVersion !== object.metadata.resourceVersion) return;
}

async function play(stand: Stand, round: Round): Promise<string[]> {
  const { name, good, bad } = round.journey;
  const end = Date.now() + JOURNEY_MS;
  const reach = async (test: () => Promise<unknown>): Promise<void> => {
    while (!(await test().catch(() => false)) && Date.now() < end) await sleep(500);
    await round.striking;
  };
  const migration = await stand.migrate([good, bad], { supportedConfigs: { stageTimeout: '10m' } }, { name });
  await reach(async () => !round.victims.has('secure') && (await stand.oracle()).clusters[bad] === null);
  await reach(migration.cancel);
  await reach(async () => isEndPhase((await migration.read()).status?.phase));
  const { status } = await migration.ended();
  const { success, failure } = (await migration.data()) ?? {};
  const unfinished = (status?.conditions ?? []).filter(
    (one) => one.type.startsWith('Resource') && one.status !== 'True',
  );
  return [
    ...(await migration.audit()),
    ...unfinished.map(({ type, message }) => `${type}: ${message}`),
    ...(success === `["${good}"]` && failure === `["${bad}"]`
      ? []
      : [`success is ${success}, failure ${failure}`]),
    ...[...round.victims.keys()].map((step) => `step ${step} was never seen`),
  ];
}

/** Kills each component before and after each step of a migration, then audits the hubs. */
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { isMigrationEndPhase } from '../../../api/migration/stages.js';
import { keyOf, type KubeClient } from '../../../kube/client.js';
import type { ProcessName } from '../../../local/data/state.js';
import { group, optional, setting } from '../../../runtime/options/option.js';
import { count, listOf, oneOf, onOff } from '../../../runtime/options/types.js';
import {
  randomName,
  reasonsOf,
  type MigrationHandle,
  startMigrationTestEnvironment,
  type MigrationTestEnvironment,
} from '../../migration/support/environment.js';
import { print, defineFaultHarness } from '../runner.js';
import { installWriteInterceptor, type InterceptedWrite } from '../write-interceptor.js';
import { STEP_RESOURCES, MIGRATION_STEPS, type MigrationScenario } from './steps.js';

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
const GIT_LABELS = { 'kustomize.toolkit.fluxcd.io/name': 'fleet' };
const MAX_STARTS = 5;
const SCENARIO_MS = 30 * 60_000;
const summary = `Each round is one migration, in which a different component is killed at each of ${Object.keys(MIGRATION_STEPS).length} steps.
Together, the rounds kill every component at every step.`;

const OPTIONS = group('Faults', {
  sides: setting(listOf(oneOf('before', 'after')), 'before,after', {
    description: "kill before or after the step's write",
  }),
  rounds: optional(listOf(count({ min: 0 })), {
    description: 'rounds to run',
    otherwise: 'one for each component',
  }),
  kafka: setting(onOff, 'false', { description: 'use CloudEvents, and kill the gateway and the broker' }),
});

/** One migration and the faults that remain to be injected into it. */
interface Round {
  scenario: MigrationScenario;
  side: string;
  victims: Map<string, Victim>;
  /** Set from a kill until all components are running again. */
  pendingFault?: Promise<unknown>;
}

export const injectMigrationFaults = defineFaultHarness(
  { name: 'faults migration', summary, options: OPTIONS, isAbrupt: true },
  async (values, { log, dataDir }) => {
    const components = values.kafka ? WITH_KAFKA : NATIVE;
    const findings: string[] = [];
    let faultCount = 0;
    const environment = await startMigrationTestEnvironment(dataDir, {
      durable: true,
      hubs: { transport: values.kafka ? 'kafka' : 'native' },
    });
    const servers: Record<string, KubeClient> = {
      global: environment.global,
      ...Object.fromEntries(environment.names.map((name) => [name, environment.hub(name)])),
    };
    let round: Round | undefined;
    await installWriteInterceptor(
      servers,
      { folder: dirname(dataDir), resources: STEP_RESOURCES },
      async (write) =>
        round === undefined ||
        interceptWrite(environment, round, write, servers[write.server] ?? environment.global),
    );
    for (const side of values.sides) {
      for (const shift of values.rounds ?? components.keys()) {
        const [[good], [bad]] = await Promise.all([
          environment.clusters(1),
          environment.clusters(1, { reconnect: 'never' }),
        ]);
        const victims = new Map(
          Object.keys(MIGRATION_STEPS).map((step, index) => [
            step,
            components[(index + shift) % components.length] as Victim,
          ]),
        );
        round = { scenario: { name: randomName('m'), good, bad }, side, victims };
        // With CloudEvents, the target releases a cluster before the source accepts it again.
        const found = (await runRound(environment, round)).filter(
          (finding) => !(values.kafka && finding.startsWith(`${bad} (RolledBack): stranded`)),
        );
        faultCount += Object.keys(MIGRATION_STEPS).length - victims.size;
        findings.push(...found);
        log(`round ${shift}, ${side}: ${found.join('; ') || 'no violations'}`);
      }
    }
    return { report: [`${faultCount} faults injected`], violations: findings, isConclusive: faultCount > 0 };
  },
);

async function interceptWrite(
  environment: MigrationTestEnvironment,
  round: Round,
  write: InterceptedWrite,
  kube: KubeClient,
): Promise<boolean> {
  const due = (): [string, Victim] | undefined =>
    [...round.victims].find(([step]) => MIGRATION_STEPS[step]?.(write, round.scenario));
  if (due() === undefined) return true;
  // The next step waits for the previous victim to restart. Otherwise the migration would pass steps while there is no
  // process to kill.
  await Promise.race([round.pendingFault, sleep(20_000)]);
  const [step, victim] = due() ?? [];
  if (step === undefined || victim === undefined || round.pendingFault !== undefined) return false;
  round.victims.delete(step);
  const isAfter = round.side === 'after';
  const killed = (isAfter ? waitUntilStored(kube, write) : Promise.resolve()).then(() =>
    environment.kill(...victim),
  );
  print(`kill -9 ${victim.join(' of ')} ${round.side} ${step}`);
  round.pendingFault = killed.then(() => restartWithRetry(environment)).then(() => delete round.pendingFault);
  if (!isAfter) await killed;
  return isAfter;
}

/**
 * Logs and retries a start that fails on a busy machine, because the webhook that waits for it would hide the error.
 */
async function restartWithRetry(environment: MigrationTestEnvironment): Promise<void> {
  for (let tries = 0; tries < MAX_STARTS; tries += 1) {
    try {
      await environment.restartDead();
      return;
    } catch (error) {
      print(`restart failed: ${String(error)}`);
      await sleep(2000);
    }
  }
}

async function waitUntilStored(kube: KubeClient, { object }: InterceptedWrite): Promise<void> {
  for (let attempt = 0; attempt < 200; attempt += 1)
    if ((await kube.get(keyOf(object)))?.metadata.resourceVersion !== object.metadata.resourceVersion) return;
}

async function runRound(environment: MigrationTestEnvironment, round: Round): Promise<string[]> {
  const { name, good, bad } = round.scenario;
  const end = Date.now() + SCENARIO_MS;
  const waitUntil = async (test: () => Promise<unknown>): Promise<void> => {
    while (!(await test().catch(() => false)) && Date.now() < end) await sleep(500);
    await round.pendingFault;
  };
  await environment.hub('hub-b').create({ ...HUB_KINDS.namespace, metadata: { name: good } });
  for (const hub of environment.names)
    await environment
      .hub(hub)
      .create({ ...HUB_KINDS.work, metadata: { namespace: good, name: 'shop' }, spec: {} });
  const sync = (): Promise<MigrationHandle> =>
    environment.migrate(
      [good, bad],
      { supportedConfigs: { stageTimeout: '10m' } },
      { name, labels: GIT_LABELS },
    );
  const migration = await sync();
  await waitUntil(
    async () => !round.victims.has('secure') && (await environment.oracle()).clusters[bad] === null,
  );
  await waitUntil(migration.cancel);
  await waitUntil(async () => isMigrationEndPhase((await migration.read()).status?.phase));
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
    ...(unfinished.length === 0 ? await checkRepeatedSync(environment, migration, sync) : []),
  ];
}

/** Deletes the migration and lets Git create it again, which must start nothing, whichever component has died. */
async function checkRepeatedSync(
  { global }: MigrationTestEnvironment,
  ended: MigrationHandle,
  sync: () => Promise<MigrationHandle>,
): Promise<string[]> {
  await global.delete(ended.key);
  await ended.gone();
  const again = await sync();
  const { phase, Progressing } = reasonsOf(
    await again.waitForMessage('Progressing', 'created it again').catch(again.read),
  );
  await global.delete(again.key);
  await again.gone();
  return Progressing === 'RequestTooOld' ? [] : [`a repeated sync was not held, and is ${phase}`];
}

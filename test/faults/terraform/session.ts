/** A Terraform fault session: runs workspace scenarios, injects faults and checks the outcome (T16). */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../api/core/errors.js';
import { STATES_PATH } from '../../../api/terraform/run-pin.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { createInformer } from '../../../kube/informer.js';
import { createRandom } from '../random.js';
import { allCells, type Cell, type Moment } from './cells.js';
import { startGate } from './gate.js';
import {
  createScenarioWorkspace,
  IAC_API,
  retryTransient,
  isRunFinished,
  NAMESPACE,
  runRevision,
  type WorkspaceScenario,
} from './scenario.js';
import { KEYS, readLedger } from './ledger.js';
import { startTerraformFaultEnv, type TerraformFaultEnv } from './environment.js';
import { createTerraformFaultInjector, type InjectedTerraformFault } from './fault-injector.js';

/** Session options. */
export interface TerraformSession {
  dataDir: string;
  store: 'files' | 'postgres';
  seed: number;
  faults: number;
  /** Injects faults only at this moment. */
  only?: Moment | undefined;
  /** Number of concurrent workspaces. */
  journeys: number;
  /** No faults are injected after this many seconds. */
  seconds: number;
}

export interface TerraformOutcome {
  injected: readonly InjectedTerraformFault[];
  missed: readonly Cell[];
  violations: string[];
  /** Number of runs by final phase and reason. */
  ends: Record<string, number>;
}

export async function runTerraformSession(
  session: TerraformSession,
  log: (line: string) => void,
  abort: AbortSignal,
): Promise<TerraformOutcome> {
  const random = createRandom(session.seed);
  const env = await startTerraformFaultEnv(session);
  const stop = new AbortController();
  const violations: string[] = [];
  try {
    await retryTransient(() =>
      env.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } }),
    ).catch(() => undefined);
    const informer = createInformer<TerraformRun & { metadata: { name: string } }>({
      kube: env.kube,
      apiVersion: IAC_API,
      kind: 'TerraformRun',
    });
    void informer.run(stop.signal);
    const cells = allCells().filter(({ moment }) => moment === (session.only ?? moment));
    const every = Array.from({ length: Math.ceil(session.faults / cells.length) }, () =>
      random.shuffle(cells),
    ).flat();
    const injector = createTerraformFaultInjector({
      env,
      random,
      log,
      runs: () => informer.list(),
      cells: every.slice(0, session.faults),
    });
    const stopFaults = new AbortController();
    setTimeout(() => stopFaults.abort(), session.seconds * 1000).unref();
    stop.signal.addEventListener('abort', () => stopFaults.abort());
    const injecting = injector.run(stopFaults.signal);
    const shouldContinue = (): boolean =>
      injector.pending.length > 0 && !stopFaults.signal.aborted && !abort.aborted && violations.length === 0;
    await mkdir(join(session.dataDir, 'ledgers'), { recursive: true });
    const gate = await startGate(stop.signal);
    const scenarios = Array.from({ length: session.journeys }, (_, n): WorkspaceScenario => ({
      workspace: `way-${n}`,
      ledger: join(session.dataDir, 'ledgers', `way-${n}`),
      gate,
      isApproved: n % 2 === 0,
      ended: [],
    }));
    await Promise.all(
      scenarios.map((scenario) =>
        runScenario(env, scenario, shouldContinue).catch((error: unknown) => {
          violations.push(`${scenario.workspace}: ${errorMessage(error)}`);
        }),
      ),
    );
    stop.abort();
    await injecting;
    await env.heal();
    for (const scenario of scenarios) violations.push(...(await checkInvariants(env, scenario)));
    violations.push(...(await findLeftoverRunners(env)));
    const ends: Record<string, number> = {};
    for (const { phase, reason } of scenarios.flatMap(({ ended }) => ended)) {
      const name = reason === '' ? phase : `${phase} ${reason}`;
      ends[name] = (ends[name] ?? 0) + 1;
    }
    return { injected: injector.injected, missed: injector.pending, violations, ends };
  } finally {
    stop.abort();
    await env.close();
  }
}

/** Starts one run after another while faults are injected, then a final run without faults, which must succeed. */
async function runScenario(
  env: TerraformFaultEnv,
  scenario: WorkspaceScenario,
  shouldContinue: () => boolean,
): Promise<void> {
  await createScenarioWorkspace(env.kube, scenario);
  let round = 0;
  while (shouldContinue()) {
    round += 1;
    await runRevision(env.kube, scenario, `r${round}`);
  }
  for (let attempt = 0; attempt < 2; attempt += 1) {
    round += 1;
    const phase = await runRevision(env.kube, scenario, `r${round}`);
    // The last fault may still have hit the first attempt.
    if (phase === 'applied') return;
    await sleep(2000);
  }
  throw new Error('the final run, without faults, did not reach phase applied');
}

/** Checks a workspace's invariants at the end of the session. */
async function checkInvariants(
  env: TerraformFaultEnv,
  { workspace, ledger, isApproved, ended }: WorkspaceScenario,
): Promise<string[]> {
  const violations: string[] = [];
  const { creations, twice } = await readLedger(ledger);
  for (const name of twice) violations.push(`${workspace}: created twice under one plan: ${name}`);
  const runs = await retryTransient(() =>
    env.kube.list<TerraformRun>({ apiVersion: IAC_API, kind: 'TerraformRun' }, { namespace: NAMESPACE }),
  );
  const own = runs.items.filter(({ spec }) => spec.workspaceRef.name === workspace);
  for (const run of own) if (!isRunFinished(run)) violations.push(`${run.metadata.name} never ended`);
  // A resource that another plan created again, without its being reported as in doubt, was lost from the state.
  const doubted = new Set(
    own.flatMap(({ metadata, status }) => {
      const [revision] = metadata.name.slice(workspace.length + 1).split('-');
      return (status?.inDoubt ?? []).map(({ address }) => `${revision} ${address}`);
    }),
  );
  const done = new Map<string, string>();
  for (const { plan, revision, key, isDone } of creations) {
    const thing = `${revision} ${key}`;
    if (done.has(thing) && !doubted.has(`${revision} terraform_data.thing[${JSON.stringify(key)}]`))
      violations.push(
        `${workspace}: ${thing} was created by plan ${done.get(thing)} and lost from the state before ${plan}`,
      );
    if (isDone) done.set(thing, plan);
  }
  for (const run of own) {
    const approved = run.status?.answers?.some(({ answer }) => answer === 'approve') === true;
    if (isApproved && run.status?.phase === 'applied' && !approved)
      violations.push(`${run.metadata.name} was applied without an approval`);
    const passed = run.status?.taskResults?.filter(
      ({ stage, status }) => stage !== 'post_apply' && status === 'passed',
    );
    if (run.status?.phase === 'applied' && passed?.length !== 3)
      violations.push(`${run.metadata.name} was applied without passing its run tasks`);
  }
  violations.push(...(await checkState(env, workspace, ended.length)));
  return violations;
}

async function checkState(env: TerraformFaultEnv, workspace: string, runs: number): Promise<string[]> {
  const key = { apiVersion: IAC_API, kind: 'Workspace', namespace: NAMESPACE, name: workspace };
  const object = await retryTransient(() => env.kube.get<Workspace>(key));
  const uid = object?.metadata.uid ?? '';
  const answer = await fetch(new URL(`${STATES_PATH}/${uid}/slot`, env.server.url), {
    headers: { authorization: `Bearer ${env.server.token}` },
  });
  const slot = (await answer.json()) as { held?: { kind: string }; state?: { resourceCount: number } };
  const violations: string[] = [];
  if (slot.held !== undefined)
    violations.push(`${workspace}: its slot is still held: ${JSON.stringify(slot)}`);
  if (slot.state?.resourceCount !== KEYS.length)
    violations.push(
      `${workspace}: after ${runs} runs its state has ${slot.state?.resourceCount ?? 'no'} resources, not ${KEYS.length}`,
    );
  return violations;
}

async function findLeftoverRunners(env: TerraformFaultEnv): Promise<string[]> {
  const operations = await env.operations();
  return operations
    .filter(({ runner, hasResult }) => runner !== undefined && !hasResult && isAlive(runner))
    .map(({ id }) => `operation ${id} still has its runner`);
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

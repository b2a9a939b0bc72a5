/** Plays one history on a real stack, and reads the targets whenever Drover or its neighbors have had their turn. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { gunzipSync } from 'node:zlib';
import { API_VERSION } from '../../../api/core/group.js';
import type { DRReport } from '../../../api/plan/schema/report.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { poll, unique } from '../../support/stack.js';
import { hasEnded } from '../model/operator.js';
import type { Cluster } from './cluster.js';
import { listSteps } from './histories.js';
import type { Command, History, Plan, RunCommand } from './histories.js';
import { createNeighbors, withoutNewPods } from './neighbors.js';
import { createOperator, isHolding, listKept } from './operator.js';
import { applyRules, isUndisturbed } from './oracle.js';
import type { Moment, Run, Verdict } from './oracle.js';
import { buildPlan, listStepsBeforeGate } from './plans.js';
import { createSite, deleteSites, describeSite, plantSecret, provisionVolumes, readSites } from './site.js';

export interface Result extends Verdict {
  /** One line for each execution, and for what admission said. */
  trace: string[];
}

type Scene = Awaited<ReturnType<typeof openScene>>;

async function openScene(history: History, cluster: Cluster, namespace: string) {
  const { stack } = cluster;
  const id = unique('h').replace('-', '');
  const [live, twin] = [describeSite(id, namespace), describeSite(id, cluster.twins, true)];
  const published = await cluster.follow(id);
  const neighbors = createNeighbors(stack.kube, cluster.webhook, live, twin);
  const moments: Moment[] = [];
  const gate = { answer: (_path: string, _token: string) => Promise.resolve({ status: 200, body: '' }) };
  const server = createServer(({ url, headers }, response) => {
    gate.answer(url, String(headers['x-token'])).then(
      ({ status, body }) => response.writeHead(status).end(body),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    history,
    stack,
    id,
    live,
    twin,
    published,
    neighbors,
    operator: createOperator(stack, id, published.versions, neighbors),
    moments,
    runs: [] as Run[],
    gate,
    server,
    /** Reads the targets. Whatever has changed since the last call is the work of `by`, or else of the neighbors. */
    async observe(by?: Moment['by']): Promise<number> {
      const { live: objects, twin: withoutDrover } = await readSites(stack.kube, live, history);
      return moments.push({ by, objects, withoutDrover }) - 1;
    },
  };
}

const listPlans = ({ commands }: History): Plan[] => [
  ...new Set(commands.flatMap((one) => ('plan' in one ? one.plan : []))),
];

async function createObjects({ history, stack, id, live, twin, server }: Scene) {
  await Promise.all([live, twin].map((site) => createSite(stack.kube, site, history)));
  await provisionVolumes(stack.kube, live, history);
  for (const name of listPlans(history)) {
    const { workflow, plan } = buildPlan(name, live, history, `http://127.0.0.1:${server.address().port}`);
    await stack.workflow(`${id}-${name}`, workflow);
    await stack.plan(`${id}-${name}`, plan);
  }
}

const listOpenDrills = ({ runs }: Scene) => runs.filter((run) => run.isDrill && !hasEnded(run.execution));

async function cleanUp(scene: Scene, drill: Run) {
  await scene.operator.cleanUp(drill.execution);
  drill.execution = scene.operator.read(drill.execution);
  await scene.observe({ run: drill });
}

/** Ends Drover's turn, and gives the neighbors theirs. */
async function yieldTurn(scene: Scene, started?: Run) {
  const { neighbors, operator, stack, live, history } = scene;
  // A real run ends the hold of its own plan's drill.
  for (const drill of listOpenDrills(scene))
    if (started?.plan === drill.plan || !isHolding(operator.read(drill.execution)))
      await cleanUp(scene, drill);
  if (scene.moments.some(({ objects }) => 'Namespace/standby' in objects))
    await poll(async () => !(await readSites(stack.kube, live, history)).isDeletingNamespace);
  await provisionVolumes(stack.kube, live, history);
  await neighbors.finalize();
  await neighbors.reconcile();
  await scene.observe();
}

/** Answers the requests of one run: it issues tokens, lets the neighbors act, and injects the fault. */
function serveRun(scene: Scene, run: Run, { fault, during }: RunCommand) {
  let [logins, isFirst] = [0, true];
  const tokenOf = (login: number) => plantSecret(scene.id, `token${login}`);
  scene.gate.answer = async (path, token) => {
    if (path === '/login') return { status: 200, body: tokenOf((logins += 1)) };
    await scene.observe({ run });
    run.reached = listStepsBeforeGate(scene.history);
    if (during !== undefined && isFirst) await scene.neighbors.change(during);
    isFirst = false;
    await provisionVolumes(scene.stack.kube, scene.live, scene.history);
    await scene.neighbors.reconcile();
    await scene.observe();
    if (fault === 'expiredToken' && token === tokenOf(1))
      return { status: 401, body: `${token} has expired` };
    return { status: fault === 'refusal' ? 409 : 200, body: '' };
  };
}

async function runPlan(scene: Scene, command: RunCommand) {
  const { stack, operator, id, live, history } = scene;
  const { plan, fault, skips } = command;
  const run = { plan, isDrill: false, reached: [], startedAt: scene.moments.length - 1 } as Run;
  serveRun(scene, run, command);
  const spec = {
    rerun: (await stack.getPlan(`${id}-${plan}`)).status.phase === 'Executed' ? 'Allowed' : undefined,
    params: fault === 'wrongSecret' ? [{ name: 'checksSecret', value: true }] : undefined,
  };
  const start = () => operator.start(plan, plan, spec, skips);
  run.execution = await (fault === 'podQuota' ? withoutNewPods(stack.kube, live, start) : start());
  if (run.execution?.status.temporal === undefined) return;
  if (fault === 'expiredToken' && run.execution.status.phase === 'Failed') {
    const again = {
      continueExecutionRef: run.execution.metadata.name,
      repeatActions: ['login'],
      reason: 'expired',
    };
    const next = await operator.start(plan, 'continue', again, skips);
    // It is refused if a neighbor has undone a write that it would keep.
    if (next?.status.temporal !== undefined) run.execution = next;
  }
  if (['Completed', 'RecoveryUndone'].includes(run.execution.status.reason)) run.reached = listSteps(history);
  run.endedAt = await scene.observe({ run });
  scene.runs.push(run);
  await yieldTurn(scene, run);
}

async function drillPlan(scene: Scene, plan: Plan, holds = false) {
  const startedAt = scene.moments.length - 1;
  const execution = await scene.operator.start(plan, 'drill', { runMode: 'Drill' });
  if (execution?.status.temporal === undefined) return;
  const run = { plan, isDrill: true, execution, reached: [], startedAt } as Run;
  scene.runs.push(run);
  run.endedAt = await scene.observe({ run });
  if (!holds) await cleanUp(scene, run);
  await yieldTurn(scene);
}

const isTrue = ({ status }: DRPlanExecution, type: string) =>
  status.conditions?.some((one) => one.type === type && one.status === 'True');

/** The runs that Drover does not report as undone, newest first. */
const listRunsToRevert = ({ runs }: Scene, of?: 'shop' | 'pay') =>
  runs
    .filter(({ plan, isRemoved }) => !isRemoved && (of === undefined || (plan === 'pay') === (of === 'pay')))
    .filter(({ execution, revert }) => hasEnded(execution) && revert?.status.phase !== 'Succeeded')
    .filter(({ execution }) => !isTrue(execution, 'RolledBack') && !isTrue(execution, 'CleanedUp'))
    .toReversed();

/** @returns the attempts that the revert has reached, newest first */
async function revertRun(scene: Scene, run: Run, skipped?: string[], accepted?: string[]): Promise<Run[]> {
  const { operator } = scene;
  const revert = await operator.revert(run.plan, run.execution, skipped, accepted);
  if (revert?.status.temporal === undefined) return [];
  const at = await scene.observe({ run, isRevert: true, isSkipAll: skipped !== undefined, accepted });
  const reached = scene.runs.filter(
    (one) => operator.findRevert(one.execution)?.metadata.uid !== one.revert?.metadata.uid,
  );
  for (const attempt of reached) {
    attempt.revert = operator.findRevert(attempt.execution);
    if (skipped === undefined) attempt.revertedAt ??= at;
  }
  await yieldTurn(scene);
  return reached.toReversed();
}

async function revertRuns(scene: Scene, runs: Run[], skipped?: string[]) {
  for (const run of runs) {
    // The revert of a later attempt may have taken this one along.
    if (run.revert?.status.phase === 'Succeeded') continue;
    for (const attempt of await revertRun(scene, run, skipped)) {
      const kept = scene.history.consents ? listKept(attempt.revert) : [];
      if (kept.length > 0) await revertRun(scene, attempt, undefined, kept);
    }
  }
}

async function applyRetention(scene: Scene) {
  const { kube, namespace } = scene.stack;
  if (!listPlans(scene.history).includes('failover')) return;
  // Nothing is removed while a drill holds the plan.
  for (const drill of listOpenDrills(scene)) if (drill.plan === 'failover') await cleanUp(scene, drill);
  await scene.operator.applyRetention('failover');
  for (const run of scene.runs) {
    const key = {
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      namespace,
      name: run.execution.metadata.name,
    };
    const found = await kube.get(key);
    run.isRemoved = found === undefined || found.metadata.deletionTimestamp !== undefined;
  }
}

async function execute(scene: Scene, command: Command): Promise<void> {
  switch (command.do) {
    case 'run':
      return runPlan(scene, command);
    case 'drill':
      return drillPlan(scene, command.plan, command.holds);
    case 'cleanUp':
      for (const drill of listOpenDrills(scene).toReversed()) await cleanUp(scene, drill);
      return yieldTurn(scene);
    case 'revert':
      return revertRuns(scene, listRunsToRevert(scene, command.of).slice(0, 1));
    case 'revertAll':
      return revertRuns(scene, listRunsToRevert(scene, command.of));
    case 'skipAll':
      return revertRuns(scene, listRunsToRevert(scene, command.of).slice(0, 1), ['*']);
    case 'retention':
      return applyRetention(scene);
    case 'change':
      await scene.neighbors.change(command.what);
      await scene.neighbors.reconcile();
      await scene.observe();
  }
}

async function revertEverything(scene: Scene) {
  if (listOpenDrills(scene).length > 0) await execute(scene, { do: 'cleanUp' });
  await revertRuns(scene, listRunsToRevert(scene));
  // A drill that shares a rollback with an earlier real run can be reverted only after it.
  const refused = listRunsToRevert(scene).filter(({ isDrill }) => isDrill);
  await revertRuns(scene, refused);
  await scene.neighbors.injectSidecars();
  await yieldTurn(scene);
}

function describeExecution({ metadata, spec, status }: DRPlanExecution): string {
  const target = spec.revertExecutionRef === undefined ? '' : ` of ${spec.revertExecutionRef}`;
  const conditions = (status?.conditions ?? [])
    .filter(({ type }) => /Revert|Rolled|Clean|Objective|Effects/.test(type))
    .map(({ type, status: value, message }) => `${type}=${value}${value === 'True' ? '' : ` (${message})`}`);
  return [`${metadata.name}${target} ${status?.phase}: ${status?.message}`, ...conditions].join('; ');
}

const unzip = ({ gzip }: { gzip: string }) => gunzipSync(Buffer.from(gzip, 'base64')).toString();

async function playCommands(scene: Scene): Promise<Verdict> {
  const { history, operator, published, id } = scene;
  await createObjects(scene);
  await scene.observe();
  for (const command of history.commands) await execute(scene, command);
  if (isUndisturbed(history)) await Promise.all(listPlans(history).map(operator.checkEffects));
  await revertEverything(scene);
  await operator.awaitReports();
  const ofKind = (kind: string) => published.versions.filter((one) => one.kind === kind);
  return applyRules({
    history,
    moments: scene.moments,
    runs: scene.runs,
    secrets: ['env', 'secret', 'url', 'token1', 'token2'].map((place) => plantSecret(id, place)),
    executions: ofKind('DRPlanExecution'),
    plans: ofKind('DRPlan'),
    events: ofKind('Event'),
    reports: ofKind('DRReport').map(({ spec }: DRReport) => ({
      json: unzip(spec.json),
      html: unzip(spec.html),
    })),
    logs: await published.readLogs(),
    notices: operator.notices,
  });
}

async function closeScene({ published, server, neighbors, stack, live, history }: Scene) {
  published.stop();
  server.close().closeAllConnections();
  await neighbors.finalize();
  await deleteSites(stack.kube, live, history);
}

/** @param namespace where the live site is, which no other history uses meanwhile */
export async function play(history: History, cluster: Cluster, namespace: string): Promise<Result> {
  const scene = await openScene(history, cluster, namespace);
  const { operator } = scene;
  const playAndClose = async (): Promise<Verdict> => {
    try {
      return await playCommands(scene);
    } finally {
      await closeScene(scene);
    }
  };
  const verdict = await playAndClose().catch((error: unknown): Verdict => ({
    applied: [],
    violations: [{ rule: 'ends', text: String(error).replaceAll(/\s+/g, ' ') }],
  }));
  const trace = [
    ...operator.created.map((one) => describeExecution(operator.read(one) ?? one)),
    ...operator.notices.map((notice) => `admission of ${notice}`),
  ];
  return { ...verdict, trace };
}

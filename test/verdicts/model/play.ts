/** Plays one case on a real stack: its drill, its run with an accident, and the reverts. */
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { poll, unique } from '../../support/stack.js';
import { startStandInPod } from '../../support/stand-in-pod.js';
import { annotate } from '../../support/steering.js';
import { readReport, replaceWithBackup, takeBackup } from './bench.js';
import type { Bench } from './bench.js';
import type { Case } from './cases.js';
import { toManifests } from './manifests.js';
import { createOperator, hasEnded, ifRefused } from './operator.js';
import { findViolations } from './oracle.js';
import { startTargets } from './targets.js';
import type { Targets } from './targets.js';

/** More than the undo steps of a case that can each fail once. */
const MAX_REVERTS = 8;

/** @returns the violations */
export async function play(generated: Case, bench: Bench): Promise<string[]> {
  const id = unique('m');
  const targets = await startTargets(generated, bench.stack.kube, id, bench.objects);
  const { route } = generated;
  // A command knows only the name of its run.
  const identify = (headers: Record<string, string>) => {
    const { metadata, spec } = bench.executionsOf(id).find((one) => one.metadata.name === headers.run)!;
    return {
      ...headers,
      'idempotency-key': metadata.uid,
      ...(spec.runMode === 'Drill' && { 'drover-run-mode': 'Drill' }),
    };
  };
  const pods = await Promise.all(
    (route === 'url' ? [] : targets.zones).map((zone) =>
      startStandInPod(
        bench.stack.kube,
        { namespace: bench.objects, name: `${id}-${zone}` },
        targets.url,
        identify,
      ),
    ),
  );
  try {
    const { workflows, plans } = toManifests(generated, { ...bench, id, route, url: targets.url });
    for (const [name, spec] of workflows) await bench.stack.workflow(name, spec);
    for (const [name, spec] of plans) await bench.stack.plan(name, spec);
    return await playHistory(generated, id, bench, targets);
  } catch (error) {
    return [`ends: ${id} ${String(error).replaceAll(/\s+/g, ' ')}`];
  } finally {
    for (const pod of pods) await pod.close();
    await targets.close();
  }
}

async function playHistory(generated: Case, id: string, bench: Bench, targets: Targets): Promise<string[]> {
  const { stack } = bench;
  const operator = createOperator(generated, id, bench, targets);
  const roots: DRPlanExecution[] = [];
  const start = async (name: string, spec: object) =>
    roots[roots.push(await stack.execute(id, spec, `${id}-${name}`)) - 1];
  const allEnded = () =>
    poll(
      () => bench.executionsOf(id).find((one) => !hasEnded(one)),
      (live) => live === undefined,
    );
  const drill = async () => operator.attend(await start('drill', { runMode: 'Drill' })).then(targets.look);
  if (generated.drill === 'before') await drill();

  const run = await start('run', { runMode: generated.runMode });
  let backup = undefined as Awaited<ReturnType<typeof takeBackup>> | undefined;
  const cancelled = () => operator.until(run, ({ status }) => status.cancelRequest);
  const accidents = {
    none: () => Promise.resolve(),
    pause: async () => (await operator.request(run, 'pause')) && operator.request(run, 'resume'),
    cancel: () => annotate(stack.kube, run, 'cancel', 'true').then(cancelled, ifRefused),
    preempt: () =>
      start('takeover', { runMode: 'Emergency', preempt: true, reason: 'site lost' }).then(
        cancelled,
        ifRefused,
      ),
    stopWorker: () => bench.whileWorkerIsStopped(() => Promise.resolve()),
    restore: async () => (backup = await takeBackup(bench, id)),
  };
  let accident = undefined as Promise<unknown> | undefined;
  const happen = () =>
    (accident ??= operator.until(run, ({ status }) => status.temporal).then(accidents[generated.accident]));
  // A failed accident is reported below.
  targets.hooks.onSlow = () => (hasEnded(operator.read(run)) ? undefined : happen().catch(() => undefined));
  await operator.attend(run, happen);
  await accident;
  await operator.attend(roots.at(-1));
  await allEnded();
  /** By the last execution of a chain, which stands for it. */
  const earlierParts = new Map<DRPlanExecution, DRPlanExecution[]>();
  for (const choice of backup === undefined ? generated.continuations : []) {
    const last = roots.at(-1);
    const next = await operator.continueRun(last, choice);
    if (next === undefined) break;
    earlierParts.set(next, [last, ...(earlierParts.get(last) ?? [])]);
    roots[roots.length - 1] = next;
    await operator.attend(next);
    await allEnded();
  }
  const listChain = (root: DRPlanExecution, all: DRPlanExecution[]) =>
    [root, ...(earlierParts.get(root) ?? [])].flatMap(({ metadata }) => listFamily(metadata.name, all));
  if (generated.drill === 'after' && backup === undefined) {
    await drill();
    await operator.request(roots.at(-1), 'clean-up');
    await allEnded();
  }

  const ended = bench.executionsOf(id);
  const reports = await Promise.all(
    roots.map(async (root) => operator.read(root).status.temporal && (await readReport(stack, root))),
  );
  const beforeReverts = await targets.readState();
  const copies: DRPlanExecution[] = [];
  if (backup !== undefined) {
    targets.hooks.onSlow = () => undefined;
    await replaceWithBackup(bench, id, backup);
    for (const original of backup.drplanexecutions)
      copies.push({ ...original, status: (await stack.ended(original)).status });
  }
  // A drill that shares rollback hooks with a real run can be reverted only after it.
  const drills = roots.slice(1).filter(({ spec }) => spec.runMode === 'Drill');
  const choices = { undoUnknown: (backup && generated.undoUnknown) || undefined };
  for (const root of [...roots.toReversed(), ...drills])
    for (let count = 0; count < MAX_REVERTS; count += 1) if (!(await operator.revert(root, choices))) break;
  const families = await Promise.all(
    roots.map(async (root, index) => {
      const members = listChain(root, [...ended, ...bench.executionsOf(id)]);
      const ids = members.flatMap(({ metadata }) => [metadata.name, metadata.uid]);
      return {
        ids,
        runMode: root.spec.runMode,
        executions: listChain(root, ended).filter(({ spec }) => spec.operationType === 'Execute'),
        finalConditions: (await stack.get(root)).status.conditions,
        report: reports[index],
        // An earlier part has its own report.
        decisions: operator.decisions
          .filter(
            ({ by }) =>
              ids.includes(by) && !earlierParts.get(root)?.some(({ metadata }) => metadata.name === by),
          )
          .map(({ text }) => text),
      };
    }),
  );
  const observed = {
    facts: targets.facts,
    families,
    copies,
    reverts: operator.reverts,
    beforeReverts,
    afterReverts: await targets.readState(),
  };
  return [...operator.violations, ...findViolations(generated, observed)];
}

function listFamily(name: string, all: DRPlanExecution[]): DRPlanExecution[] {
  const below = all.filter(
    ({ metadata, spec }) => (spec.revertExecutionRef ?? metadata.ownerReferences?.[0]?.name) === name,
  );
  return [
    ...all.filter(({ metadata }) => metadata.name === name),
    ...below.flatMap(({ metadata }) => listFamily(metadata.name, all)),
  ];
}

/** The person on call, who starts executions, answers their failures, and takes the way out that Drover offers. */
import { setTimeout as sleep } from 'node:timers/promises';
import { API_VERSION, GROUP } from '../../../api/core/group.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { poll } from '../../support/poll.js';
import type { Stack } from '../../support/stack.js';
import { annotate } from '../../support/steering.js';
import { hasEnded, ifRefused } from '../model/operator.js';
import type { Plan } from './histories.js';
import { REPAIRED, type Neighbors } from './neighbors.js';

/** How long a finalizer keeps an action waiting. */
const FINALIZER_MS = 1500;
/** More than the actions of a plan that can have a conflict. */
const MAX_REVERTS = 6;

export type Operator = ReturnType<typeof createOperator>;

const listActions = ({ status }: DRPlanExecution) =>
  status?.stageStatuses?.[0]?.workflowExecutions?.[0]?.actionStatuses ?? [];
export const isHolding = (run: DRPlanExecution): boolean => run.status?.waitingFor === 'Hold';

/** What a revert has kept for lack of consent. The operator never gives up the objects of another team. */
export const listKept = ({ status }: DRPlanExecution): string[] =>
  (status.unaccepted ?? []).filter((entry) => !entry.startsWith('DeletesObject:Namespace/'));

/** @param versions what the watches have delivered so far */
export function createOperator(stack: Stack, id: string, versions: KubeObject[], neighbors: Neighbors) {
  const { kube, namespace } = stack;
  /** The warnings and refusals of admission. */
  const notices: string[] = [];
  const created: DRPlanExecution[] = [];
  const read = ({ metadata: { uid } }: DRPlanExecution) =>
    versions.findLast(({ metadata }) => metadata.uid === uid) as DRPlanExecution | undefined;
  const until = (run: DRPlanExecution, holds: (now: DRPlanExecution) => unknown = hasEnded) =>
    poll(
      () => read(run),
      (now) => now?.status && (hasEnded(now) || holds(now)),
      { expected: `${run.metadata.name}: ${String(holds)}` },
    );

  const keyOf = (plan: Plan) => ({
    apiVersion: API_VERSION,
    kind: 'DRPlan',
    namespace,
    name: `${id}-${plan}`,
  });

  /** @returns the execution, unless admission refuses it */
  async function create(plan: Plan, what: string, spec: object): Promise<DRPlanExecution | undefined> {
    const name = `${id}-${created.length + 1}-${what}`;
    const object = {
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      metadata: { namespace, name },
      spec: { planRef: `${id}-${plan}`, operationType: 'Execute', ...spec },
    };
    const notice = (text: string) => void notices.push(`${name}: ${text}`);
    try {
      return created[created.push(await kube.create(object, { onWarning: notice })) - 1];
    } catch (error) {
      ifRefused(error);
      return notice((error as KubeError).message);
    }
  }

  async function answerFailure(run: DRPlanExecution, skips: boolean) {
    const index = listActions(run).findIndex(({ phase }) => phase === 'Failed');
    const { name, type, round = 0 } = listActions(run)[index];
    const verb = skips && type !== 'KubernetesResource' ? 'skip' : 'abort';
    await annotate(kube, run, verb, { at: `0/0/${index}`, round, reason: `checked ${name}` });
    await until(run, (now) => verb === 'skip' && listActions(now)[index].phase !== 'Failed');
  }

  /** Waits until an execution has ended or holds its result. The slow finalizer goes once Drover has met it. */
  async function attend(run: DRPlanExecution, skips = false): Promise<DRPlanExecution> {
    const hasReachedEntry = (now: DRPlanExecution) =>
      listActions(now).some(({ name, phase }) => name === 'entry' && phase === 'Running');
    const hasFailed = (now: DRPlanExecution) =>
      now.status.waitingFor === 'Failure' && listActions(now).some(({ phase }) => phase === 'Failed');
    for (;;) {
      const now = await until(run, (one) => isHolding(one) || hasFailed(one) || hasReachedEntry(one));
      if (hasEnded(now) || isHolding(now)) return now;
      if (hasFailed(now)) await answerFailure(now, skips);
      else if (hasReachedEntry(await sleep(FINALIZER_MS).then(() => read(run)))) await neighbors.finalize();
    }
  }

  async function start(plan: Plan, what: string, spec: object, skips = false) {
    const run = await create(plan, what, spec);
    return run && attend(run, skips);
  }

  /** The newest revert of a run that has started, also if Drover has created it for an earlier attempt. */
  const findRevert = ({ metadata }: DRPlanExecution) =>
    [...new Map(versions.map((one) => [one.metadata.uid, one as DRPlanExecution])).values()].findLast(
      ({ spec, status }) => spec?.revertExecutionRef === metadata.name && status?.temporal !== undefined,
    );

  /** The undo steps of a revert, and of the reverts of earlier attempts, each of which belongs to the one before. */
  function listUndoSteps(revert: DRPlanExecution): ReturnType<typeof listActions> {
    const next = versions.findLast(
      ({ kind, metadata }) =>
        kind === revert.kind && metadata.ownerReferences?.[0]?.uid === revert.metadata.uid,
    );
    return [...listActions(revert), ...(next === undefined ? [] : listUndoSteps(next))];
  }

  /**
   * Reverts a run with its earlier attempts, and gets past each conflict. It overwrites what a controller or a release
   * has changed, but not a person's edit or repair. @returns the last revert that was admitted
   */
  async function revert(
    plan: Plan,
    { metadata }: DRPlanExecution,
    skipped: string[] = [],
    accept?: string[],
  ) {
    const choices = { skipActions: [...skipped], overwriteActions: [] as string[] };
    let last: DRPlanExecution | undefined;
    for (let count = 0; count < MAX_REVERTS; count += 1) {
      const made = Object.entries(choices).filter(([, names]) => names.length > 0);
      const spec = {
        operationType: 'Revert',
        revertExecutionRef: metadata.name,
        accept,
        ...Object.fromEntries(made),
      };
      const ended = await start(plan, 'revert', made.length > 0 ? { ...spec, reason: 'checked' } : spec);
      last = ended ?? last;
      const failed = ended && listUndoSteps(ended).find(({ phase }) => phase === 'Failed');
      if (failed === undefined) break;
      const { name, outputs } = failed;
      const isRepair = outputs?.conflict?.fields?.some(({ found }) => found === String(REPAIRED));
      const overwrites = outputs?.conflict?.canOverwrite === true && name !== 'route' && !isRepair;
      choices.overwriteActions = choices.overwriteActions.filter((other) => other !== name);
      choices[overwrites ? 'overwriteActions' : 'skipActions'].push(name);
    }
    return last;
  }

  async function cleanUp(drill: DRPlanExecution) {
    if (isHolding(read(drill))) await annotate(kube, drill, 'clean-up', '').catch(ifRefused);
    await until(drill);
  }

  /** Retention waits for the reports, and the oracle reads them. */
  const awaitReports = () =>
    poll(() =>
      created
        .map((run) => read(run) ?? run)
        .filter((run) => hasEnded(run) && run.status.temporal !== undefined && run.spec.runMode !== 'Preview')
        .every(({ metadata }: DRPlanExecution) =>
          versions.some(
            ({ kind, metadata: { name } }) => kind === 'DRReport' && name.startsWith(metadata.name),
          ),
        ),
    );

  /** Asks whether the effects of an Executed plan still hold, and waits for the answer. */
  async function checkEffects(plan: Plan) {
    const key = keyOf(plan);
    if ((await stack.getPlan(key.name)).status.phase !== 'Executed') return;
    await kube.patch(
      key,
      { metadata: { annotations: { [`${GROUP}/check-readiness`]: id } } },
      { kind: 'merge' },
    );
    await poll(() =>
      versions.some(
        ({ metadata, status }: DRPlan) => metadata.name === key.name && status?.effectsCheck?.request === id,
      ),
    );
  }

  /** Lets one sweep remove all that it may. The Event that names an expired preview marks the end of that sweep. */
  async function applyRetention(plan: Plan) {
    const key = keyOf(plan);
    const setTtl = (ttlSecondsAfterFinished: number | null) =>
      kube.patch(key, { spec: { ttlSecondsAfterFinished } }, { kind: 'merge' });
    const untilObserved = ({ metadata: { generation } }: KubeObject) =>
      poll(async () => (await stack.getPlan(key.name)).status.observedGeneration === generation);
    await awaitReports();
    await untilObserved(await setTtl(0));
    const preview = await create(plan, 'preview', { runMode: 'Preview', ttlSecondsAfterFinished: 0 });
    await poll(() =>
      versions.some(
        ({ reason, message }) =>
          reason === 'ExecutionsRemoved' && String(message).includes(preview.metadata.name),
      ),
    );
    await untilObserved(await setTtl(null));
  }

  return {
    start,
    revert,
    findRevert,
    cleanUp,
    checkEffects,
    applyRetention,
    awaitReports,
    read,
    until,
    notices,
    created,
  };
}

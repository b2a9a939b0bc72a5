/** The person on call. They look only at the run that they started, and follow it into a nested run if it says so. */
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { KubeError } from '../../../kube/error.js';
import { actionAt, poll } from '../../support/stack.js';
import { annotate, newestRequestId } from '../../support/steering.js';
import type { Bench } from './bench.js';
import type { Case } from './cases.js';
import type { Revert } from './oracle.js';
import type { Targets } from './targets.js';

export const hasEnded = (run?: DRPlanExecution) =>
  ['Succeeded', 'Failed', 'Cancelled'].includes(run?.status?.phase);

/** A request may come too late, and admission then refuses it. */
export function ifRefused(error: unknown): undefined {
  if (!(error instanceof KubeError) || error.code < 400 || error.code >= 500) throw error;
}

const listActions = ({ status }: DRPlanExecution) =>
  (status?.stageStatuses ?? []).flatMap(({ workflowExecutions = [] }, s) =>
    workflowExecutions.flatMap((workflow, w) =>
      workflow.actionStatuses.map((action, a) => ({
        ...action,
        workflow,
        place: [s, w, a],
        thing: `live-${action.name}-${workflow.item ?? 'x'}`,
      })),
    ),
  );

export function createOperator(generated: Case, id: string, bench: Bench, targets: Targets) {
  const { kube } = bench.stack;
  const script = structuredClone(generated);
  const decisions: { by: string; text: string }[] = [];
  const violations: string[] = [];
  const reverts: Revert[] = [];
  /** The requests made so far, to send again when they are out of date. */
  const stale: { run: DRPlanExecution; verb: string; value: string | object }[] = [];
  const read = ({ metadata }: DRPlanExecution) =>
    bench.executionsOf(id).find((one) => one.metadata.name === metadata.name);
  const until = (run: DRPlanExecution, holds: (now: DRPlanExecution) => unknown, timeoutMs?: number) =>
    poll(
      () => read(run),
      (now) => now?.status && (hasEnded(now) || holds(now)),
      { timeoutMs, expected: String(holds) },
    );
  const note = (what, { thing }, { metadata }: DRPlanExecution) =>
    targets.facts.push({ what, thing, by: metadata.name });

  /** @returns whether the request was applied */
  async function request(run: DRPlanExecution, verb: string, fields: object = {}): Promise<boolean> {
    const text = `${verb} ${decisions.length} in ${run.metadata.name}`;
    const sent = await annotate(kube, run, verb, { ...fields, reason: text }).catch(ifRefused);
    if (sent === undefined) return false;
    const resultOf = ({ status }: DRPlanExecution) =>
      status.interventions?.find((entry) => entry.id === newestRequestId(sent))?.result;
    if (resultOf(await until(run, resultOf)) !== 'Applied') return false;
    decisions.push({ by: run.metadata.name, text });
    return true;
  }

  async function answerFailure(run: DRPlanExecution) {
    const failed = listActions(run).filter(
      ({ phase, workflow }) => phase === 'Failed' && workflow.phase === 'Running',
    );
    const causes = failed.filter(
      ({ reason, workflow }) => reason !== 'FailFast' && workflow === failed[0].workflow,
    );
    const { place, round = 0 } = causes[0]!;
    const [wanted, value] = [script.decisions.shift() ?? 'abort', { at: place.join('/'), round }];
    const lacksApproval = causes.some(
      ({ type, outputs }) => type === 'Approval' || outputs?.planExecutionRef?.openApproval,
    );
    if (wanted === 'skip' && lacksApproval && (await request(run, wanted, value)))
      violations.push(`skips: ${run.metadata.name} has skipped an approval at ${value.at}`);
    const verb = wanted === 'skip' && lacksApproval ? 'retry' : wanted;
    if (verb === 'skip') for (const cause of causes) note('skipped', cause, run);
    if (!(await request(run, verb, value))) return;
    stale.push({ run, verb: 'skip', value });
    await until(
      run,
      (now) =>
        now.status.waitingFor !== 'Failure' ||
        actionAt(now, ...place).phase !== 'Failed' ||
        actionAt(now, ...place).round > round ||
        verb === 'abort',
    );
  }

  async function answerApproval(run: DRPlanExecution) {
    const action = listActions(run).find(
      ({ type, phase, outputs }) => type === 'Approval' && phase === 'Running' && outputs?.approval,
    );
    if (action === undefined) return;
    const how = script.approvals.shift() ?? 'approve';
    const [verb, text] = [
      how === 'reject' ? how : 'approve',
      `${how} ${decisions.length} in ${run.metadata.name}`,
    ];
    const [input] = action.outputs.approval.inputs ?? [];
    const ticket = input?.enum?.[0] ?? `t${targets.facts.length}`;
    targets.facts.push({ what: 'issued', thing: action.thing, by: run.metadata.name, value: ticket });
    const inputs = input && verb === 'approve' ? ` inputs=${JSON.stringify({ ticket })}` : '';
    const question = `${action.place.join('/')} round=${(action.round ?? -1) + 1}${inputs}`;
    const send = (user: string) =>
      annotate(kube.as({ user }), run, verb, `${question} ${text}`).catch(ifRefused);
    note('arrived', action, run);
    note(verb === 'approve' ? 'succeeded' : 'failed', action, run);
    await (how === 'approveTwice'
      ? bench.whileWorkerIsStopped(() => send('ana').then(() => send('ben')))
      : send('ana'));
    const { phase, reason } = actionAt(
      await until(run, (now) => actionAt(now, ...action.place).phase !== 'Running'),
      ...action.place,
    );
    if (phase === 'Succeeded' || reason === 'Rejected') decisions.push({ by: run.metadata.name, text });
    stale.push({ run, verb: 'approve', value: question });
  }

  async function repeatOldRequests() {
    for (const { run, verb, value } of generated.repeatsRequests ? stale.slice(-2) : []) {
      const counted = await (verb === 'skip'
        ? request(run, verb, value)
        : annotate(kube.as({ user: 'ben' }), run, verb, value).catch(ifRefused));
      if (counted) violations.push(`late: ${run.metadata.name} accepted ${verb} ${JSON.stringify(value)}`);
    }
  }

  const findWaiting = (root: DRPlanExecution) =>
    bench
      .executionsOf(id)
      .find(
        ({ metadata, status }) =>
          [metadata.uid, metadata.ownerReferences?.[0]?.uid].includes(root.metadata.uid) &&
          ['Failure', 'Approval'].includes(status?.waitingFor) &&
          status.cancelRequest === undefined,
      );

  /** Answers a run until it has ended or holds its result. */
  async function attend(root: DRPlanExecution, onWait = () => Promise.resolve()) {
    for (let answers = 0; answers < 100; answers += 1) {
      const now = await until(root, ({ status }) => status.waitingFor === 'Hold' || findWaiting(root));
      if (hasEnded(now) || now.status.waitingFor === 'Hold') return;
      await until(root, ({ status }) => status.waitingFor ?? !findWaiting(root), 20_000).catch(() =>
        violations.push(`waits: ${root.metadata.name} does not say that its nested run needs a user`),
      );
      await onWait();
      await targets.look();
      await repeatOldRequests();
      const run = findWaiting(root);
      if (run !== undefined)
        await (run.status.waitingFor === 'Failure' ? answerFailure(run) : answerApproval(run));
    }
    violations.push(`waits: ${root.metadata.name} accepts no answer`);
  }

  /** @returns the new execution, unless the run cannot be continued */
  async function continueRun(run: DRPlanExecution, choice: 'repeat' | 'skip') {
    const spec = {
      continueExecutionRef: run.metadata.name,
      runMode: run.spec.runMode,
      ...(generated.hasFinally && { force: true, reason: 'checked' }),
    };
    const start = (more = {}) => bench.stack.execute(id, { ...spec, ...more }, `${run.metadata.name}-c`);
    await targets.look();
    note('continued', { thing: '' }, run);
    return start().catch((error: Error) => {
      if (/has succeeded,|undone at least in part/.test(error.message)) return undefined;
      const doubts = listActions(read(run)).filter(({ place }) =>
        error.message.includes(`${place.join('/')} (`),
      );
      for (const action of doubts) note(choice === 'skip' ? 'skipped' : 'repeated', action, run);
      return start({
        [`${choice}Actions`]: doubts.map(({ place }) => place.join('/')),
        reason: 'checked',
      }).catch((refusal: Error) => {
        if (refusal.message.includes('contains approval')) return undefined;
        throw refusal;
      });
    });
  }

  /** Accepts a risk only after a refusal has named it. @returns whether a revert has started */
  async function revert(run: DRPlanExecution, spec: object, accept: string[] = []): Promise<boolean> {
    const from = targets.facts.length;
    const created = await bench.stack
      .revert(run, { ...spec, ...(accept.length > 0 && { accept }) })
      .catch(ifRefused);
    if (created === undefined) return false;
    const execution = await until(created, hasEnded);
    await targets.look();
    reverts.push({ execution, from });
    const { temporal, unaccepted = [] } = execution.status ?? {};
    const asked = unaccepted.filter((entry) => !accept.includes(entry));
    if (temporal !== undefined || asked.length === 0) return temporal !== undefined;
    return revert(run, spec, [...accept, ...(generated.consent === 'oneByOne' ? asked.slice(-1) : asked)]);
  }

  return { attend, continueRun, revert, request, read, until, decisions, reverts, violations };
}

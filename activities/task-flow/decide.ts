/** What a status leads to (F2.1). */
import { isGoing } from '../../api/task-flow/context.js';
import type { Look } from '../../api/task-flow/context.js';
import { isEnd } from '../../api/task-flow/definition.js';
import type { Definition } from '../../api/task-flow/definition.js';
import { MAX_REQUEST_AGE_MS, requestedAt } from '../../api/task-flow/marks.js';
import { failed } from '../../api/task-flow/outcomes.js';
import { ARCHIVED } from '../../workflows/task-flow/contract.js';
import type { Decision, FlowReply } from '../../workflows/task-flow/contract.js';
import { bounded, clip } from './errors.js';
import { outlineOf } from './outline.js';
import type { Timing } from './outline.js';
import { unknownTo } from './take-up.js';

type Shown = FlowReply['shown'];

/** The author's fields of the status. Outside an idle status nothing depends on them, so a failed look leaves them as they are. */
export async function observeForStatus(definition: Definition, look: Look): Promise<Shown> {
  try {
    return bounded('the status from observe', (await definition.observe(look)).status);
  } catch (error) {
    look.log.debug(`observe failed: ${String(error)}`);
    return undefined;
  }
}

/** Observes, asks `select` in an idle status, and answers with the flow itself where there is one. */
export async function decide(definition: Definition, look: Look, timing: Timing): Promise<FlowReply> {
  const { idle, kind, run } = definition;
  const { status, spec, object } = look;
  if (status !== ARCHIVED && !kind.statuses.includes(status))
    return unknownTo(status, 'status.status', status, kind.statuses);
  const decided = (decision: Decision, shown?: Shown): FlowReply => ({ kind: 'decided', decision, shown });
  if (!idle.includes(status)) {
    const [flow, shown] = await Promise.all([
      flowOf(definition, look, status, timing),
      observeForStatus(definition, look),
    ]);
    const isOver = isEnd(definition, status) || isGoing(object);
    return decided(
      flow ?? (isOver ? { next: 'end', succeeded: status === run?.succeeded } : { next: 'terminal' }),
      shown,
    );
  }
  if (isGoing(object)) return decided({ next: 'end', succeeded: false });
  // The bridge has checked this when it started the workflow, but no worker may have run since.
  if (run !== undefined && timing.now() - Date.parse(requestedAt(kind, object)) > MAX_REQUEST_AGE_MS) {
    const message = `it was requested at ${requestedAt(kind, object)} and had to begin within ${MAX_REQUEST_AGE_MS / 1000} s; create a new one`;
    return decided({ next: 'status', status: run.failed, why: { reason: 'RequestTooOld', message } });
  }
  const observed = await definition.observe(look);
  const shown = bounded('the status from observe', observed.status);
  const choice = definition.select({ status, spec, facts: observed.facts });
  const stay = { next: 'idle', generation: object.metadata.generation ?? 1 } as const;
  if (choice === status) return decided(stay, shown);
  if (typeof choice !== 'object' || choice === null) {
    const next = knownStatus(definition, 'select', choice);
    return decided((await flowOf(definition, look, next, timing)) ?? { next: 'status', status: next }, shown);
  }
  const why = { reason: choice.reason, message: clip(String(choice.message)) };
  return decided(
    choice.kind === 'pending'
      ? { ...stay, unready: why }
      : { next: 'status', status: knownStatus(definition, 'select', choice.status), why },
    shown,
  );
}

/** @throws the failure `InvalidResult` for anything but a status of the kind */
export function knownStatus({ kind }: Definition, who: string, status: string): string {
  if (kind.statuses.includes(status)) return status;
  throw failed(
    'InvalidResult',
    `${who} answered ${JSON.stringify(status)}; the statuses are: ${kind.statuses.join(', ')}`,
  );
}

async function flowOf(
  definition: Definition,
  look: Look,
  status: string,
  timing: Timing,
): Promise<Decision | undefined> {
  const flows = definition.flows.filter(({ on }) => on === status);
  for (const flow of flows) {
    if (flow.when === undefined || (await flow.when(look)))
      return { next: 'flow', flow: outlineOf(definition, flow, timing) };
  }
  if (flows.length > 0)
    throw failed('NoFlow', `every flow of status "${status}" says that it does not apply`);
  return undefined;
}

/** Decides what follows from an object's status (F2.1). */
import { MAX_REQUEST_AGE_MS } from '../../api/core/request-age.js';
import { isTerminating } from '../../api/task-flow/context.js';
import type { ReadContext } from '../../api/task-flow/context.js';
import { initialStatusOf, isFinalRunStatus } from '../../api/task-flow/definition.js';
import type { Definition } from '../../api/task-flow/definition.js';
import { getFlowAnnotation, isRequestTooOld, requestedAt } from '../../api/task-flow/annotations.js';
import { failed } from '../../api/task-flow/outcomes.js';
import { ARCHIVED } from '../../workflows/task-flow/contract.js';
import type { FlowDecision, FlowReply } from '../../workflows/task-flow/contract.js';
import { requireBoundedSize, truncateFlowMessage } from './errors.js';
import { buildFlowOutline } from './outline.js';
import type { FlowTiming } from './outline.js';
import { unknownValueOutcome } from './starting-point.js';
import { findUnreadyEdit, updateEditRecord } from '../../api/task-flow/edit-record.js';
import { EDIT_IGNORED } from '../../api/task-flow/holds.js';

type ObservedFields = FlowReply['shown'];

/**
 * Returns the status fields that the operator's author defines. Nothing depends on them outside an idle status, so a
 * failed `observe` leaves them unchanged.
 */
export async function observeForStatus(
  definition: Definition,
  context: ReadContext,
): Promise<ObservedFields> {
  try {
    return requireBoundedSize('the status from observe', (await definition.observe(context)).status);
  } catch (error) {
    context.log.debug(`observe failed: ${String(error)}`);
    return undefined;
  }
}

/**
 * Calls `observe`, then `select` if the status is idle. If the resulting status has a flow, the reply includes that
 * flow.
 */
export async function decideNextStep(
  definition: Definition,
  context: ReadContext,
  timing: FlowTiming,
  statusGeneration?: number,
): Promise<FlowReply> {
  const { idle, kind, run } = definition;
  const { status, spec, object } = context;
  if (status !== ARCHIVED && !kind.statuses.includes(status))
    return unknownValueOutcome(status, 'status.status', status, kind.statuses);
  const decided = (decision: FlowDecision, shown?: ObservedFields): FlowReply => ({
    kind: 'decided',
    decision,
    shown,
  });
  if (!idle.includes(status)) {
    const [flow, shown] = await Promise.all([
      selectFlow(definition, context, status, timing),
      observeForStatus(definition, context),
    ]);
    const isOver = isFinalRunStatus(definition, status) || isTerminating(object);
    return decided(
      flow ??
        (isOver
          ? { next: 'end', succeeded: status === run?.succeeded }
          : decideInTerminalStatus(definition, context, statusGeneration)),
      // A creation reads every field, so the record of edits starts again.
      definition.edits !== undefined && status === initialStatusOf(definition, spec)
        ? { ...shown, edits: {} }
        : shown,
    );
  }
  if (isTerminating(object)) return decided({ next: 'end', succeeded: false });
  const withdrawnBy = getFlowAnnotation(kind, object, 'withdrawn-by');
  if (run !== undefined && withdrawnBy !== undefined) {
    const message = `cancelled by ${withdrawnBy} before it started`;
    return decided({ next: 'status', status: run.failed, why: { reason: 'Cancelled', message } });
  }
  // The bridge checked this when it started the workflow, but no worker may have been running since then.
  if (run !== undefined && isRequestTooOld(kind, object, timing.now())) {
    const message = `the request was made at ${requestedAt(kind, object)} and did not start within ${MAX_REQUEST_AGE_MS / 1000} s; create a new one`;
    return decided({ next: 'status', status: run.failed, why: { reason: 'RequestTooOld', message } });
  }
  const observed = await definition.observe(context);
  const fields = requireBoundedSize('the status from observe', observed.status);
  const edits = definition.edits && updateEditRecord(definition, { ...object, spec }, observed.facts);
  const shown = edits === undefined ? fields : { ...fields, edits };
  const choice = definition.select({ status, spec, facts: observed.facts });
  const stay = { next: 'idle', generation: object.metadata.generation ?? 1 } as const;
  if (choice === status) {
    const message = edits && findUnreadyEdit(definition, { ...object, spec }, edits);
    return decided(
      message === undefined ? stay : { ...stay, unready: { reason: EDIT_IGNORED, message } },
      shown,
    );
  }
  if (typeof choice !== 'object' || choice === null) {
    const next = requireKnownStatus(definition, 'select', choice);
    return decided(
      (await selectFlow(definition, context, next, timing)) ?? { next: 'status', status: next },
      shown,
    );
  }
  const why = { reason: choice.reason, message: truncateFlowMessage(String(choice.message)) };
  return decided(
    choice.kind === 'pending'
      ? { ...stay, unready: why }
      : { next: 'status', status: requireKnownStatus(definition, 'select', choice.status), why },
    shown,
  );
}

/** Starts an object over if its definition asks for that and its spec is newer than the one that led here (F2.8). */
function decideInTerminalStatus(
  definition: Definition,
  { object, spec, status }: ReadContext,
  statusGeneration: number | undefined,
): FlowDecision {
  if (definition.startOver?.includes(status) !== true) return { next: 'terminal' };
  const { generation = 1 } = object.metadata;
  // Without a record, only the first generation is known to have been tried. One more attempt is better than a
  // correction that is ignored.
  const tried = statusGeneration ?? object.status?.observedGeneration ?? 1;
  return generation > tried
    ? { next: 'status', status: initialStatusOf(definition, spec), startsOver: true }
    : { next: 'terminal', generation };
}

/** @throws an `InvalidResult` failure if the kind does not define `status` */
export function requireKnownStatus({ kind }: Definition, source: string, status: string): string {
  if (kind.statuses.includes(status)) return status;
  throw failed(
    'InvalidResult',
    `${source} returned ${JSON.stringify(status)}; valid statuses are: ${kind.statuses.join(', ')}`,
  );
}

async function selectFlow(
  definition: Definition,
  context: ReadContext,
  status: string,
  timing: FlowTiming,
): Promise<FlowDecision | undefined> {
  const flows = definition.flows.filter(({ on }) => on === status);
  for (const flow of flows) {
    if (flow.when === undefined || (await flow.when(context)))
      return { next: 'flow', flow: buildFlowOutline(definition, flow, timing) };
  }
  if (flows.length > 0)
    throw failed('NoFlow', `no flow of status "${status}" applies: every "when" returned false`);
  return undefined;
}

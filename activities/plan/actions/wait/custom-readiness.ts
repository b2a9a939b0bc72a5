/** The rules of `wait.ready` for custom resources (S8.15). */
import { isObject } from '../../../../api/core/json.js';
import { quoteLiveText } from '../../../../api/plan/quote-live-value.js';
import { describeCondition, READY, terminal, textAt, waiting } from './readiness-rule.js';
import type { Condition, Reconciled } from './readiness-rule.js';
import type { WaitResult } from './wait-condition.js';

export function veleroOperation({ status }: Reconciled): WaitResult {
  const phase = textAt(status, 'phase') ?? 'New';
  if (phase !== 'Completed') return (phase.includes('Failed') ? terminal : waiting)(`its phase is ${phase}`);
  if (!isObject(status.progress) || !status.progress.totalItems)
    return { holds: true, doubt: 'it completed without any item' };
  return Number(status.warnings) > 0
    ? { holds: true, doubt: `it completed with ${Number(status.warnings)} warnings` }
    : READY;
}

export const GOOD_CONDITIONS = ['Available', 'Healthy', 'Succeeded', 'Complete', 'Completed', 'Programmed'];
const BAD_CONDITIONS = ['NotReady', 'Unavailable', 'Unhealthy', 'Degraded', 'Failed', 'Error'];
const STATE_FIELDS = ['phase', 'state', 'status', 'health', 'ready', 'readyToUse', 'ceph'];
const GOOD_STATE =
  /^(true|ready|running|healthy|available|active|bound|succeeded|successful|completed?|green)$/i;
const BAD_STATE =
  /^(false|not ?ready|unavailable|unhealthy|degraded|error|health_err|lost|red)$|failed|failure/i;
const UNFINISHED_STATE =
  /^(new|pending|paused|suspended|unknown|(in ?)?progress(ing)?|creating|provisioning|initializing|starting|restoring|updating|terminating|deleting)$/i;

const STOPPED = /^(paused|suspended|stopp(ed|ing)|halted|hibernat(ed|ing)|offline)$/i;
const WARNING = /^((health_)?warn(ing)?|yellow)$/i;
const PAST = /^(prev|last)/;
const MAX_DEPTH = 4;

/** For a kind without a rule. Signs whose meaning depends on the kind only cast doubt on a pass. */
export function byCommonFields(object: Reconciled): WaitResult {
  const result = evaluateCommonFields(object);
  if (result !== READY) return result;
  const stopped = ['Paused', 'Suspended', 'Stopped']
    .map((type) => object.condition(type, 'True'))
    .find(Boolean);
  const [sign] = stopped === undefined ? listDoubtfulFields(object.status) : [describeCondition(stopped)];
  return sign === undefined ? READY : { holds: true, doubt: `it appears ready, but ${sign}` };
}

/** Of nested fields, such as a Ceph pool's mirroring summary, only `health` counts. Others often describe the past. */
function listDoubtfulFields(fields: object, parents: readonly string[] = []): string[] {
  const isTop = parents.length === 0;
  return Object.entries(fields).flatMap(([name, value]: [string, unknown]) => {
    const path = [...parents, name];
    if (isObject(value))
      return path.length < MAX_DEPTH && !PAST.test(name) ? listDoubtfulFields(value, path) : [];
    const isState = isTop ? STATE_FIELDS.includes(name) : name === 'health';
    const isDoubtful =
      typeof value === 'string'
        ? isState && [BAD_STATE, STOPPED, WARNING].some((one) => one.test(value))
        : isTop && value === true && STOPPED.test(name);
    return isDoubtful ? [quoteLiveText(`status.${path.join('.')} is ${String(value)}`)] : [];
  });
}

/** `Ready=True` outranks other conditions, but not a state that reports a failure. */
function evaluateCommonFields({ condition, status }: Reconciled): WaitResult {
  const stalled = condition('Stalled', 'True');
  if (stalled !== undefined) return terminal(describeCondition(stalled));
  const pending =
    condition('Reconciling', 'True') ?? condition('Ready', 'False') ?? condition('Ready', 'Unknown');
  const failure = pending === undefined ? findState(status, BAD_STATE) : describeCondition(pending);
  if (failure !== undefined) return waiting(failure);
  const findAny = (types: readonly string[], value: string): Condition | undefined =>
    types.map((type) => condition(type, value)).find(Boolean);
  const against =
    findAny(BAD_CONDITIONS, 'True') ??
    findAny([...GOOD_CONDITIONS, 'Synced'], 'False') ??
    findAny(GOOD_CONDITIONS, 'Unknown');
  const why = against === undefined ? findState(status, UNFINISHED_STATE) : describeCondition(against);
  if (condition('Ready', 'True') !== undefined)
    return why === undefined ? READY : { holds: true, doubt: `it is Ready, but ${why}` };
  if (why !== undefined) return waiting(why);
  const { replicas = 0, readyReplicas = replicas } = status;
  if (readyReplicas < replicas) return waiting(`${readyReplicas} of ${replicas} replicas are ready`);
  if (findAny(GOOD_CONDITIONS, 'True') !== undefined) return READY;
  // Controllers omit a count of zero, but not every kind has this field.
  if (replicas > 0 && status.readyReplicas === undefined)
    return { holds: true, doubt: `it reports none of its ${replicas} replicas as ready` };
  return findState(status, GOOD_STATE) === undefined
    ? {
        holds: true,
        doubt: 'it exists, but its status has no evidence of readiness; use wait.condition to test a field',
      }
    : READY;
}

/** Describes the first field whose value matches. */
function findState(status: Reconciled['status'], pattern: RegExp): string | undefined {
  for (const field of STATE_FIELDS) {
    const value = status[field];
    const text =
      typeof value === 'boolean'
        ? String(value)
        : (textAt(status, field) ?? textAt(value, 'status') ?? textAt(value, 'health'));
    if (text !== undefined && pattern.test(text)) return `status.${field} is ${text}`;
  }
  return undefined;
}

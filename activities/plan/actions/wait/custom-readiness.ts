/** The rules of `wait.ready` for custom resources (S8.15). */
import { isObject } from '../../../../api/core/json.js';
import { quoteLiveText } from '../../../../api/plan/quote-live-value.js';
import { describeCondition, disputed, READY, terminal, textAt, waiting } from './readiness-rule.js';
import type { Condition, Reconciled } from './readiness-rule.js';
import type { WaitResult } from './wait-condition.js';

export function veleroOperation({ status }: Reconciled): WaitResult {
  const phase = textAt(status, 'phase') ?? 'New';
  if (phase !== 'Completed') return (phase.includes('Failed') ? terminal : waiting)(`its phase is ${phase}`);
  if (!isObject(status.progress))
    return { holds: true, doubt: 'it completed, but reports no count of items' };
  if (!status.progress.totalItems) return { ...disputed('it completed without any item'), isTerminal: true };
  return Number(status.warnings) > 0
    ? { holds: true, doubt: `it completed with ${Number(status.warnings)} warnings` }
    : READY;
}

export const GOOD_CONDITIONS = ['Available', 'Healthy', 'Succeeded', 'Complete', 'Completed', 'Programmed'];
const BAD_CONDITIONS = ['NotReady', 'Unavailable', 'Unhealthy', 'Failed', 'Error'];
const STATE_FIELDS = ['phase', 'state', 'status', 'health', 'ready', 'readyToUse', 'ceph'];
const GOOD_STATE =
  /^(true|ready|running|healthy|available|active|bound|succeeded|successful|completed?|green)$/i;
const BAD_STATE =
  /^(false|not ?ready|unavailable|unhealthy|degraded|error|health_err|lost|red)$|failed|failure/i;
const UNFINISHED_STATE =
  /^(new|pending|paused|suspended|(in ?)?progress(ing)?|creating|provisioning|initializing|starting|restoring|updating|terminating|deleting)$/i;

const UNKNOWN_STATE = /^unknown$/i;
const STOPPED = /^(paused|suspended|stopp(ed|ing)|halted|hibernat(ed|ing)|offline)$/i;
const WARNING = /^((health_)?warn(ing)?|yellow|degraded)$/i;
const OF_PEER = /mirror|replica|peer/i;
const PAST = /^(prev|last)/;
const MAX_DEPTH = 4;

/**
 * For a kind without a rule. A failover leaves a healthy object without its peer, so signs of lost redundancy only cast
 * doubt on a pass. Every other sign against readiness keeps the wait waiting.
 */
export function byCommonFields(object: Reconciled): WaitResult {
  const result = evaluateCommonFields(object);
  if (!result.holds) return result;
  const stopped = ['Paused', 'Suspended', 'Stopped']
    .map((type) => object.condition(type, 'True'))
    .find(Boolean);
  const signs =
    stopped === undefined ? listSigns(object.status) : [{ text: describeCondition(stopped), isMild: false }];
  const sign = signs.find(({ isMild }) => !isMild) ?? signs[0];
  if (sign === undefined) return result;
  const why = `it appears ready, but ${sign.text}`;
  return sign.isMild ? { holds: true, doubt: result.doubt ?? why } : disputed(why);
}

/** Of nested fields, such as a Ceph pool's mirroring summary, only `health` counts. Others often describe the past. */
function listSigns(fields: object, parents: readonly string[] = []): { text: string; isMild: boolean }[] {
  const isTop = parents.length === 0;
  return Object.entries(fields).flatMap(([name, value]: [string, unknown]) => {
    const path = [...parents, name];
    if (isObject(value)) return path.length < MAX_DEPTH && !PAST.test(name) ? listSigns(value, path) : [];
    const isState = isTop ? STATE_FIELDS.includes(name) : name === 'health';
    const isSign =
      typeof value === 'string'
        ? isState && [BAD_STATE, STOPPED, WARNING].some((one) => one.test(value))
        : isTop && value === true && STOPPED.test(name);
    if (!isSign) return [];
    const isMild = WARNING.test(String(value)) || parents.some((parent) => OF_PEER.test(parent));
    return [{ text: quoteLiveText(`status.${path.join('.')} is ${String(value)}`), isMild }];
  });
}

/** `Ready=True` outranks only `Degraded=True` and what is unknown. */
function evaluateCommonFields({ condition, status }: Reconciled): WaitResult {
  const stalled = condition('Stalled', 'True');
  if (stalled !== undefined) return terminal(describeCondition(stalled));
  const pending =
    condition('Reconciling', 'True') ?? condition('Ready', 'False') ?? condition('Ready', 'Unknown');
  const failure = pending === undefined ? findState(status, BAD_STATE) : describeCondition(pending);
  if (failure !== undefined) return waiting(failure);
  const findAny = (types: readonly string[], value: string): Condition | undefined =>
    types.map((type) => condition(type, value)).find(Boolean);
  const explain = (found: Condition | undefined, state: RegExp): string | undefined =>
    found === undefined ? findState(status, state) : describeCondition(found);
  const against = explain(
    findAny(BAD_CONDITIONS, 'True') ?? findAny([...GOOD_CONDITIONS, 'Synced'], 'False'),
    UNFINISHED_STATE,
  );
  const why =
    against ?? explain(condition('Degraded', 'True') ?? findAny(GOOD_CONDITIONS, 'Unknown'), UNKNOWN_STATE);
  if (condition('Ready', 'True') !== undefined) {
    if (why === undefined) return READY;
    const text = `it is Ready, but ${why}`;
    return against === undefined ? { holds: true, doubt: text } : disputed(text);
  }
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

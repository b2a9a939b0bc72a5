import { parseDuration } from '../../../../api/core/duration.js';
import { isObject } from '../../../../api/core/json.js';
import { findPlaceholders } from '../../../../api/plan/template/placeholders.js';
import { formatPath } from '../../../../api/plan/template/render.js';
import { collectStrings } from '../../../../api/plan/validate/sample.js';
import type { ImportEdit, ImportFinding, ImportRuleInput, ImportRuleOutput } from './finding.js';

const DEFAULT_TIMEOUT_MS = 300_000;
type Path = readonly (string | number)[];
type UntypedObject = Record<string, unknown>;

const BLOCKS = ['http', 'job', 'localization', 'globalization', 'helmChart', 'subscription', 'resource'];

/** Import rules for a DRWorkflow. */
export function importWorkflow(input: ImportRuleInput): ImportRuleOutput {
  const out: ImportRuleOutput = { findings: [], edits: [] };
  const { spec } = input.object.object;
  const actions = isObject(spec) && Array.isArray(spec.actions) ? (spec.actions as unknown[]) : [];
  for (const [index, action] of actions.entries()) {
    if (!isObject(action)) continue;
    const at: Path = ['spec', 'actions', index];
    importStep(action, at, input, out);
    if (isObject(action.rollback)) {
      const rollback: UntypedObject = { ...action.rollback, type: action.rollback.type ?? action.type };
      importStep(rollback, [...at, 'rollback'], input, out);
    }
  }
  return out;
}

/** Applies the rules to an action or to its rollback. */
function importStep(action: UntypedObject, at: Path, input: ImportRuleInput, out: ImportRuleOutput): void {
  switch (action.type) {
    case 'Job':
      importJob(action, at, input, out);
      break;
    case 'HTTP':
      importHttp(action, at, input, out);
      break;
    case 'Localization':
    case 'Globalization':
    case 'Subscription':
    case 'KubernetesResource':
      importObject(action, at, input, out);
      break;
    default:
  }
  importPlaceholders(action, at, out);
}

function importJob(
  action: UntypedObject,
  at: Path,
  { choices, written }: ImportRuleInput,
  out: ImportRuleOutput,
): void {
  const timeout = typeof action.timeout === 'string' ? action.timeout : undefined;
  const path = [...at, 'timeout'];
  const isDefault = timeout === undefined || parseDuration(timeout) === DEFAULT_TIMEOUT_MS;
  // The user may have chosen five minutes. Once the same value is stored as a default, the two are indistinguishable.
  const isSetByUser = timeout !== undefined && written(path) === 'yes';
  const legacyBehavior =
    'bcs-drplan-controller marked a Job Succeeded as soon as it was created, and ignored the timeout';
  if (isDefault && !isSetByUser) {
    const longest = choices.jobTimeout ?? timeoutFromJobDeadline(action);
    if (longest !== undefined) {
      out.edits.push({ op: 'set', path, value: longest });
      addFinding(
        out,
        'changed',
        'JobTimeout',
        path,
        `becomes ${longest}: ${legacyBehavior}; in Drover the action waits for the Job`,
      );
    } else {
      addFinding(
        out,
        'differs',
        'JobTimeout',
        path,
        `is 5m: ${legacyBehavior}; in Drover the action waits for the Job, and a Job that takes longer is deleted and fails. Set it to the longest time the Job may take`,
      );
    }
  } else {
    addFinding(
      out,
      'differs',
      'JobTimeout',
      path,
      `is ${String(timeout)}: ${legacyBehavior}; in Drover a Job that takes longer is deleted and fails`,
    );
  }
  if (isObject(action.retryPolicy) && !isDefaultRetryPolicy(action.retryPolicy)) {
    addFinding(
      out,
      'differs',
      'JobRetried',
      [...at, 'retryPolicy'],
      "reruns a failed Job, in addition to the Job's backoffLimit; bcs-drplan-controller never did",
    );
  }
  const job = isObject(action.job) ? action.job : {};
  if (hasPlaceholder(job.template)) {
    addFinding(
      out,
      'differs',
      'JobTemplateFilledIn',
      [...at, 'job', 'template'],
      'contains placeholders, which Drover substitutes; bcs-drplan-controller left the template unchanged',
    );
  }
}

/** Returns a timeout based on the Job's activeDeadlineSeconds, if that is longer than the stored default. */
function timeoutFromJobDeadline(action: UntypedObject): string | undefined {
  const job = isObject(action.job) ? action.job : {};
  const template = isObject(job.template) ? job.template : {};
  const spec = isObject(template.spec) ? template.spec : {};
  const seconds = spec.activeDeadlineSeconds;
  return typeof seconds === 'number' && seconds * 1000 > DEFAULT_TIMEOUT_MS
    ? `${Math.ceil(seconds) + 60}s`
    : undefined;
}

function isDefaultRetryPolicy(policy: UntypedObject): boolean {
  return (
    (policy.limit ?? 3) === 3 &&
    parseDuration(typeof policy.interval === 'string' ? policy.interval : '5s') === 5000 &&
    Number(policy.backoffMultiplier ?? 2) === 2
  );
}

function importHttp(
  action: UntypedObject,
  at: Path,
  { written }: ImportRuleInput,
  out: ImportRuleOutput,
): void {
  const policy = isObject(action.retryPolicy) ? action.retryPolicy : undefined;
  const path = [...at, 'retryPolicy'];
  if (policy?.limit === 0) {
    addFinding(
      out,
      'differs',
      'NoRetry',
      [...path, 'limit'],
      'is 0, which means one attempt; in bcs-drplan-controller it meant the default of three retries',
    );
  } else if (policy !== undefined && written(path) !== 'no' && !isDefaultRetryPolicy(policy)) {
    addFinding(
      out,
      'differs',
      'ClientErrorsNotRetried',
      path,
      'retries on network errors, 408, 425, 429 and 5xx; bcs-drplan-controller also retried on every other status',
    );
  }
  const timeout = [...at, 'timeout'];
  if (typeof action.timeout === 'string' && parseDuration(action.timeout) !== DEFAULT_TIMEOUT_MS) {
    addFinding(
      out,
      'note',
      'HttpTimeout',
      timeout,
      `is ${action.timeout} per attempt; bcs-drplan-controller always used 30s, regardless of this field`,
    );
  }
}

function importObject(action: UntypedObject, at: Path, input: ImportRuleInput, out: ImportRuleOutput): void {
  const field = {
    Localization: 'localization',
    Globalization: 'globalization',
    Subscription: 'subscription',
    KubernetesResource: 'resource',
  }[action.type as string] as string;
  const block = isObject(action[field]) ? action[field] : {};
  const operation =
    typeof block.operation === 'string' && block.operation !== '' ? block.operation : 'Create';
  const where = [...at, field, 'operation'];
  // Globalization actions exist only in releases that already support Patch and Delete.
  if (action.type === 'Globalization') {
    importOverride(block, [...at, field], operation, input, out);
    return;
  }
  if (operation === 'Patch') {
    const before =
      action.type === 'KubernetesResource'
        ? 'bcs-drplan-controller rejected it at run time'
        : action.type === 'Subscription'
          ? 'bcs-drplan-controller tried to create the Subscription and failed'
          : 'early releases of bcs-drplan-controller created a Localization instead';
    addFinding(
      out,
      'differs',
      'PatchWorks',
      where,
      `is Patch, which patches the object in Drover; ${before}`,
    );
  } else if (operation === 'Delete' && action.type !== 'KubernetesResource') {
    addFinding(
      out,
      'differs',
      'DeleteWorks',
      where,
      'is Delete, which deletes the object in Drover; early releases of bcs-drplan-controller created one instead',
    );
  }
  if (
    action.type === 'Subscription' &&
    hasPlaceholder([block.subscribers, isObject(block.spec) ? block.spec.subscribers : undefined])
  ) {
    addFinding(
      out,
      'differs',
      'SubscribersFilledIn',
      [...at, field],
      'subscribers contain placeholders, which Drover substitutes; bcs-drplan-controller left them unchanged',
    );
  }
  if (
    action.clusterExecutionMode === 'PerCluster' &&
    action.type === 'Subscription' &&
    action.waitReady === true
  ) {
    addFinding(
      out,
      'differs',
      'PerClusterNames',
      [...at, 'clusterExecutionMode'],
      'creates Subscriptions named <name>--<namespace>.<cluster>; those of bcs-drplan-controller, named <name>--<cluster>, remain: delete them after the new ones are created',
    );
  }
  if (action.type === 'Localization') importOverride(block, [...at, field], operation, input, out);
}

function importOverride(
  block: UntypedObject,
  at: Path,
  operation: string,
  input: ImportRuleInput,
  out: ImportRuleOutput,
): void {
  const nested = isObject(block.spec);
  const body: UntypedObject = isObject(block.spec) ? block.spec : block;
  const base = nested ? [...at, 'spec'] : at;
  if (operation === 'Delete') return;
  if (body.overridePolicy === 'ApplyLater') {
    dropDefault([...base, 'overridePolicy'], input, out, {
      code: 'ApplyLater',
      changed:
        'is removed: bcs-drplan-controller defaulted it to ApplyLater, with which an override does not affect running workloads; in Drover the default is ApplyNow',
      kept: 'is ApplyLater, so the override does not affect running workloads. bcs-drplan-controller stored this value as a default: remove it unless it is intentional',
    });
  }
  if (operation === 'Patch' && body.priority === 500) {
    dropDefault([...base, 'priority'], input, out, {
      code: 'PatchedPriority',
      changed:
        "is removed: bcs-drplan-controller defaulted it to 500, and a patch would reset the object's priority to that value",
      kept: "is 500, so the patch sets the object's priority to 500. bcs-drplan-controller stored this value as a default: remove it unless it is intentional",
    });
  }
}

function dropDefault(
  path: Path,
  { choices, written }: ImportRuleInput,
  out: ImportRuleOutput,
  text: { code: string; changed: string; kept: string },
): void {
  const author = written(path);
  if (author === 'no' || (author === 'unknown' && choices.dropStoredDefaults === true)) {
    out.edits.push({ op: 'remove', path });
    addFinding(out, 'changed', text.code, path, text.changed);
  } else {
    addFinding(out, 'differs', text.code, path, text.kept);
  }
}

const GO_TEMPLATE_PATTERN = /\{\{[^{}]*\}\}/g;

function importPlaceholders(action: UntypedObject, at: Path, out: ImportRuleOutput): void {
  for (const field of BLOCKS) {
    const path = [...at, field];
    const texts = collectStrings(action[field]);
    const foreign = new Set<string>();
    let dashed: string | undefined;
    let named = false;
    for (const text of texts) {
      const { placeholders } = findPlaceholders(text);
      const taken = new Set(placeholders.map((one) => one.text));
      for (const [found] of text.matchAll(GO_TEMPLATE_PATTERN)) if (!taken.has(found)) foreign.add(found);
      for (const { text: written, reference } of placeholders) {
        if (reference.kind === 'param' && written.startsWith('$(') && /[_-]/.test(reference.name))
          dashed ??= written;
        if (reference.kind === 'builtIn' && reference.name === 'planName') named = true;
      }
    }
    const [first] = foreign;
    if (first !== undefined) {
      addFinding(
        out,
        'differs',
        'ForeignTemplate',
        path,
        `contains ${first.slice(0, 60)}, which is left unchanged; early releases of bcs-drplan-controller evaluated it as a Go template`,
      );
    }
    if (dashed !== undefined) {
      addFinding(
        out,
        'differs',
        'PlaceholderFilledIn',
        path,
        `contains ${dashed}, which Drover substitutes; bcs-drplan-controller did not substitute names that contain "_" or "-"`,
      );
    }
    if (named)
      addFinding(
        out,
        'differs',
        'PlanNameFilledIn',
        path,
        'contains planName, which Drover replaces with the name of the plan; in bcs-drplan-controller it was empty',
      );
  }
}

const hasPlaceholder = (value: unknown): boolean =>
  collectStrings(value).some((text) => findPlaceholders(text).placeholders.length > 0);

function addFinding(
  out: { findings: ImportFinding[]; edits: ImportEdit[] },
  effect: ImportFinding['effect'],
  code: string,
  path: Path,
  message: string,
): void {
  out.findings.push({ effect, code, path: formatPath(path), message });
}

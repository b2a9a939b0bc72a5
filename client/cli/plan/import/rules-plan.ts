import { ANNOTATIONS } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import { formatFieldValue } from '../../../../api/core/schemas/fields.js';
import type { ImportEffect, ImportRuleInput, ImportRuleOutput } from './finding.js';

type UntypedObject = Record<string, unknown>;
const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? (value as unknown[]) : []);

/** Import rules for a DRPlan. */
export function importPlan(input: ImportRuleInput): ImportRuleOutput {
  const out: ImportRuleOutput = { findings: [], edits: [] };
  const { object, namespace } = input.object;
  const spec: UntypedObject = isObject(object.spec) ? object.spec : {};
  const report = (effect: ImportEffect, code: string, path: string, message: string): void =>
    void out.findings.push({ effect, code, path, message });

  if (!spec.serviceAccountName) {
    const { serviceAccount } = input.choices;
    const path = 'spec.serviceAccountName';
    if (serviceAccount !== undefined) {
      out.edits.push({ op: 'set', path: ['spec', 'serviceAccountName'], value: serviceAccount });
      report(
        'changed',
        'NoServiceAccount',
        path,
        `becomes ${serviceAccount}: actions run as this ServiceAccount in the plan's namespace, which needs the permissions for them`,
      );
    } else {
      report(
        'differs',
        'NoServiceAccount',
        path,
        'is missing: bcs-drplan-controller used its own permissions; in Drover the plan is Invalid unless it specifies a ServiceAccount, or the installation sets --default-service-account or --controller-identity',
      );
    }
  }
  importParams(listOf(spec.globalParams), 'spec.globalParams', report);
  const graph = listOf(spec.stages).some((stage) => isObject(stage) && listOf(stage.dependsOn).length > 0);
  if (spec.failurePolicy === 'Continue') {
    report(
      'differs',
      'ContinueWorks',
      'spec.failurePolicy',
      `is Continue: later stages run after a failed one${graph ? ', and stages that depend on it are Skipped; later releases of bcs-drplan-controller ran them' : ''}, and the run ends as Failed; early releases of bcs-drplan-controller stopped regardless`,
    );
  }
  for (const [index, stage] of listOf(spec.stages).entries()) {
    if (isObject(stage)) importStage(stage, `spec.stages[${index}]`, spec, namespace, report);
  }
  importState(input, report);
  return out;
}

type ReportFinding = (effect: ImportEffect, code: string, path: string, message: string) => void;

function importParams(params: readonly unknown[], path: string, report: ReportFinding): void {
  for (const [index, entry] of params.entries()) {
    if (!isObject(entry)) continue;
    const isAbsent = (value: unknown): boolean => value === undefined || value === null;
    if (isAbsent(entry.value) && !isAbsent(entry.default)) {
      report(
        'differs',
        'DefaultCounts',
        `${path}[${index}].default`,
        `is used as the value of parameter "${String(entry.name)}" in Drover; bcs-drplan-controller ignored it in plans, and its later releases substituted an empty string`,
      );
    }
  }
}

function importStage(
  stage: UntypedObject,
  path: string,
  spec: UntypedObject,
  namespace: string,
  report: ReportFinding,
): void {
  const { failurePolicy, parallel } = stage;
  const workflows = listOf(stage.workflows);
  const planPolicy = spec.failurePolicy ?? 'Stop';
  const where = `${path}.failurePolicy`;
  const ignoredNote = 'bcs-drplan-controller stored this field but never read it';
  if (parallel === true && workflows.length > 1) {
    if (failurePolicy === 'FailFast') {
      report(
        'note',
        'StageFailFast',
        where,
        'is FailFast: a failed workflow cancels the others, as it always did in bcs-drplan-controller; Stop would let them finish',
      );
    } else {
      report(
        'differs',
        'SiblingsFinish',
        where,
        `is ${failurePolicy === undefined ? `not set, so it inherits the plan's ${formatFieldValue(planPolicy)}` : formatFieldValue(failurePolicy)}: if a workflow fails, its parallel workflows run to completion; bcs-drplan-controller always cancelled them. Use FailFast to keep that behavior`,
      );
    }
  } else if (failurePolicy !== undefined && failurePolicy !== planPolicy && failurePolicy !== 'FailFast') {
    report(
      'differs',
      'StagePolicyHeeded',
      where,
      `is ${formatFieldValue(failurePolicy)}, which overrides the plan's ${formatFieldValue(planPolicy)} for this stage; ${ignoredNote}`,
    );
  }
  for (const [index, use] of workflows.entries()) {
    if (!isObject(use)) continue;
    importParams(listOf(use.params), `${path}.workflows[${index}].params`, report);
    const ref = isObject(use.workflowRef) ? use.workflowRef : {};
    if (!ref.namespace && namespace !== 'default') {
      report(
        'note',
        'WorkflowNamespace',
        `${path}.workflows[${index}].workflowRef`,
        `has no namespace, so it defaults to the plan's namespace, ${namespace}; without its webhook, bcs-drplan-controller used the default namespace`,
      );
    }
  }
}

function importState(
  { object: { object, name, namespace }, all }: ImportRuleInput,
  report: ReportFinding,
): void {
  const annotations = isObject(object.metadata.annotations) ? object.metadata.annotations : {};
  if (annotations[ANNOTATIONS.trigger] !== undefined) {
    report(
      'differs',
      'TriggerIgnored',
      `metadata.annotations`,
      `${ANNOTATIONS.trigger} does not start a run; create a DRPlanExecution instead, and remove the annotation`,
    );
  }
  const status: UntypedObject = isObject(object.status) ? object.status : {};
  if (status.phase === 'Executed') {
    report(
      'differs',
      'ExecuteOnce',
      'status.phase',
      'is Executed and stays Executed: the plan can run again only after a revert, or with an execution that sets rerun: Allowed',
    );
  }
  if (isObject(status.currentExecution)) {
    report(
      'note',
      'LockHeld',
      'status.currentExecution',
      `refers to "${String(status.currentExecution.name)}"; the lock is released when that execution is found to be finished`,
    );
  }
  const historyNames = listOf(status.executionHistory).map((row) => (isObject(row) ? String(row.name) : ''));
  const duplicates = historyNames.filter((row, index) => row !== '' && historyNames.indexOf(row) !== index);
  const recreated = all.filter(
    (other) =>
      other.kind === 'DRPlanExecution' &&
      other.namespace === namespace &&
      historyNames.includes(other.name) &&
      isObject(other.object.spec) &&
      planOf(other.object.spec) === name &&
      !isObject(other.object.status),
  );
  for (const reused of new Set([...duplicates, ...recreated.map((other) => other.name)])) {
    report(
      'differs',
      'NameReused',
      'status.executionHistory',
      `execution name "${reused}" has already been used: Drover rejects an execution that a GitOps tool reapplies under a used name (NameReused); give every run a unique name`,
    );
  }
}

function planOf(spec: UntypedObject): unknown {
  return isObject(spec.planRef) ? spec.planRef.name : spec.planRef;
}

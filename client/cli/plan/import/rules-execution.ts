import { FINALIZERS } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import type { ImportEffect, ImportRuleInput, ImportRuleOutput } from './finding.js';

const UNFINISHED = ['', 'Pending', 'Running', 'Unknown'];

/** Import rules for a DRPlanExecution, as bcs-drplan-controller stores it or as its documentation shows it. */
export function importExecution({ object: { object, namespace } }: ImportRuleInput): ImportRuleOutput {
  const out: ImportRuleOutput = { findings: [], edits: [] };
  const report = (effect: ImportEffect, code: string, path: string, message: string): void =>
    void out.findings.push({ effect, code, path, message });
  const spec = isObject(object.spec) ? object.spec : {};

  if (isObject(spec.planRef)) {
    const { name, namespace: other } = spec.planRef;
    if (typeof other === 'string' && other !== '' && other !== namespace) {
      report(
        'blocked',
        'OtherNamespace',
        'spec.planRef',
        `refers to a plan in namespace ${other}, but an execution must be in the same namespace as its plan (this one is in ${namespace}); create it in the plan's namespace`,
      );
    } else {
      out.edits.push({ op: 'set', path: ['spec', 'planRef'], value: name });
      report(
        'changed',
        'PlanRefShape',
        'spec.planRef',
        `becomes ${JSON.stringify(name)}: the bcs-drplan-controller documentation shows an object, but its CRDs take a name`,
      );
    }
  }
  if (spec.operation !== undefined && spec.operationType === undefined) {
    out.edits.push({ op: 'remove', path: ['spec', 'operation'] });
    out.edits.push({ op: 'set', path: ['spec', 'operationType'], value: spec.operation });
    report(
      'changed',
      'OperationName',
      'spec.operation',
      'becomes operationType, as in the bcs-drplan-controller CRDs',
    );
  }
  importState(object, report);
  return out;
}

function importState(
  object: ImportRuleInput['object']['object'],
  report: (effect: ImportEffect, code: string, path: string, message: string) => void,
): void {
  if (!isObject(object.status)) return;
  const phase = typeof object.status.phase === 'string' ? object.status.phase : '';
  if (phase === 'Canceled') {
    report(
      'note',
      'CancelSpelling',
      'status.phase',
      'is Canceled, which is read as Cancelled; Drover can revert a cancelled execution',
    );
  }
  if (UNFINISHED.includes(phase)) {
    report(
      'differs',
      'Abandoned',
      'status.phase',
      `is ${phase === '' ? 'empty' : phase}: its progress is unknown, so it fails with AbandonedByPreviousController and releases its plan; let it finish under bcs-drplan-controller, or check what it has changed`,
    );
  } else {
    report(
      'note',
      'Record',
      'status',
      'is the record of a past run: it is left unchanged and is not written out, because creating it would start the plan',
    );
  }
  const finalizers = object.metadata.finalizers;
  if (Array.isArray(finalizers) && finalizers.includes(FINALIZERS.legacyExecution)) {
    report(
      'note',
      'FinalizerRemoved',
      'metadata.finalizers',
      `${FINALIZERS.legacyExecution} is removed by the bridge; otherwise the object could not be deleted after bcs-drplan-controller is uninstalled`,
    );
  }
}

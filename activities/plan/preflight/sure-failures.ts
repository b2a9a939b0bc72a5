/**
 * Finds the problems for which a run is refused (O5.21). Readiness reports a problem that nothing is known to remove, whereas a
 * refusal needs one that nothing can remove. The functions are pure.
 */
import { changesNothing } from '../../../api/plan/actions/action-defaults.js';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { keyOf } from '../../../kube/client.js';
import type { PreflightFinding } from '../../core/finding.js';
import { isSameKey } from '../objects/objects.js';
import { isUnrelated, mayCure } from './cures.js';
import type { CheckedStep } from './preflight.js';

/** Their cause is in the plan or in the installation, so no step removes it. */
const FIXED_REASONS: ReadonlySet<string> = new Set([
  'EgressRefused',
  'InvalidAction',
  'InvalidManifest',
  'InvalidOperation',
  'InvalidSpec',
  'PolicyRefused',
  'SecretRefused',
]);

/** What these kinds create is known. Any other may have a controller, or may change what the API server admits. */
const PLAIN_KINDS = /^(ConfigMap|Secret|Service|Ingress|Deployment|StatefulSet|DaemonSet|CronJob|Pod)$/;

/** A run would retry it, or the check has had no answer. */
export const isUnanswered = ({ isTransient, reason }: PreflightFinding): boolean =>
  isTransient === true || reason === 'Timeout';

/** @param steps those that the run may take, in order */
export function findSureFailure(
  own: CheckedStep,
  steps: readonly CheckedStep[],
  snapshot: Snapshot,
): PreflightFinding | undefined {
  const problems = own.result.findings.filter(
    (finding) => finding.level === 'problem' && finding.unaccepted === undefined && !isUnanswered(finding),
  );
  if (problems.length === 0 || !endsRunByFailing(own, snapshot)) return undefined;
  const before = listStepsThatMayRunFirst(own, steps, snapshot).filter(
    (other) =>
      findModeSkip(other.step.body.action, snapshot, other.step.leftOut) === undefined &&
      !isUnrelated(other, own),
  );
  return problems.find(
    (problem) =>
      FIXED_REASONS.has(problem.reason) ||
      !before.some(
        (other) => hasUnknownEffects(other) || sharesAnObject(other, own) || mayCure(other, problem),
      ),
  );
}

/** With `onFailure: Pause`, a user can remove the cause and retry the step. */
function endsRunByFailing({ step }: CheckedStep, { plan: { spec } }: Snapshot): boolean {
  const policy = spec.stages[step.at.stage]?.failurePolicy ?? spec.failurePolicy;
  return spec.onFailure !== 'Pause' && policy !== 'Continue';
}

/** The earlier steps, and the later ones that may run at the same time. */
function listStepsThatMayRunFirst(
  own: CheckedStep,
  steps: readonly CheckedStep[],
  { plan: { spec } }: Snapshot,
): CheckedStep[] {
  const { at, stage, body, siblings } = own.step;
  const isGraph = siblings.some(({ dependsOn }) => dependsOn !== undefined);
  // Dependencies come first in the list, so one pass finds all dependents.
  const after = { stages: new Set([stage]), actions: new Set([body.action.name]) };
  const follows = (names: Set<string>, name: string, dependsOn: readonly string[] = []): boolean =>
    dependsOn.some((one) => names.has(one)) && Boolean(names.add(name));
  const runsBeside = ({ step }: CheckedStep): boolean => {
    if (step.at.stage !== at.stage)
      return (
        (spec.maxConcurrentStages ?? 1) > 1 &&
        step.body.finally !== true &&
        !follows(after.stages, step.stage, spec.stages[step.at.stage]?.dependsOn)
      );
    if (step.at.workflow !== at.workflow) return spec.stages[at.stage]?.parallel === true;
    return isGraph && !follows(after.actions, step.body.action.name, step.body.action.dependsOn);
  };
  const index = steps.indexOf(own);
  return [...steps.slice(0, index), ...steps.slice(index + 1).filter(runsBeside)];
}

function hasUnknownEffects({ step: { body }, result: { type, writes } }: CheckedStep): boolean {
  const { job, http, wait } = body.action;
  if (type === 'KubernetesResource')
    return writes.length === 0 || writes.some(({ object }) => !PLAIN_KINDS.test(object.kind ?? ''));
  if (wait?.for !== undefined) return !PLAIN_KINDS.test(wait.for.kind);
  if (job !== undefined) return job.readOnly !== true;
  // A person or a polled service can do anything meanwhile.
  return type === 'Approval' || http?.until !== undefined || !changesNothing(body.action);
}

const sharesAnObject = (one: CheckedStep, other: CheckedStep): boolean =>
  one.result.server === other.result.server &&
  one.result.writes.some(({ object }) =>
    other.result.writes.some((write) => isSameKey(keyOf(object), keyOf(write.object))),
  );

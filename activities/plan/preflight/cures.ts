/**
 * Decides whether another step of a run may remove the cause of a problem that a dry run has found (O5.21). A problem without
 * such a step fails readiness and refuses a Planned run. The functions are pure.
 */
import { isRollbackHook } from '../../../api/plan/order/hooks.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { keyOf } from '../../../kube/client.js';
import { isUnanswered, softenedFinding } from '../../core/finding.js';
import type { PreflightFinding, StepVerdict } from '../../core/finding.js';
import { isAdmissionRefusal } from '../../core/kube-errors.js';
import { isSameKey } from '../objects/objects.js';
import { findCreator, isAboutExistence } from './creators.js';
import type { CheckedStep } from './checked-step.js';

/** What these kinds create is known. Any other may have a controller, or may change what the API server admits. */
const PLAIN_KINDS = /^(ConfigMap|Secret|Service|Ingress|Deployment|StatefulSet|DaemonSet|CronJob|Pod)$/;

const ABOUT_ACCESS: ReadonlySet<string> = new Set(['Forbidden', 'Unauthorized', 'PolicyRefused']);

/** @param before the steps that may run first, in order */
export const findCure = (
  problem: PreflightFinding,
  own: CheckedStep,
  before: readonly CheckedStep[],
  nestedKinds?: Record<string, string[]>,
): CheckedStep | undefined =>
  isAboutExistence(problem)
    ? findCreator(problem, own, before, nestedKinds)
    : before.findLast(
        (other) =>
          !isUnrelated(other, own) && (mayPermit(other, problem) || mayChangeState(other, own, problem)),
      );

export type Excuse = [verdict: StepVerdict, why: string];

export const excuseBy = (cure: CheckedStep | undefined): Excuse | undefined =>
  cure && ['notChecked', `unless action "${cure.result.action}" changes this first`];

/** Turns each problem that has an excuse into a warning. */
export const soften = (
  findings: readonly PreflightFinding[],
  excuse: (problem: PreflightFinding) => Excuse | undefined,
): PreflightFinding[] =>
  findings.map((finding) => {
    const found = finding.level === 'problem' ? excuse(finding) : undefined;
    return found === undefined
      ? finding
      : {
          ...softenedFinding(found[0], 'NotYetDecidable', {
            reason: finding.reason,
            message: `${found[1]}: ${finding.message}`,
          }),
          unaccepted: finding.unaccepted,
        };
  });

/**
 * The earlier steps, and the later ones that may run at the same time.
 *
 * @param steps those that the run may take, in order
 */
export function listStepsThatMayRunFirst(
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
    const { name, dependsOn = [] } = step.body.action;
    return isGraph && !follows(after.actions, name, [...dependsOn, ...step.follows]);
  };
  const index = steps.indexOf(own);
  // Two steps that would both fail must not excuse each other.
  const beside = steps.slice(index + 1).filter((other) => runsBeside(other) && !hasProblem(other));
  return [...steps.slice(0, index), ...beside];
}

export const hasProblem = ({ result }: CheckedStep): boolean =>
  result.findings.some(({ level }) => level === 'problem');

const listKinds = ({ step, result }: CheckedStep): { apiVersion?: string; kind?: string }[] => {
  const awaited = step.body.action.wait?.for;
  return awaited === undefined ? result.writes.map(({ object }) => object) : [awaited];
};

/** For a problem with the state of something that exists. A missing permission or a mistake in the plan is none. */
function mayChangeState(other: CheckedStep, own: CheckedStep, problem: PreflightFinding): boolean {
  if (isUnanswered(problem) || hasProblem(other)) return false;
  const kinds = listKinds(other).map(({ kind = '' }) => kind);
  if (own.result.type === 'Terraform') return kinds.includes('Workspace');
  const mayChangeAnything =
    kinds.some((kind) => !PLAIN_KINDS.test(kind)) ||
    ['Plan', 'Terraform', 'Failover', 'Relocate'].includes(other.result.type);
  if (isAdmissionRefusal(problem.message)) return mayChangeAnything || sharesAnObject(other, own);
  if (['Failover', 'Relocate'].includes(own.result.type))
    return mayChangeAnything && !ABOUT_ACCESS.has(problem.reason);
  return ['Invalid', 'Conflict'].includes(problem.reason) && sharesAnObject(other, own);
}

const sharesAnObject = (one: CheckedStep, other: CheckedStep): boolean =>
  one.result.server === other.result.server &&
  one.result.writes.some(({ object }) =>
    other.result.writes.some((write) => isSameKey(keyOf(object), keyOf(write.object))),
  );

/** Whether a step cannot matter for a later one's problem, although it has no writes that would show that. */
function isUnrelated({ step: { body }, result }: CheckedStep, later: CheckedStep): boolean {
  const { type, server, writes, findings } = result;
  const isElsewhere = server !== undefined && server !== later.result.server;
  const { resource, wait } = body.action;
  if (type === 'Workloads') return isElsewhere || writes.length === 0;
  // A write of a status creates and deletes nothing, even if its manifest is known only in a run.
  if (type === 'KubernetesResource')
    return (
      writes.length === 0 &&
      (isElsewhere ||
        resource?.subresource === 'status' ||
        findings.every(({ level }) => level === 'ok' || level === 'warning'))
    );
  const holdsAlready = findings.every(
    ({ level, verdict = 'passed' }) => level === 'ok' && verdict === 'passed',
  );
  const onlyReads = wait?.for?.name !== undefined && wait.condition === 'true';
  return wait?.for !== undefined && (isElsewhere || holdsAlready || onlyReads || isRollbackHook(body.action));
}

function mayPermit(other: CheckedStep, { reason, message }: PreflightFinding): boolean {
  const mayFreeQuota = other.result.writes.some(({ operation }) => operation !== 'Create');
  // oxlint-disable-next-line decisions/messages -- the API server reports this only as text
  if (mayFreeQuota && message.includes('exceeded quota')) return true;
  return (
    reason === 'Forbidden' &&
    listKinds(other).some(({ kind = '' }) => /Role(Binding)?$|^ResourceQuota$/.test(kind))
  );
}

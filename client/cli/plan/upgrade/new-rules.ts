/**
 * The rules that a release applies to objects which users stored before it. `drover upgrade --check` names the objects
 * that each rule affects, so that users can prepare them. An affected object does not make the upgrade unsafe.
 */
import { isPassive } from '../../../../api/plan/undo/action-effect.js';
import { changesNothing } from '../../../../api/plan/actions/action-defaults.js';
import { hasReadinessChecks } from '../../../../api/plan/readiness/names.js';
import { rollbackOf } from '../../../../api/plan/actions/action-defaults.js';
import { resolveListOrder } from '../../../../api/plan/order/list-order.js';
import { escapesXmlByDefault, runsOnceByDefault } from '../../../../api/plan/snapshot/recorded-defaults.js';
import type { Action, DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';
import { hasMistakes, hasOpenLookup, needsMode } from './stored-mistakes.js';
import { listRevertStoppers } from '../../../../api/plan/undo/refused-revert.js';
import { sendsCredentialsToVariableHost } from '../../../../api/plan/hosts/credential-routes.js';

/** The objects of all namespaces, as any release may have stored them. */
export interface StoredObjects {
  plans: readonly DRPlan[];
  workflows: readonly DRWorkflow[];
  executions: readonly DRPlanExecution[];
}

type StoredObject = StoredObjects[keyof StoredObjects][number];

export interface NewRule {
  /** The name under which the changelog describes the rule. */
  id: string;
  /** What the user should do with an affected object. */
  step: string;
  findAffected: (stored: StoredObjects) => readonly StoredObject[];
}

/** Finds the workflows in which an action or a rollback matches. */
const findWorkflowsWith =
  (isAffected: (action: Action) => boolean): NewRule['findAffected'] =>
  ({ workflows }) =>
    workflows.filter(({ spec }) =>
      (spec?.actions ?? []).some((action) => isAffected(action) || isAffected(rollbackOf(action) ?? action)),
    );

/** Kinds that own no claims in practice. */
const PLAIN_KINDS =
  /^(ConfigMap|Secret|Service|ServiceAccount|Ingress|NetworkPolicy|(Cluster)?Role(Binding)?|HorizontalPodAutoscaler|PodDisruptionBudget)$/;

/** Reads the text of the manifest, which may have placeholders and so need not parse. */
function mayDeleteUnnamedClaims({ resource }: Action): boolean {
  if (resource?.operation !== 'Delete' || resource.keepClaims === false) return false;
  const kinds = [...(resource.manifest ?? '').matchAll(/\bkind["']?:\s*["']?(\w*)/g)];
  const isHarmless = ([, kind = '']: RegExpExecArray): boolean =>
    PLAIN_KINDS.test(kind) || (kind === 'PersistentVolumeClaim' && resource.selector === undefined);
  return kinds.length === 0 || !kinds.every(isHarmless);
}

/** Keep every rule, because an upgrade may start from any release. */
export const NEW_RULES: readonly NewRule[] = [
  {
    id: 'missing-undo',
    step: 'a revert is refused, and a rollback stops, at an action without an undo, which "drover import --cluster" names; add a rollback, or accept: [NoRollback] if it needs no undo, or else fail back with another plan',
    findAffected: (stored) => stored.plans.filter((plan) => listRevertStoppers(plan, stored).length > 0),
  },
  {
    id: 'terraform-destroys',
    step: 'a Terraform action or its undo no longer destroys resources that the action did not create; list the intended ones in accept as DestroysResource:WORKSPACE/ADDRESS, and upgrade agents and Job images',
    findAffected: findWorkflowsWith(({ type }) => type === 'Terraform'),
  },
  {
    id: 'kept-claims',
    step: 'a Delete no longer takes bound claims along with their Namespace or owner, or by a selector; if it should, set resource.keepClaims: false, and in any case run "drover rbac" again',
    findAffected: findWorkflowsWith(mayDeleteUnnamedClaims),
  },
  {
    id: 'list-order',
    step: 'an action that has no dependsOn and that no other names now keeps its place in the list; to start it at once, give it dependsOn: []',
    findAffected: ({ workflows }) =>
      workflows.filter(({ spec }) => resolveListOrder(spec?.actions ?? []) !== undefined),
  },
  {
    id: 'job-runs-once',
    step: 'a Job template without backoffLimit now runs once, and not up to seven times; if it may repeat its work, set backoffLimit',
    findAffected: findWorkflowsWith(runsOnceByDefault),
  },
  {
    id: 'escaped-xml',
    step: 'values in an XML body are now escaped; if a parameter holds an XML fragment, set http.escape: None',
    findAffected: findWorkflowsWith(escapesXmlByDefault),
  },
  {
    id: 'merged-lists',
    step: 'a Patch of a built-in kind now merges lists, as "kubectl patch" does; to replace them, set patchType: merge',
    findAffected: findWorkflowsWith(
      ({ resource }) =>
        resource?.operation === 'Patch' &&
        resource.patchType === undefined &&
        resource.subresource !== 'scale',
    ),
  },
  {
    id: 'evidence-against',
    step: 'a poll no longer passes on an error that its condition does not test, and a script fails with any command of a pipe; if that is intended, test response.status or exitCode in until, or begin the script with "set +o pipefail"',
    findAffected: findWorkflowsWith(
      ({ http, exec, job }) =>
        http?.until?.includes('response.status') === false ||
        exec?.until?.includes('exitCode') === false ||
        (job?.script?.command === undefined && /(?<!\|)\|(?!\|)/.test(job?.script?.source ?? '')),
    ),
  },
  {
    id: 'undone-writes',
    step: 'a run now fails if another client undoes its start or stop of a workload, or if its Subscription is not deployed; set resource.readBack: false where that is intended, and run "drover rbac" again',
    findAffected: findWorkflowsWith(
      ({ type, resource, waitReady }) =>
        (type === 'Subscription' && waitReady !== true) ||
        (resource?.readBack !== false && /\breplicas\b/.test(resource?.manifest ?? '')),
    ),
  },
  {
    id: 'automatic-catch-up',
    step: 'Drover now repeats a tolerated stop, such as a Patch to 0 replicas, by itself once its target answers again; any other tolerated write raises an alert, and "continue --owed" needs --repeat or --skip for it; set emergency.catchUp: true on one that only fences the old site',
    findAffected: findWorkflowsWith(
      (action) => action.emergency?.tolerateFailure === true && !isPassive(action) && !changesNothing(action),
    ),
  },
  {
    id: 'hidden-responses',
    step: "the body of a successful HTTP response and the action's outputs are no longer in status, and later steps read them from a Secret; if a person or a program reads them there, set http.sensitive: false",
    findAffected: findWorkflowsWith(
      ({ http, outputs }) => http !== undefined && http.sensitive !== false && outputs !== undefined,
    ),
  },
  {
    id: 'mistakes',
    step: 'only Emergency runs start while a plan or a workflow has an unknown parameter, a misspelled placeholder, a comparison that never holds, a body without a method, a nested drill without a fence or a response\'s secret that goes to a nested run, a Job or an argument; correct what "drover validate" reports',
    findAffected: (stored) =>
      [...stored.workflows, ...stored.plans].filter((one) => hasMistakes(one, stored)),
  },
  {
    id: 'several-matches',
    step: 'a lookup without select now refuses a Planned run if its matches differ; set select: All, or select: Last to keep the newest',
    findAffected: ({ plans }) => plans.filter(hasOpenLookup),
  },
  {
    id: 'missing-mode',
    step: 'a run without a mode no longer performs actions that are only for Delete or Rollback, and a Planned one is refused; set spec.mode',
    findAffected: (stored) => stored.plans.filter((plan) => needsMode(plan, stored)),
  },
  {
    id: 'unsealed-signals',
    step: 'a run now ignores the Temporal signals retry, skip and abort; use "drover retry", "skip" and "abort" or their annotations, or set steering.requireAuthorization: false',
    findAffected: ({ plans }) =>
      plans.filter(
        ({ spec }) => spec?.onFailure === 'Pause' && spec.steering?.requireAuthorization !== false,
      ),
  },
  {
    id: 'approved-nested-plans',
    step: 'a run that needs an approval now runs its nested plans as they were at its start, and a pending proposal with nested plans fails with PlanChanged; after you change a nested plan, start or propose the run again',
    findAffected: findWorkflowsWith(({ type }) => type === 'Plan'),
  },
  {
    id: 'checked-first',
    step: 'a Planned run is now refused for a gap in coverage or data older than the RPO, as well as for a step that is sure to fail; fix what "drover preflight" reports, or set readiness.gate: false',
    findAffected: ({ plans }) =>
      plans.filter(
        ({ spec }) =>
          spec?.readiness?.gate !== false &&
          (spec?.readiness?.protects ?? spec?.objectives?.rpo) !== undefined,
      ),
  },
  {
    id: 'fixed-hosts',
    step: "a credential no longer goes to a host that only a run's parameters name; set the address in the plan, or list the host in the Secret's allowed-hosts annotation, or in a DRPolicy's hosts for a cloud identity",
    findAffected: findWorkflowsWith(sendsCredentialsToVariableHost),
  },
  {
    id: 'gate-alone',
    step: 'readiness with nothing but gate: false no longer enables the regular checks; to keep them, add interval: 30m',
    findAffected: ({ plans }) =>
      plans.filter(({ spec }) => spec?.readiness !== undefined && !hasReadinessChecks(spec)),
  },
];

export interface AffectedObjects extends Pick<NewRule, 'id' | 'step'> {
  objects: { kind: string; namespace?: string; name: string }[];
}

/** Returns the rules that affect at least one object, each with its objects. */
export const findAffectedObjects = (
  stored: StoredObjects,
  rules: readonly NewRule[] = NEW_RULES,
): AffectedObjects[] =>
  rules.flatMap(({ id, step, findAffected }) => {
    const objects = findAffected(stored).map(({ kind = 'object', metadata: { namespace, name } }) => ({
      kind,
      namespace,
      name,
    }));
    return objects.length === 0 ? [] : [{ id, step, objects }];
  });

/**
 * Finds the step that accounts for a missing object (O5.21). It names the object, in a manifest or in a Wait, or it exists to
 * create objects. What a request, a command, a Job or a person might do is not guessed. The functions are pure.
 */
import {
  ANY_KIND,
  isDeployingAction,
  isDeployingKind,
  listCreatedKinds,
} from '../../../api/plan/forecast/created-kinds.js';
import { isRollbackHook } from '../../../api/plan/order/hooks.js';
import type { NamedObject, PreflightFinding } from '../../core/finding.js';
import type { CheckedStep } from './checked-step.js';

/** Reasons that hold only as long as some object is missing, or present. */
const ABOUT_EXISTENCE: ReadonlySet<string> = new Set([
  'NotFound',
  'KindNotFound',
  'NothingSelected',
  'SecretNotFound',
  'PlanNotFound',
  'AlreadyExists',
]);

export const isAboutExistence = ({ reason }: PreflightFinding): boolean => ABOUT_EXISTENCE.has(reason);

/** What Kubernetes creates for the objects of these kinds. */
const OWNERS: Partial<Record<string, RegExp>> = {
  Pod: /^(Deployment|StatefulSet|DaemonSet|Job)$/,
  ReplicaSet: /^Deployment$/,
  Endpoints: /^Service$/,
  EndpointSlice: /^Service$/,
  PersistentVolumeClaim: /^StatefulSet$/,
  ServiceAccount: /^Namespace$/,
};

/**
 * @param before the steps that may run first, in order
 * @param nestedKinds what the nested plans that are not among `before` create, by name. Any other may create anything.
 */
export function findCreator(
  problem: PreflightFinding,
  own: CheckedStep,
  before: readonly CheckedStep[],
  nestedKinds: Record<string, string[]> = {},
): CheckedStep | undefined {
  const isSecret = problem.reason === 'SecretNotFound';
  return before.findLast((other) => {
    const { action } = other.step.body;
    const { server = own.result.server, writes } = other.result;
    if (isRollbackHook(action)) return false;
    const named = listNamedObjects(other, nestedKinds);
    if (isDeployingAction(action) || named.some(({ kind }) => kind === ANY_KIND || isDeployingKind(kind)))
      return true;
    // The Secrets of an action are in the plan's cluster, wherever it acts.
    if (isSecret) return named.some((object) => namesSecret(object, problem));
    if (server !== own.result.server) return false;
    const owners = OWNERS[problem.object?.kind ?? ''];
    if (owners && (action.type === 'Plan' || writes.some(({ object }) => owners.test(object.kind ?? ''))))
      return true;
    return named.some((object) => names(object, problem));
  });
}

/** The objects that a step creates, or for which it would have to wait. */
function listNamedObjects(
  { step, result: { writes, findings } }: CheckedStep,
  nestedKinds: Record<string, string[]>,
): NamedObject[] {
  const { action } = step.body;
  if (writes.length > 0)
    return (
      writes
        // A Patch creates no object, but it can add a key to a Secret.
        .filter(({ operation, object }) =>
          operation === 'Patch' ? object.kind === 'Secret' : operation !== 'Delete',
        )
        .map(({ object: { apiVersion, kind = '', metadata } }) => ({
          apiVersion,
          kind,
          name: metadata.name,
          namespace: metadata.namespace,
        }))
    );
  if (!findings.some(({ level, reason }) => level === 'untried' || reason === 'KindNotFound'))
    return action.wait === undefined ? [] : findings.flatMap(({ object }) => object ?? []);
  const plan = action.plan?.name ?? '';
  const kinds = Object.hasOwn(nestedKinds, plan) ? nestedKinds[plan] : undefined;
  return (kinds ?? listCreatedKinds(action)).map((kind) => ({ kind }));
}

function names(named: NamedObject, { reason, object }: PreflightFinding): boolean {
  const group = groupOf(object);
  if (reason === 'KindNotFound' && named.kind === 'CustomResourceDefinition')
    return group === undefined || named.name === undefined || named.name.endsWith(`.${group}`);
  return (
    named.kind === object?.kind &&
    mayEqual(groupOf(named), group) &&
    mayEqual(named.name, object.name) &&
    mayEqual(named.namespace, object.namespace)
  );
}

const groupOf = (object: NamedObject | undefined): string | undefined =>
  object?.apiVersion?.split('/').at(-2);

const mayEqual = (one: string | undefined, other: string | undefined): boolean =>
  !one || !other || one === other;

const namesSecret = ({ kind, name, namespace }: NamedObject, { message }: PreflightFinding): boolean =>
  kind === 'Secret' &&
  // oxlint-disable-next-line decisions/messages -- the failures of all actions name their Secret only in the text
  (name === undefined || message.split(/[\s,;]/).includes(`${namespace}/${name}`));

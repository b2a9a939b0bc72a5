/** Admission webhooks for an operator's kinds. */
import { ANNOTATIONS } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { Kind } from '../../api/task-flow/kind.js';
import { markKey, markOf } from '../../api/task-flow/marks.js';
import { definitionOf } from '../../api/task-flow/operator.js';
import type { Operator } from '../../api/task-flow/operator.js';
import { checkedSpec, problemOf } from '../../api/task-flow/read-spec.js';
import { subjectOf } from '../core/access.js';
import type { AskAccess } from '../core/access.js';
import { allowed, annotationPatch, refusedBy, responseTo } from '../core/review.js';
import type { ReviewRequest, ReviewResponse, Rules } from '../core/review.js';
import { differs, notTheBridge, PATHS, webhook } from '../webhook/configuration.js';
import type { ConfigurationOptions, Webhook, WebhookConfiguration } from '../webhook/configuration.js';

/** The name of an operator's webhook configurations, and the name prefix of its ServiceAccounts, Service and Secret. */
export const installationName = ({ name }: Operator): string => `${name}-operator`;

/**
 * Webhooks for kinds with flows fail open, because the worker repeats their checks. Webhooks for rescues fail closed,
 * because only admission knows who made the request.
 */
export function flowWebhooks(operator: Operator, options: ConfigurationOptions): WebhookConfiguration[] {
  const { rescue } = operator;
  const kinds = operator.definitions.map(({ kind }) => kind);
  const hook = (name: string, of: readonly Kind[], operations: string[], expression: string): Webhook => {
    const made = webhook(options, {
      name: `${name}.${rescue.group}`,
      path: name.startsWith('stamp') ? PATHS.stamp : PATHS.validate,
      kinds: of.map((kind) => ({ ...kind, scope: 'Namespaced' })),
      operations,
      failurePolicy: of.includes(rescue) ? 'Fail' : 'Ignore',
      timeoutSeconds: 5,
      matchConditions: [{ name, expression }],
    });
    // No namespace may opt out of the rescue webhooks, because the annotations on its rescues would still be trusted.
    return of.includes(rescue) ? { ...made, namespaceSelector: {} } : made;
  };
  const specIsNew = 'request.operation != "UPDATE" || object.spec != oldObject.spec';
  const forged = (...keys: string[]): string =>
    `${notTheBridge(options).expression} && (${keys.map(differs).join(' || ')})`;
  const configuration = (kind: string, webhooks: Webhook[]): WebhookConfiguration => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name: installationName(operator) },
    webhooks,
  });
  return [
    configuration('MutatingWebhookConfiguration', [
      hook('stamp', kinds, ['CREATE', 'UPDATE'], specIsNew),
      hook('stamp-rescue', [rescue], ['CREATE'], 'true'),
    ]),
    configuration('ValidatingWebhookConfiguration', [
      hook(
        'validate',
        kinds,
        ['CREATE', 'UPDATE', 'DELETE'],
        `${specIsNew} || ${forged(ANNOTATIONS.workflow)}`,
      ),
      hook(
        'validate-rescue',
        [rescue],
        ['CREATE', 'UPDATE'],
        `${specIsNew} || ${forged(markKey(rescue, 'requested-by'), markKey(rescue, 'target-uid'))}`,
      ),
    ]),
  ];
}

/** Handles the admission requests from {@link flowWebhooks}. */
export const flowRules =
  (operator: Operator, mayDo: AskAccess): Rules =>
  (path, request) => {
    const definition = definitionOf(operator, request.kind);
    if (path === PATHS.stamp)
      return definition === undefined ? stampRescue(operator, request) : fillDefaults(definition, request);
    if (path === PATHS.validate)
      return definition === undefined
        ? reviewRescue(operator, request, mayDo)
        : reviewObject(definition, request);
    return undefined;
  };

function fillDefaults(definition: Definition, { object }: ReviewRequest): ReviewResponse {
  const defaults = definition.admission?.defaults;
  if (object === undefined || defaults === undefined || !definition.kind.spec.safeParse(object.spec).success)
    return allowed();
  // Default the spec as it was sent, because parsing would drop fields that only the installed CRD defines.
  return {
    allowed: true,
    warnings: [],
    patch: [{ op: 'replace', path: '/spec', value: defaults(object.spec, object.metadata) }],
  };
}

function reviewObject(definition: Definition, { object, oldObject }: ReviewRequest): ReviewResponse {
  const { kind, admission, run } = definition;
  if (object === undefined) {
    if (markOf(kind, oldObject, 'ignore-deletion') !== 'true') return allowed();
    return refusedBy({
      reason: 'Protected',
      message: `the object is protected; remove the annotation ${markKey(kind, 'ignore-deletion')} first`,
    });
  }
  const { spec, problems } = checkedSpec(definition, object);
  if (oldObject === undefined) return responseTo(problems);
  const recorded = object.metadata.annotations?.[ANNOTATIONS.workflow];
  if (recorded !== undefined && recorded !== oldObject.metadata.annotations?.[ANNOTATIONS.workflow])
    return refusedBy({
      reason: 'Forged',
      message: `only the operator may set the annotation ${ANNOTATIONS.workflow}; other users may only remove it`,
    });
  if (canonicalJson(object.spec) === canonicalJson(oldObject.spec)) return allowed();
  if (problems.length > 0) return responseTo(problems);
  if (run !== undefined)
    return refusedBy({ reason: 'Immutable', message: 'the spec cannot be changed; create another object' });
  const old = checkedSpec(definition, oldObject);
  return responseTo(
    old.problems.length > 0 ? [] : (admission?.validateChange?.(spec, old.spec) ?? []).map(problemOf),
  );
}

function stampRescue({ rescue }: Operator, { object, user }: ReviewRequest): ReviewResponse {
  const stamps = { [markKey(rescue, 'requested-by')]: user, [markKey(rescue, 'target-uid')]: undefined };
  return { allowed: true, warnings: [], patch: object && annotationPatch(object, stamps) };
}

/** A rescue never lets a user do something that they lack permission to do on its target (F6.8). */
async function reviewRescue(
  operator: Operator,
  request: ReviewRequest,
  mayDo: AskAccess,
): Promise<ReviewResponse> {
  if (request.operation !== 'CREATE')
    return refusedBy({ reason: 'Immutable', message: 'a rescue cannot be changed; create another one' });
  const { data: spec } = operator.rescue.spec.safeParse(request.object?.spec);
  if (spec === undefined)
    return refusedBy({
      reason: 'Invalid',
      message: 'spec requires type, targetKind and targetResName, each at most 253 characters',
    });
  const kind = definitionOf(operator, spec.targetKind)?.kind;
  // The bridge rejects this rescue and reports that in its status.
  if (kind === undefined) return allowed();
  const { namespace, user } = request;
  // Abandoning an object also removes its protection and finalizers, so it requires `update` too.
  for (const verb of spec.type === 'delete' ? ['delete', 'update'] : ['update']) {
    if (
      await mayDo(subjectOf(request), {
        group: kind.group,
        resource: kind.plural,
        name: spec.targetResName,
        namespace,
        verb,
      })
    )
      continue;
    return refusedBy({
      reason: 'Forbidden',
      message: `a rescue of type ${spec.type} requires permission to ${verb} ${kind.kind} "${spec.targetResName}", which ${user} does not have`,
    });
  }
  return allowed();
}

/** Admission webhooks for an operator's kinds. */
import { ANNOTATIONS } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { FlowObject, Kind } from '../../api/task-flow/kind.js';
import { flowAnnotationKey, getFlowAnnotation } from '../../api/task-flow/annotations.js';
import { definitionOf } from '../../api/task-flow/operator.js';
import type { Operator } from '../../api/task-flow/operator.js';
import { parseFlowSpec, violationToProblem } from '../../api/task-flow/read-spec.js';
import { subjectOf } from '../core/admission/access.js';
import type { AccessChecker } from '../core/admission/access.js';
import {
  allowedResponse,
  annotationPatch,
  forbiddenResponse,
  responseForProblems,
} from '../core/admission/review.js';
import type { ReviewRequest, ReviewResponse, AdmissionRules } from '../core/admission/review.js';
import {
  annotationChangedExpression,
  excludeBridgeWrites,
  WEBHOOK_PATHS,
  buildWebhook,
} from '../webhook/configuration.js';
import type { WebhookConfigurationOptions, Webhook, WebhookConfiguration } from '../webhook/configuration.js';
import { collectWarnings } from './warnings.js';
import type { ReaderFactory } from './warnings.js';

/** The name of an operator's webhook configurations, and the name prefix of its ServiceAccounts, Service and Secret. */
export const operatorInstallationName = ({ name }: Operator): string => `${name}-operator`;

/**
 * Webhooks for kinds with flows fail open, because the worker repeats their checks. Webhooks for rescues fail closed,
 * because only admission knows who made the request.
 */
export function flowWebhooks(
  operator: Operator,
  options: WebhookConfigurationOptions,
): WebhookConfiguration[] {
  const { rescue } = operator;
  const kinds = operator.definitions.map(({ kind }) => kind);
  const hook = (name: string, of: readonly Kind[], operations: string[], expression: string): Webhook => {
    const base = buildWebhook(options, {
      name: `${name}.${rescue.group}`,
      path: name.startsWith('stamp') ? WEBHOOK_PATHS.stamp : WEBHOOK_PATHS.validate,
      kinds: of.map((kind) => ({ ...kind, scope: 'Namespaced' })),
      operations,
      failurePolicy: of.includes(rescue) ? 'Fail' : 'Ignore',
      timeoutSeconds: 5,
      matchConditions: [{ name, expression }],
    });
    // No namespace may opt out of the rescue webhooks, because the annotations on its rescues would still be trusted.
    return of.includes(rescue) ? { ...base, namespaceSelector: {} } : base;
  };
  const specIsNew = 'request.operation != "UPDATE" || object.spec != oldObject.spec';
  const forged = (...keys: string[]): string =>
    `${excludeBridgeWrites(options).expression} && (${keys.map(annotationChangedExpression).join(' || ')})`;
  const configuration = (kind: string, webhooks: Webhook[]): WebhookConfiguration => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name: operatorInstallationName(operator) },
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
        `${specIsNew} || ${forged(flowAnnotationKey(rescue, 'requested-by'), flowAnnotationKey(rescue, 'target-uid'))}`,
      ),
    ]),
  ];
}

/** Handles the admission requests from {@link flowWebhooks}. */
export const flowRules =
  (operator: Operator, checkAccess: AccessChecker, createReader: ReaderFactory): AdmissionRules =>
  (path, request) => {
    const definition = definitionOf(operator, request.kind);
    if (path === WEBHOOK_PATHS.stamp)
      return definition === undefined ? stampRescue(operator, request) : fillDefaults(definition, request);
    if (path === WEBHOOK_PATHS.validate)
      return definition === undefined
        ? reviewRescue(operator, request, checkAccess)
        : reviewWithWarnings(definition, request, createReader);
    return undefined;
  };

function fillDefaults(definition: Definition, { object }: ReviewRequest): ReviewResponse {
  const defaults = definition.admission?.defaults;
  if (object === undefined || defaults === undefined || !definition.kind.spec.safeParse(object.spec).success)
    return allowedResponse();
  // Default the spec as it was sent, because parsing would drop fields that only the installed CRD defines.
  return {
    allowed: true,
    warnings: [],
    patch: [{ op: 'replace', path: '/spec', value: defaults(object.spec, object.metadata) }],
  };
}

async function reviewWithWarnings(
  definition: Definition,
  request: ReviewRequest,
  createReader: ReaderFactory,
): Promise<ReviewResponse> {
  const response = reviewObject(definition, request);
  const { object, oldObject, namespace } = request;
  if (
    !response.allowed ||
    object === undefined ||
    canonicalJson(object.spec) === canonicalJson(oldObject?.spec)
  )
    return response;
  return allowedResponse(await collectWarnings(definition, { object, namespace }, createReader));
}

function reviewObject(definition: Definition, { object, oldObject }: ReviewRequest): ReviewResponse {
  const { kind, admission, run } = definition;
  if (object === undefined) {
    if (getFlowAnnotation(kind, oldObject, 'ignore-deletion') !== 'true') return allowedResponse();
    return forbiddenResponse({
      reason: 'Protected',
      message: `the object is protected; remove the annotation ${flowAnnotationKey(kind, 'ignore-deletion')} first`,
    });
  }
  const { spec, problems } = parseFlowSpec(definition, object);
  if (oldObject === undefined) return responseForProblems(problems);
  const recorded = object.metadata.annotations?.[ANNOTATIONS.workflow];
  if (recorded !== undefined && recorded !== oldObject.metadata.annotations?.[ANNOTATIONS.workflow])
    return forbiddenResponse({
      reason: 'Forged',
      message: `only the operator may set the annotation ${ANNOTATIONS.workflow}; other users may only remove it`,
    });
  if (canonicalJson(object.spec) === canonicalJson(oldObject.spec)) return allowedResponse();
  if (problems.length > 0) return responseForProblems(problems);
  if (run !== undefined)
    return forbiddenResponse({
      reason: 'Immutable',
      message: 'the spec cannot be changed; create another object',
    });
  const old = parseFlowSpec(definition, oldObject);
  const status = oldObject.status as FlowObject['status'];
  return responseForProblems(
    old.problems.length > 0
      ? []
      : (admission?.validateChange?.(spec, old.spec, status) ?? []).map(violationToProblem),
  );
}

function stampRescue({ rescue }: Operator, { object, user }: ReviewRequest): ReviewResponse {
  const stamps = {
    [flowAnnotationKey(rescue, 'requested-by')]: user,
    [flowAnnotationKey(rescue, 'target-uid')]: undefined,
  };
  return { allowed: true, warnings: [], patch: object && annotationPatch(object, stamps) };
}

/** A rescue never lets a user do something that they lack permission to do on its target (F6.8). */
async function reviewRescue(
  operator: Operator,
  request: ReviewRequest,
  checkAccess: AccessChecker,
): Promise<ReviewResponse> {
  if (request.operation !== 'CREATE')
    return forbiddenResponse({
      reason: 'Immutable',
      message: 'a rescue cannot be changed; create another one',
    });
  const { data: spec } = operator.rescue.spec.safeParse(request.object?.spec);
  if (spec === undefined)
    return forbiddenResponse({
      reason: 'Invalid',
      message: 'spec requires type, targetKind and targetResName, each at most 253 characters',
    });
  const kind = definitionOf(operator, spec.targetKind)?.kind;
  // The bridge rejects this rescue and reports that in its status.
  if (kind === undefined) return allowedResponse();
  const { namespace, user } = request;
  // Abandoning an object also removes its protection and finalizers, so it requires `update` too.
  for (const verb of spec.type === 'delete' ? ['delete', 'update'] : ['update']) {
    if (
      await checkAccess(subjectOf(request), {
        group: kind.group,
        resource: kind.plural,
        name: spec.targetResName,
        namespace,
        verb,
      })
    )
      continue;
    return forbiddenResponse({
      reason: 'Forbidden',
      message: `a rescue of type ${spec.type} requires permission to ${verb} ${kind.kind} "${spec.targetResName}", which ${user} does not have`,
    });
  }
  return allowedResponse();
}

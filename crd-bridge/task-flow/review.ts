/** Admission webhooks for an operator's kinds. */
import { ANNOTATIONS } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import { asWarning } from '../../api/core/warning.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { FlowObject, Kind } from '../../api/task-flow/kind.js';
import {
  describeDeletionConsent,
  describeProtection,
  flowAnnotationKey,
  getFlowAnnotation,
  isProtected,
} from '../../api/task-flow/annotations.js';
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
import type {
  ReviewRequest,
  ReviewResponse,
  AdmissionRules,
  ReviewedObject,
} from '../core/admission/review.js';
import {
  annotationChangedExpression,
  excludeBridgeWrites,
  WEBHOOK_PATHS,
  buildWebhook,
} from '../webhook/configuration.js';
import type { WebhookConfigurationOptions, Webhook, WebhookConfiguration } from '../webhook/configuration.js';
import { reviewNamespaceDeletion } from './namespace-deletion.js';
import { collectWarnings, formatViolations, reviewDeletion } from './warnings.js';
import type { ReaderFactory } from './warnings.js';
import { reviewEdits } from '../../api/task-flow/edit-record.js';
import { listRuledAnnotations } from '../../api/task-flow/edit-rules.js';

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
  const ruledAnnotations = new Set(
    operator.definitions.flatMap(listRuledAnnotations).map((name) => `${rescue.group}/${name}`),
  );
  const configuration = (kind: string, webhooks: Webhook[]): WebhookConfiguration => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name: operatorInstallationName(operator) },
    webhooks,
  });
  return [
    configuration('MutatingWebhookConfiguration', [
      hook(
        'stamp',
        kinds,
        ['CREATE', 'UPDATE'],
        `${specIsNew} || ${forged(flowAnnotationKey(rescue, 'taken-by'), flowAnnotationKey(rescue, 'ignore-deletion'))}`,
      ),
      hook('stamp-rescue', [rescue], ['CREATE'], 'true'),
    ]),
    configuration('ValidatingWebhookConfiguration', [
      hook(
        'validate',
        kinds,
        ['CREATE', 'UPDATE', 'DELETE'],
        `${specIsNew} || ${forged(ANNOTATIONS.workflow, ...ruledAnnotations)}`,
      ),
      hook(
        'validate-rescue',
        [rescue],
        ['CREATE', 'UPDATE'],
        `${specIsNew} || ${forged(flowAnnotationKey(rescue, 'requested-by'), flowAnnotationKey(rescue, 'target-uid'))}`,
      ),
      // It fails open, or an operator that is down would keep every namespace of the cluster from being deleted.
      buildWebhook(options, {
        name: `validate-namespace.${rescue.group}`,
        path: WEBHOOK_PATHS.validate,
        kinds: [{ group: '', version: 'v1', plural: 'namespaces', scope: 'Cluster' }],
        operations: ['DELETE'],
        failurePolicy: 'Ignore',
        timeoutSeconds: 5,
        matchConditions: [
          { name: 'not-being-deleted', expression: '!has(oldObject.metadata.deletionTimestamp)' },
        ],
      }),
    ]),
  ];
}

/** Handles the admission requests from {@link flowWebhooks}. */
export const flowRules =
  (operator: Operator, checkAccess: AccessChecker, createReader: ReaderFactory): AdmissionRules =>
  (path, request) => {
    if (request.kind === 'Namespace' && path === WEBHOOK_PATHS.validate)
      return reviewNamespaceDeletion(operator, request.oldObject?.metadata.name ?? '', createReader);
    const definition = definitionOf(operator, request.kind);
    if (path === WEBHOOK_PATHS.stamp)
      return definition === undefined
        ? stampRescue(operator, request)
        : keepAnnotations(definition, request, fillDefaults(definition, request));
    if (path === WEBHOOK_PATHS.validate)
      return definition === undefined
        ? reviewRescue(operator, request, checkAccess)
        : reviewFlowObject(definition, request, createReader);
    return undefined;
  };

function fillDefaults(definition: Definition, { object, oldObject }: ReviewRequest): ReviewResponse {
  const defaults = definition.admission?.defaults;
  if (object === undefined || defaults === undefined || !definition.kind.spec.safeParse(object.spec).success)
    return allowedResponse();
  const old = definition.kind.spec.safeParse(oldObject?.spec).data;
  // Default the spec as it was sent, because parsing would drop fields that only the installed CRD defines.
  return {
    allowed: true,
    warnings: [],
    patch: [{ op: 'replace', path: '/spec', value: defaults(object.spec, object.metadata, old) }],
  };
}

/**
 * `kubectl replace` drops all annotations, but only the end of a run releases its locks (F8.2), and only the value
 * `false` ends a protection (F6.2).
 */
function keepAnnotations(
  { kind }: Definition,
  { object, oldObject }: ReviewRequest,
  response: ReviewResponse,
): ReviewResponse {
  if (object === undefined || !response.allowed) return response;
  const lock = getFlowAnnotation(kind, oldObject, 'taken-by');
  const keepsProtection =
    isProtected(kind, oldObject) &&
    !isProtected(kind, object) &&
    getFlowAnnotation(kind, object, 'ignore-deletion') !== 'false';
  const kept = annotationPatch(object, {
    ...(lock !== undefined && { [flowAnnotationKey(kind, 'taken-by')]: lock }),
    ...(keepsProtection && { [flowAnnotationKey(kind, 'ignore-deletion')]: 'true' }),
  });
  if (kept.length === 0) return response;
  const warning = `the object stays protected; to end that, ${describeDeletionConsent(kind, object)}`;
  return {
    ...response,
    warnings: keepsProtection ? [asWarning('ProtectionKept', warning)] : [],
    patch: [...(response.patch ?? []), ...kept],
  };
}

async function reviewFlowObject(
  definition: Definition,
  { object, oldObject, namespace, isForeground }: ReviewRequest,
  createReader: ReaderFactory,
): Promise<ReviewResponse> {
  const { kind } = definition;
  if (object === undefined) {
    if (oldObject === undefined) return allowedResponse();
    return isProtected(kind, oldObject)
      ? forbiddenResponse({ reason: 'Protected', message: describeProtection(kind, oldObject) })
      : reviewDeletion(definition, { object: oldObject, namespace, isForeground }, createReader);
  }
  const response =
    oldObject === undefined
      ? responseForProblems(parseFlowSpec(definition, object).problems)
      : reviewFlowUpdate(definition, object, oldObject);
  if (!response.allowed) return response;
  const isNewSpec = canonicalJson(object.spec) !== canonicalJson(oldObject?.spec);
  const warnings = isNewSpec ? await collectWarnings(definition, { object, namespace }, createReader) : [];
  return allowedResponse([...response.warnings, ...warnings]);
}

/** The part of the review of an update that reads no other object. */
export function reviewFlowUpdate(
  definition: Definition,
  object: ReviewedObject,
  oldObject: ReviewedObject,
): ReviewResponse {
  const recorded = object.metadata.annotations?.[ANNOTATIONS.workflow];
  if (recorded !== undefined && recorded !== oldObject.metadata.annotations?.[ANNOTATIONS.workflow])
    return forbiddenResponse({
      reason: 'Forged',
      message: `only the operator may set the annotation ${ANNOTATIONS.workflow}; other users may only remove it`,
    });
  const { spec, problems } = parseFlowSpec(definition, object);
  const isNewSpec = canonicalJson(object.spec) !== canonicalJson(oldObject.spec);
  if (problems.length > 0) return isNewSpec ? responseForProblems(problems) : allowedResponse();
  if (definition.run !== undefined && isNewSpec)
    return forbiddenResponse({
      reason: 'Immutable',
      message: 'the spec cannot be changed; create another object',
    });
  const old = parseFlowSpec(definition, oldObject);
  if (old.problems.length > 0) return allowedResponse();
  const status = oldObject.status as FlowObject['status'];
  const edits = reviewEdits(definition, { ...object, spec }, { ...oldObject, spec: old.spec, status });
  const violations = isNewSpec ? definition.admission?.validateChange?.(spec, old.spec, status) : undefined;
  const refusals = [...edits.refusals, ...(violations ?? [])];
  return refusals.length > 0
    ? responseForProblems(refusals.map(violationToProblem))
    : allowedResponse(formatViolations(edits.warnings).map((text) => asWarning('EditIgnored', text)));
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

/** The webhook configurations (docs/plans/admission.md#admission-webhooks). */
import { groupBy } from '../../api/core/group-by.js';
import { GROUP, LABELS } from '../../api/core/group.js';
import type { AdmissionGuard, KindDescriptor } from '../../api/core/kind-descriptor.js';
import type { KubeObject } from '../../kube/object.js';

/** How the API server reaches the bridge. */
export type WebhookEndpoint =
  | { kind: 'url'; url: string }
  | { kind: 'service'; namespace: string; name: string; port: number };

export interface WebhookConfigurationOptions {
  reach: WebhookEndpoint;
  /** User name of the bridge, whose own writes are not reviewed. */
  account: string;
  /** The CA bundle in PEM. Absent if another tool injects it. */
  caBundle?: string;
}

interface MatchCondition {
  name: string;
  expression: string;
}

/** The fields of a webhook that other modules use. */
export interface Webhook {
  name: string;
  clientConfig: { caBundle?: string };
  namespaceSelector?: object;
  rules?: object[];
  matchPolicy?: string;
  sideEffects?: string;
  admissionReviewVersions?: string[];
}

type Reviewed = Pick<KindDescriptor, 'group' | 'version' | 'plural' | 'scope' | 'foreign'>;

/** A ValidatingWebhookConfiguration or MutatingWebhookConfiguration. */
export interface WebhookConfiguration extends KubeObject {
  webhooks: Webhook[];
}

/** Name of both configurations. */
export const WEBHOOK_CONFIGURATION_NAME = 'drover';

/** The paths of the webhook server. */
export const WEBHOOK_PATHS = { validate: '/validate', stamp: '/stamp' } as const;

const TYPE = 'admissionregistration.k8s.io/v1';

/**
 * Builds both configurations for the reviewed kinds. Creates and updates fail closed, so that nothing runs unchecked
 * while no bridge is available. Deletions and cancels fail open, so that an unavailable bridge does not block users.
 * Status and metadata changes, the bridge's own writes and terminating objects are not reviewed. The exception is a
 * spec change to a kind that stays active while terminating.
 */
export function webhookConfigurations(
  options: WebhookConfigurationOptions,
  kinds: readonly KindDescriptor[],
): WebhookConfiguration[] {
  const metadata = { name: WEBHOOK_CONFIGURATION_NAME, labels: { 'app.kubernetes.io/name': 'drover' } };
  const reviewed = kinds.filter((kind) => kind.reviewed);
  const groups = [...groupBy(reviewed, ({ group }) => group)];
  return [
    {
      apiVersion: TYPE,
      kind: 'ValidatingWebhookConfiguration',
      metadata,
      webhooks: groups.flatMap(([group, own]) => [
        ...validating(options, group, own),
        ...own.flatMap(({ guards = [] }) => guards.map((guard) => guarding(options, group, guard))),
      ]),
    },
    {
      apiVersion: TYPE,
      kind: 'MutatingWebhookConfiguration',
      metadata,
      // If reinvoked, the webhook would mistake its own stamps for those of an earlier object. Validation rejects
      // changes that another webhook makes afterward.
      webhooks: groups
        .flatMap(([group, own]) => [
          ...mutating(options, group, own),
          ...own.flatMap((kind) => keeping(options, kind) ?? []),
        ])
        .map((entry) => ({ ...entry, reinvocationPolicy: 'Never' })),
    },
  ];
}

/** Excludes the bridge's own writes. */
export const excludeBridgeWrites = ({ account }: WebhookConfigurationOptions): MatchCondition => ({
  name: 'not-the-bridge',
  expression: `request.userInfo.username != ${JSON.stringify(account)}`,
});
const NOT_BEING_DELETED: MatchCondition = {
  name: 'not-being-deleted',
  expression: '!has(object.metadata.deletionTimestamp)',
};

function validating(
  options: WebhookConfigurationOptions,
  group: string,
  kinds: readonly KindDescriptor[],
): Webhook[] {
  // A kind that accepts manual requests stays active while terminating, and acts on its current spec.
  const isActiveWhileTerminating = kinds.some(({ stamps }) => (stamps?.requests ?? []).length > 0);
  return [
    buildWebhook(options, {
      name: `validate.${group}`,
      path: WEBHOOK_PATHS.validate,
      operations: ['CREATE', 'UPDATE'],
      kinds,
      failurePolicy: 'Fail',
      timeoutSeconds: 5,
      matchConditions: [
        excludeBridgeWrites(options),
        ...(isActiveWhileTerminating ? [] : [NOT_BEING_DELETED]),
        {
          name: 'spec-is-new',
          expression:
            'request.operation != "UPDATE" || object.metadata.generation != oldObject.metadata.generation',
        },
      ],
    }),
    buildWebhook(options, {
      name: `protect.${group}`,
      path: WEBHOOK_PATHS.validate,
      operations: ['DELETE'],
      kinds,
      failurePolicy: 'Ignore',
      timeoutSeconds: 3,
      matchConditions: [excludeBridgeWrites(options)],
    }),
  ];
}

function guarding(options: WebhookConfigurationOptions, owner: string, guard: AdmissionGuard): Webhook {
  const [group = '', version = ''] = guard.apiVersion.split('/');
  return buildWebhook(options, {
    name: `guard-${guard.name}.${owner}`,
    path: WEBHOOK_PATHS.validate,
    operations: [...guard.operations],
    kinds: guard.resources.map((plural) => ({ group, version, plural, scope: 'Namespaced' })),
    failurePolicy: 'Ignore',
    timeoutSeconds: 3,
    matchConditions: [...guard.matchConditions],
  });
}

/**
 * A stamped kind has two webhooks: one fails closed for annotations that could be forged, and one fails open for
 * cancels.
 */
function mutating(
  options: WebhookConfigurationOptions,
  group: string,
  kinds: readonly KindDescriptor[],
): Webhook[] {
  return kinds.flatMap((kind) => {
    if (kind.stamps === undefined) return [];
    const { guarded, cancel, requests = [], onSpecChange } = kind.stamps;
    const forged = [
      ...[...guarded, ...requests].map(annotationChangedExpression),
      // The API server increments the generation only after the mutating webhooks have run.
      ...(onSpecChange === true ? ['!has(object.spec) || object.spec != oldObject.spec'] : []),
    ].join(' || ');
    const common = { path: WEBHOOK_PATHS.stamp, kinds: [kind], timeoutSeconds: 3 };
    // The first stamped kind gets the unqualified name.
    const suffix =
      kind === kinds.find(({ stamps }) => stamps !== undefined) ? group : `${kind.plural}.${group}`;
    const stamp = buildWebhook(options, {
      ...common,
      name: `stamp.${suffix}`,
      operations: ['CREATE', 'UPDATE'],
      failurePolicy: 'Fail',
      matchConditions: [
        excludeBridgeWrites(options),
        // A terminating object can still receive manual requests.
        ...(requests.length > 0 ? [] : [NOT_BEING_DELETED]),
        // On an update, only approval answers and forgery attempts change these annotations.
        { name: 'new-answered-or-forged', expression: `request.operation != "UPDATE" || ${forged}` },
      ],
    });
    if (cancel === undefined) return [stamp];
    return [
      stamp,
      buildWebhook(options, {
        ...common,
        name: `stamp-cancel.${suffix}`,
        operations: ['UPDATE'],
        failurePolicy: 'Ignore',
        matchConditions: [
          excludeBridgeWrites(options),
          NOT_BEING_DELETED,
          { name: 'cancel-changes', expression: `(${annotationChangedExpression(cancel)}) && !(${forged})` },
        ],
      }),
    ];
  });
}

function keeping(options: WebhookConfigurationOptions, kind: KindDescriptor): Webhook | undefined {
  const { keptAnnotation, plural, group } = kind;
  if (keptAnnotation === undefined) return undefined;
  const expression = `${hasAnnotation('oldObject', keptAnnotation)} && !(${hasAnnotation('object', keptAnnotation)})`;
  return buildWebhook(options, {
    name: `keep.${plural}.${group}`,
    path: WEBHOOK_PATHS.stamp,
    operations: ['UPDATE'],
    kinds: [kind],
    failurePolicy: 'Fail',
    timeoutSeconds: 3,
    matchConditions: [{ name: 'annotation-is-dropped', expression }],
  });
}

const hasAnnotation = (object: string, annotation: string): string =>
  `has(${object}.metadata.annotations) && "${annotation}" in ${object}.metadata.annotations`;

/**
 * Builds a CEL expression that is true if an annotation has changed. An empty annotation differs from a missing one.
 */
export function annotationChangedExpression(annotation: string): string {
  const value = (object: string): string =>
    `(${hasAnnotation(object, annotation)} ? "=" + ${object}.metadata.annotations["${annotation}"] : "")`;
  return `${value('object')} != ${value('oldObject')}`;
}

export function buildWebhook(
  options: WebhookConfigurationOptions,
  entry: {
    name: string;
    path: string;
    operations: string[];
    kinds: readonly Reviewed[];
    failurePolicy: 'Fail' | 'Ignore';
    timeoutSeconds: number;
    matchConditions: MatchCondition[];
  },
): Webhook {
  const { reach, caBundle } = options;
  const { path, operations, kinds, matchConditions, ...rest } = entry;
  return {
    ...rest,
    // Another project's kinds worked without Drover, and must keep working while no bridge is available.
    ...(kinds.some(({ foreign }) => foreign !== undefined) && { failurePolicy: 'Ignore' }),
    clientConfig: {
      ...(reach.kind === 'url'
        ? { url: `${reach.url.replace(/\/+$/, '')}${path}` }
        : { service: { namespace: reach.namespace, name: reach.name, port: reach.port, path } }),
      ...(caBundle !== undefined && { caBundle: Buffer.from(caBundle).toString('base64') }),
    },
    rules: rulesFor(kinds, operations),
    ...(matchConditions.length > 0 && { matchConditions }),
    namespaceSelector: {
      matchExpressions: [{ key: LABELS.admission, operator: 'NotIn', values: ['disabled'] }],
    },
    matchPolicy: 'Equivalent',
    // The deletion of an execution can create a copy of it.
    sideEffects: entry.name === `protect.${GROUP}` ? 'NoneOnDryRun' : 'None',
    admissionReviewVersions: ['v1'],
  };
}

/** Namespaced and cluster-scoped kinds get separate rules, because a rule's scope applies to all its resources. */
function rulesFor(kinds: readonly Reviewed[], operations: string[]): object[] {
  return [...groupBy(kinds, ({ scope, version }) => `${scope} ${version}`).values()].flatMap((own) =>
    own.slice(0, 1).map(({ group, version, scope }) => ({
      apiGroups: [group],
      apiVersions: [version],
      operations,
      resources: own.map(({ plural }) => plural),
      scope,
    })),
  );
}

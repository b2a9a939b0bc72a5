import { z } from 'zod';
import { objectReferenceSchema } from '../../core/schema.js';
import { operationField } from '../schema/common.js';
import { isObject } from '../../core/json.js';
import { flattenManifests } from '../../core/documents/manifest.js';
import { KEEP_OMITTED_ITEMS_HINT, findNamedLists } from '../../core/documents/named-lists.js';
import type { Problem } from '../../core/problem.js';
import type { Policy } from '../policy.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { renderDocuments, renderString } from '../template/render.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { adviseOnRequestKind, adviseOnServerFields } from '../validate/manifest-advice.js';
import { isLabel, MAX_NAME_LENGTH } from '../validate/names.js';
import {
  blankScope,
  isSample,
  isTemplated,
  renderSample,
  tryRenderSample,
  withoutBlanks,
} from '../validate/sample.js';
import { checkStringMaps } from '../validate/string-maps.js';
import type { ActionDescriptor, FieldPolicyResult, WrittenObject } from './descriptor.js';
import { resolvePatchType } from './patch-type.js';
import { labelSelectorSchema } from '../schema/actions/label-selector.js';
import {
  findOperationMismatch,
  findSelectorManifestProblem,
  findSubresourceProblem,
  withName,
} from '../validate/manifest-parts.js';
import { checkOutputSource } from '../validate/output-source.js';
import { checkSelector, summarizeSelector } from '../validate/selector.js';

const OPERATIONS = ['Create', 'Apply', 'Patch', 'Replace', 'Delete'] as const;

const resourceActionSchema = z
  .object({
    operation: operationField(OPERATIONS),
    manifest: z.string().min(1).describe('One or more Kubernetes objects in YAML.'),
    selector: labelSelectorSchema
      .optional()
      .describe(
        "Apply, Patch or Delete: acts on every object with these labels in the manifest's namespace. The manifest is then one object without a name.",
      ),
    allowEmpty: z
      .boolean()
      .optional()
      .describe(
        'With selector: the action succeeds if no object matches. A Patch without one leaves out the objects that do not exist (default false).',
      ),
    subresource: z
      .enum(['status', 'scale'])
      .optional()
      .describe(
        "Apply or Patch: writes the manifest's status, or its spec.replicas, through that subresource.",
      ),
    onlyIfStopped: z
      .boolean()
      .optional()
      .describe('With subresource scale: a workload that has replicas keeps their number (default false).'),
    keepClaims: z
      .boolean()
      .optional()
      .describe(
        'With false, the action and its undo may delete bound claims, also through an owner, a Namespace or a retention policy (default true).',
      ),
    onConflict: z
      .enum(['Fail', 'Overwrite', 'Skip'])
      .optional()
      .describe(
        'What the automatic undo does with an object that another client has changed since: Fail (default), Overwrite the change, or Skip the object.',
      ),
    readBack: z
      .boolean()
      .optional()
      .describe('false: the write is not meant to last, so EffectsHold ignores it (default true).'),
    force: z
      .boolean()
      .optional()
      .describe(
        'Apply only. true (default): take over and report fields owned by other managers; false: fail on a conflict.',
      ),
    patchType: z
      .enum(['merge', 'strategic'])
      .optional()
      .describe(
        'Patch only. strategic: list items are merged as by kubectl patch (only for built-in kinds, and their default); merge: lists are replaced whole (the default for custom resources).',
      ),
    gracePeriodSeconds: z
      .int()
      .min(0)
      .optional()
      .describe(
        "Delete only. Replaces a pod's grace period. With 0, a pod on a dead node is removed at once, although it may still be running.",
      ),
    fieldValidation: z
      .enum(['Strict', 'Warn'])
      .optional()
      .describe(
        'How unknown fields are handled. Strict (default): the action fails; Warn: they are dropped.',
      ),
  })
  .describe('Kubernetes objects of any kind.');
/** KubernetesResource action (bcs-drplan-controller: KubernetesResourceAction). */
export type KubernetesResourceAction = z.infer<typeof resourceActionSchema>;

/** KubernetesResource: writes objects of any kind, in the local cluster or a remote one. */
export const kubernetesResource = {
  field: 'resource',
  schema: resourceActionSchema,
  title: 'The objects (type KubernetesResource).',
  preflight: 'writes',
  operations: OPERATIONS,
  undoesPatch: true,
  resultVariables: () => ['object', 'objects'],
  summary: summarizeResource,
  creates: true,
  targetable: true,
  reference: 'resourceRef',
  outputs: {
    resourceRef: objectReferenceSchema
      .optional()
      .describe('The object that was written, if there is just one.'),
    resourceRefs: z
      .array(objectReferenceSchema)
      .max(256)
      .optional()
      .describe('The objects that were written.'),
  },
  manifest: 'manifest',
  check: checkResource,
  refusals: checkResourcePolicy,
  objects: listWrittenObjects,
  carriesSecret: ({ manifest }) => SECRET_KIND.test(manifest),
} as const satisfies ActionDescriptor<KubernetesResourceAction>;

/** Validates a KubernetesResource action: the manifest must be YAML, and every document must identify an object. */
function checkResource(resource: KubernetesResourceAction, step: StepFields, path: string): Problem[] {
  const where = `${path}.manifest`;
  const { manifest } = resource;
  const sample = tryRenderSample(where, [manifest], (scope) =>
    flattenManifests(renderDocuments(manifest, scope)),
  );
  if ('problems' in sample) return sample.problems;
  const objects = withStandInName(sample.value, resource);
  const operation = resource.operation || 'Create';
  const hasPlaceholder = isTemplated(operation);
  return [
    ...checkDocuments(objects, where),
    ...checkSelection(resource, sample.value, path),
    ...checkSubresource(resource, objects, where),
    ...(resource.onlyIfStopped === true && resource.subresource !== 'scale'
      ? [error(`${path}.onlyIfStopped`, 'InvalidField', 'applies only with subresource scale; remove it')]
      : []),
    ...checkOutputSource(step, objects.filter(isObject), where),
    ...checkNames(manifest, objects, where),
    ...warnAboutUnusableParts(objects, operation, where),
    ...(operation === 'Delete' ? [] : checkValues(objects, where)),
    ...(operation === 'Patch' ? warnAboutReplacedLists(resource, objects, where) : []),
    ...(hasPlaceholder ? [] : checkOperationFields(resource, operation, path)),
  ];
}

/** Lets the checks for named objects run on the manifest of a selector. */
const withStandInName = (documents: unknown[], { selector }: KubernetesResourceAction): unknown[] =>
  selector === undefined ? documents : documents.map((document) => withName(document, 'selected'));

function checkSelection(
  { selector, allowEmpty, operation }: KubernetesResourceAction,
  documents: readonly unknown[],
  path: string,
): Problem[] {
  if (selector === undefined) {
    return allowEmpty === undefined || operation === 'Patch'
      ? []
      : [error(`${path}.allowEmpty`, 'InvalidField', 'applies only with selector or to a Patch; remove it')];
  }
  const problem = findSelectorManifestProblem(documents);
  return [
    ...checkSelector(selector, `${path}.selector`),
    ...(problem === undefined ? [] : [error(`${path}.manifest`, 'InvalidManifest', problem)]),
  ];
}

function checkSubresource(
  { subresource }: KubernetesResourceAction,
  objects: readonly unknown[],
  path: string,
): Problem[] {
  return objects.flatMap((object, index) => {
    const problem = subresource && isObject(object) ? findSubresourceProblem(object, subresource) : undefined;
    return problem === undefined
      ? []
      : [error(path, 'InvalidManifest', documentPrefix(objects, index) + problem)];
  });
}

function summarizeResource({
  selector,
  subresource,
  onlyIfStopped,
  onConflict,
}: KubernetesResourceAction): string {
  return [
    ...(selector === undefined ? [] : [`all with ${summarizeSelector(selector)}`]),
    ...(subresource === undefined ? [] : [`subresource ${subresource}`]),
    ...(onlyIfStopped === true ? ['only if stopped'] : []),
    ...(onConflict === undefined ? [] : [`on conflict ${onConflict}`]),
  ].join('; ');
}

/** Reports fields that do not fit the chosen operation. */
function checkOperationFields(
  resource: KubernetesResourceAction,
  operation: string,
  path: string,
): Problem[] {
  const owners = { force: 'Apply', patchType: 'Patch', gracePeriodSeconds: 'Delete' } as const;
  const problems = Object.entries(owners).flatMap(([field, owner]) =>
    resource[field as keyof typeof owners] === undefined || operation === owner
      ? []
      : [
          warning(
            `${path}.${field}`,
            'IgnoredField',
            `has no effect on ${operation}; it applies only to ${owner}`,
          ),
        ],
  );
  if (resource.fieldValidation !== undefined && operation === 'Delete') {
    problems.push(warning(`${path}.fieldValidation`, 'IgnoredField', 'has no effect on Delete'));
  }
  const mismatch = findOperationMismatch({ ...resource, operation });
  return mismatch === undefined
    ? problems
    : [...problems, error(`${path}.${mismatch.field}`, 'InvalidField', mismatch.message)];
}

/** The message prefix that identifies one document in a multi-document manifest. */
const documentPrefix = (objects: readonly unknown[], index: number): string =>
  objects.length > 1 ? `document ${index + 1}: ` : '';

const checkValues = (objects: readonly unknown[], path: string): Problem[] =>
  objects.flatMap((object, index) =>
    isObject(object) ? checkStringMaps(object, documentPrefix(objects, index), path) : [],
  );

/** These are warnings, because an error would invalidate a stored plan whose other actions work. */
function warnAboutUnusableParts(objects: readonly unknown[], operation: string, path: string): Problem[] {
  return objects.flatMap((object, index) => {
    if (!isObject(object)) return [];
    const advice = {
      SubresourceKind: adviseOnRequestKind(object.apiVersion, object.kind),
      ServerField: adviseOnServerFields(object, operation),
    };
    return (['SubresourceKind', 'ServerField'] as const).flatMap((code) =>
      advice[code] === undefined
        ? []
        : [warning(path, code, `${documentPrefix(objects, index)}${advice[code]}`)],
    );
  });
}

/** A merge patch replaces a list as a whole, so anything that the patch omits from the list is lost. */
function warnAboutReplacedLists(
  resource: KubernetesResourceAction,
  objects: readonly unknown[],
  path: string,
): Problem[] {
  const isMerge = (object: unknown): boolean =>
    isObject(object) && resolvePatchType(resource, object.apiVersion) === 'merge';
  return objects.flatMap((object, index) =>
    (isMerge(object) ? findNamedLists(object) : []).map((list) => {
      const names = list.names.map((name) => (isSample(name) ? 'a placeholder' : JSON.stringify(name)));
      const message = `${documentPrefix(objects, index)}${list.path} replaces the whole list: items other than ${names.join(', ')}, and any of their fields omitted here, are lost; ${KEEP_OMITTED_ITEMS_HINT}`;
      return warning(path, 'ReplacesList', message);
    }),
  );
}

function checkDocuments(documents: readonly unknown[], path: string): Problem[] {
  if (documents.length === 0) {
    return [error(path, 'InvalidManifest', 'contains no object; specify apiVersion, kind and metadata.name')];
  }
  const seen = new Set<string>();
  return documents.flatMap((document, index) => {
    const which = documentPrefix(documents, index);
    if (!isObject(document)) {
      return [
        error(
          path,
          'InvalidManifest',
          `${which}is ${formatFieldValue(document)}; must be a Kubernetes object`,
        ),
      ];
    }
    const problems = checkIdentity(document, which, path);
    const key = identityOf(document);
    if (key !== undefined && seen.has(key)) {
      problems.push(error(path, 'InvalidManifest', `${which}duplicates ${key}; list each object only once`));
    }
    if (key !== undefined) seen.add(key);
    return problems;
  });
}

function checkIdentity(document: Record<string, unknown>, which: string, path: string): Problem[] {
  const problems: Problem[] = [];
  const metadata = isObject(document.metadata) ? document.metadata : {};
  const fields: [string, unknown][] = [
    ['apiVersion', document.apiVersion],
    ['kind', document.kind],
    ['metadata.name', metadata.name],
  ];
  for (const [field, value] of fields) {
    if (typeof value === 'string' && value !== '') continue;
    const hint =
      field === 'metadata.name' && metadata.generateName !== undefined
        ? '; generateName is not supported, because a retry must be able to find the object'
        : '';
    problems.push(
      error(
        path,
        'InvalidManifest',
        `${which}${field} is ${formatFieldValue(value)}; must be a string${hint}`,
      ),
    );
  }
  return problems;
}

/** Kinds (as `apiVersion/kind`) whose names must be DNS labels. */
const LABEL_NAMED: ReadonlySet<unknown> = new Set(['v1/Namespace', 'v1/Service']);

/**
 * Reports names that the API server rejects for every kind. For a name with placeholders, only the literal part is
 * checked.
 */
function checkNames(manifest: string, documents: readonly unknown[], path: string): Problem[] {
  const objects = documents.map((document) => (isObject(document) ? document : {}));
  const hasPlaceholder = objects.some(
    ({ metadata }) => isObject(metadata) && (isSample(metadata.name) || isSample(metadata.namespace)),
  );
  const written = hasPlaceholder ? flattenManifests(renderDocuments(manifest, blankScope([manifest]))) : [];
  return objects.flatMap(({ apiVersion, kind, metadata }, index) => {
    if (!isObject(metadata)) return [];
    const which = documentPrefix(objects, index);
    const own = written[index];
    const blank = isObject(own) && isObject(own.metadata) ? own.metadata : {};
    const isLabelNamed = LABEL_NAMED.has(`${String(apiVersion)}/${String(kind)}`);
    const fields = [
      ['name', isLabelNamed ? 'label' : 'segment'],
      ['namespace', 'label'],
    ] as const;
    return fields.flatMap(([field, form]): Problem[] => {
      const name = metadata[field];
      if (typeof name !== 'string' || name === '') return [];
      const problem = isSample(name)
        ? findTemplatedNameProblem(blank[field], form)
        : findNameProblem(name, form);
      if (problem === undefined) return [];
      return [
        error(path, 'InvalidName', `${which}metadata.${field} is ${formatFieldValue(name)}; ${problem}`),
      ];
    });
  });
}

type NameForm = 'label' | 'segment';

const maxNameLength = (form: NameForm): number => MAX_NAME_LENGTH[form === 'label' ? 'label' : 'subdomain'];

/** Allowed characters vary by kind, but no name may alter the path of an API request. */
function findNameProblem(name: string, form: NameForm): string | undefined {
  const max = maxNameLength(form);
  if (name.length > max) return `it has ${name.length} characters, but the limit is ${max}: shorten it`;
  if (form === 'label')
    return isLabel(name) ? undefined : 'it may contain only lowercase letters, digits and "-"';
  return /^\.\.?$|[/%]/.test(name) ? 'a name cannot be "." or ".." or contain "/" or "%"' : undefined;
}

function findTemplatedNameProblem(blank: unknown, form: NameForm): string | undefined {
  const fixed = typeof blank === 'string' ? withoutBlanks(blank).length : 0;
  const max = maxNameLength(form);
  if (fixed <= max) return undefined;
  return `it has ${fixed} characters excluding placeholders, but the limit is ${max}: shorten it`;
}

function identityOf(document: Record<string, unknown>): string | undefined {
  const metadata = isObject(document.metadata) ? document.metadata : {};
  const parts = [document.apiVersion, document.kind, metadata.namespace ?? '', metadata.name];
  if (!parts.every((part) => typeof part === 'string' && !isSample(part))) return undefined;
  const [apiVersion, kind, namespace, name] = parts as string[];
  return `${apiVersion}/${kind} ${namespace === '' ? '' : `${namespace}/`}${name}`;
}

function sampleObjects(resource: KubernetesResourceAction): unknown[] {
  const { manifest } = resource;
  const documents = renderSample([manifest], (scope) => flattenManifests(renderDocuments(manifest, scope)));
  return withStandInName(documents ?? [], resource);
}

function checkResourcePolicy(
  resource: KubernetesResourceAction,
  policy: Policy,
  planNamespace: string,
): FieldPolicyResult[] {
  const { operation: written } = resource;
  const operation = renderSample([written ?? ''], (scope) => renderString(written || 'Create', scope));
  return sampleObjects(resource)
    .filter(isObject)
    .map((object) => {
      const metadata = isObject(object.metadata) ? object.metadata : {};
      // Only the cluster knows which kinds are cluster-scoped, so an object without a namespace is checked again at run
      // time.
      return {
        at: 'resource.manifest',
        why: policy.refuseObject(
          { ...object, metadata: { namespace: planNamespace, ...metadata } },
          operation,
        ),
      };
    });
}

function listWrittenObjects(resource: KubernetesResourceAction, path: string): WrittenObject[] {
  const { operation, fieldValidation, subresource } = resource;
  // A custom resource can keep its replica count in any field.
  if (operation === 'Delete' || subresource === 'scale') return [];
  const objects = sampleObjects(resource);
  const mayPatch = operation === 'Patch' || isTemplated(operation ?? '');
  return objects.filter(isObject).map((object, index) => ({
    path: `${path}.manifest`,
    which: documentPrefix(objects, index),
    object,
    isLenient: fieldValidation === 'Warn',
    isStrategic: mayPatch && resolvePatchType(resource, object.apiVersion) === 'strategic',
  }));
}

const SECRET_KIND = /(^|\n|[{,])\s*["']?kind["']?\s*:\s*["']?Secret\b/;

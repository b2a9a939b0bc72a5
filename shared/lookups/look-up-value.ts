/** Reads a parameter value from an object in the cluster (S1.23). */
import { isObject } from '../../api/core/json.js';
import { findByPath, readJsonPath } from '../../api/core/expressions/json-path.js';
import type { ResolvedValue } from '../../api/plan/snapshot/snapshot-types.js';
import type { ManifestRef } from '../../api/plan/template/value-from.js';
import type { Scalar } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import { isRetryable, KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { listPages } from '../../kube/pages.js';
import { rejectStart } from '../../api/plan/runs/start-rejected.js';

const LET_BRIDGE_IMPERSONATE =
  "grant the bridge permission to impersonate it, with parameterValues: true for this namespace in the chart's planNamespaces, or as in deploy/rbac/plan-namespace.yaml of the Drover package";

/** Maximum number of objects that a selector may match. More is most likely a mistake. */
const MAX_MATCHES = 5000;
/** Maximum number of names listed when several objects match but only one is expected. */
const MAX_LISTED_MATCHES = 5;
/** Maximum length of a value, in characters. */
export const MAX_VALUE_CHARACTERS = 4096;

/** The same for the list of `select: All`. */
const MAX_LIST_CHARACTERS = 65_536;

export interface LookupContext {
  /** A client that impersonates the run's identity. */
  kube: KubeClient;
  /** The identity of {@link kube}, for messages. */
  identity: string;
}

/** A value and its source. */
export interface FoundValue {
  value: Scalar;
  source: Pick<ResolvedValue, 'from' | 'uid' | 'resourceVersion'>;
  /** Set if the reference has no `select` and its matches differ. The value is then that of the newest. */
  ambiguity?: string | undefined;
}

/**
 * Finds the object that a reference names or selects, and reads one value from it.
 *
 * @param ref the reference, with placeholders already rendered
 * @param paramLabel the parameter's name as it appears in messages
 * @throws StartRejectedError `ValueNotFound`, `ValueAmbiguous`, `ValueInvalid`, `ValueForbidden` or `SecretRefused`;
 *   `KubeError` if a retry may succeed
 */
export async function lookUpValue(
  ref: ManifestRef,
  context: LookupContext,
  paramLabel: string,
): Promise<FoundValue> {
  if (ref.select === 'All') return toList(await lookUpEveryValue(ref, context, paramLabel), ref, paramLabel);
  const { object, ambiguity } = await selectByAge(findObjects(ref, context, paramLabel), ref, paramLabel);
  const found = readValues(object, ref, paramLabel);
  // Several values are joined as kubectl prints them.
  const value = found.length === 1 ? (found[0] as Scalar) : found.join(' ');
  if (String(value).length > MAX_VALUE_CHARACTERS) {
    return rejectStart(
      'ValueInvalid',
      `${paramLabel}: ${describeObject(object, ref)} has ${String(value).length} characters at ${ref.jsonPath}; the maximum is ${MAX_VALUE_CHARACTERS}`,
    );
  }
  return { value, source: sourceOf(object, ref), ambiguity };
}

/** Reads every value of every match, in the order of their names. It throws if one of them has no value. */
export async function lookUpEveryValue(
  ref: ManifestRef,
  context: LookupContext,
  paramLabel: string,
): Promise<FoundValue[]> {
  const values: FoundValue[] = [];
  for await (const page of findObjects(ref, context, paramLabel)) {
    for (const object of page)
      values.push(
        ...readValues(object, ref, paramLabel).map((value) => ({ value, source: sourceOf(object, ref) })),
      );
  }
  return values.length > 0 ? values : rejectNoMatch(ref, paramLabel);
}

function toList(found: readonly FoundValue[], ref: ManifestRef, paramLabel: string): FoundValue {
  const value = JSON.stringify([...new Set(found.map((one) => one.value))]);
  if (value.length > MAX_LIST_CHARACTERS)
    return rejectStart(
      'ValueInvalid',
      `${paramLabel}: the ${found.length} values have ${value.length} characters; the maximum is ${MAX_LIST_CHARACTERS}`,
    );
  const from = `${ref.apiVersion} ${describeSelection(ref)} ${ref.jsonPath}`;
  return { value, source: (ref.name ? found[0]?.source : undefined) ?? { from } };
}

const describeObject = ({ metadata: { name, namespace } }: KubeObject, { kind }: ManifestRef): string =>
  `${kind} "${namespace === undefined ? '' : `${namespace}/`}${name}"`;

const describeSelection = ({ kind, labelSelector = '', namespace = '' }: ManifestRef): string =>
  `${kind}s${labelSelector === '' ? '' : ` with ${labelSelector}`} in namespace "${namespace}"`;

const rejectNoMatch = (ref: ManifestRef, paramLabel: string): never =>
  rejectStart('ValueNotFound', `${paramLabel}: ${describeSelection(ref)}: none found; nothing was started`);

const sourceOf = (object: KubeObject, ref: ManifestRef): FoundValue['source'] => ({
  from: `${ref.apiVersion} ${describeObject(object, ref)} ${ref.jsonPath}`,
  uid: object.metadata.uid,
  resourceVersion: object.metadata.resourceVersion,
});

function readValues(object: KubeObject, ref: ManifestRef, paramLabel: string): Scalar[] {
  const objectLabel = describeObject(object, ref);
  const path = readJsonPath(ref.jsonPath);
  if (!path.ok) return rejectStart('InvalidField', `${paramLabel}: jsonPath ${path.problem}`);
  const found = findByPath(path.steps, object).filter((value) => value !== undefined && value !== null);
  if (found.length === 0 || found.every((value) => value === '')) {
    return rejectStart(
      'ValueNotFound',
      `${paramLabel}: ${objectLabel} has no value at ${ref.jsonPath}; nothing was started`,
    );
  }
  if (found.some((value) => Array.isArray(value) || isObject(value))) {
    return rejectStart(
      'ValueInvalid',
      `${paramLabel}: ${objectLabel} has an object or a list at ${ref.jsonPath}, not a single value; select one of its fields`,
    );
  }
  return found as Scalar[];
}

/** Yields the object that a reference names, or each page of those that it selects. */
async function* findObjects(
  ref: ManifestRef,
  context: LookupContext,
  paramLabel: string,
): AsyncGenerator<KubeObject[], void, void> {
  const { apiVersion, kind, name = '', namespace = '', labelSelector = '' } = ref;
  // Always rejected, because the Secret's value would be stored in the snapshot.
  if (kind.toLowerCase() === 'secret')
    return rejectStart('SecretRefused', `${paramLabel}: a parameter cannot be read from a Secret`);
  const where = `in namespace "${namespace}"`;
  try {
    const { namespaced } = await context.kube.resolve(apiVersion, kind);
    const scope = namespaced ? { namespace } : {};
    if (name !== '') {
      const object = await context.kube.get({ apiVersion, kind, name, ...scope });
      if (object !== undefined) return yield [object];
      return rejectStart(
        'ValueNotFound',
        `${paramLabel}: there is no ${kind} "${name}" ${namespaced ? where : ''}; create it, or set the parameter in the execution`,
      );
    }
    const selection = { ...scope, ...(labelSelector !== '' && { labelSelector }) };
    let count = 0;
    for await (const { items } of listPages<KubeObject>(context.kube, { apiVersion, kind }, selection)) {
      count += items.length;
      if (count > MAX_MATCHES)
        return rejectStart(
          'ValueAmbiguous',
          `${paramLabel}: ${describeSelection(ref)}: more than ${MAX_MATCHES} match; narrow labelSelector`,
        );
      yield items;
    }
  } catch (error) {
    if (!(error instanceof KubeError) || isRetryable(error)) throw error;
    const reason =
      error.code === 403
        ? 'ValueForbidden'
        : error.reason === 'KindNotFound'
          ? 'ValueNotFound'
          : 'ValueInvalid';
    const fix = error.message.includes('cannot impersonate')
      ? LET_BRIDGE_IMPERSONATE
      : `grant it permission to ${name === '' ? 'list' : 'get'} them`;
    const hint = error.code === 403 ? `; looked up as ${context.identity}: ${fix}` : '';
    return rejectStart(reason, `${paramLabel}: ${error.message}${hint}`);
  }
}

/**
 * Selects one object by age, breaking ties by name so that the choice is deterministic. Only a few objects are held in
 * memory at a time.
 */
async function selectByAge(
  pages: AsyncIterable<KubeObject[]>,
  ref: ManifestRef,
  paramLabel: string,
): Promise<{ object: KubeObject; ambiguity: string | undefined }> {
  const { select = 'Last' } = ref;
  const created = ({ metadata }: KubeObject): number => Date.parse(metadata.creationTimestamp ?? '') || 0;
  const sign = select === 'Last' ? -1 : 1;
  let first: KubeObject[] = [];
  let count = 0;
  const values = new Set<string>();
  for await (const items of pages) {
    count += items.length;
    if (ref.select === undefined && values.size < 2)
      for (const value of items.flatMap((item) => peekValue(item, ref))) values.add(value);
    first = [...first, ...items]
      .sort((a, b) => sign * (created(a) - created(b) || (a.metadata.name < b.metadata.name ? -1 : 1)))
      .slice(0, MAX_LISTED_MATCHES);
  }
  const [chosen] = first;
  if (chosen === undefined) return rejectNoMatch(ref, paramLabel);
  const names = first.map(({ metadata }) => metadata.name);
  const matches = `${count}: ${names.join(', ')}${count > names.length ? ', …' : ''}`;
  const subject = `${paramLabel}: ${describeSelection(ref)}`;
  if (select === 'Single' && count > 1)
    return rejectStart('ValueAmbiguous', `${subject}: select is Single, but there are ${matches}`);
  const ambiguity = `${subject}: select is not set, but the matches differ at ${ref.jsonPath}, and there are ${matches}; set select: All for every value, or select: Last for the newest`;
  return { object: chosen, ambiguity: values.size > 1 ? ambiguity : undefined };
}

/** The value of a match, only for comparing it with others. A match without one contradicts none. */
function peekValue(object: KubeObject, { jsonPath }: ManifestRef): string[] {
  const path = readJsonPath(jsonPath);
  const found = (path.ok ? findByPath(path.steps, object) : []).filter((value) => (value ?? '') !== '');
  return found.length === 0 ? [] : [JSON.stringify(found)];
}

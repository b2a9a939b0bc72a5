/** Reads a parameter value from an object in the cluster (S1.23). */
import { isObject } from '../../../api/core/json.js';
import { findByPath, readJsonPath } from '../../../api/core/json-path.js';
import type { ResolvedValue } from '../../../api/plan/snapshot/snapshot-types.js';
import type { ManifestRef } from '../../../api/plan/template/value-from.js';
import type { Scalar } from '../../../api/plan/types.js';
import type { KubeClient, KubeList } from '../../../kube/client.js';
import { isRetryable, KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import { rejectStart } from './start-rejected.js';

const LET_BRIDGE_IMPERSONATE =
  "grant the bridge permission to impersonate it, with parameterValues: true for this namespace in the chart's planNamespaces, or as in deploy/rbac/plan-namespace.yaml of the Drover package";

/** Maximum number of objects that a selector may match. More is most likely a mistake. */
const MAX_MATCHES = 5000;
/** Maximum number of names listed when several objects match but only one is expected. */
const MAX_LISTED_MATCHES = 5;
/** Maximum length of a value, in characters. */
export const MAX_VALUE_CHARACTERS = 4096;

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
}

/**
 * Finds the object that a reference names or selects, and reads one value from it.
 *
 * @param ref the reference, with placeholders already rendered
 * @param paramLabel the parameter's name as it appears in messages
 * @throws {@link Refused} `ValueNotFound`, `ValueAmbiguous`, `ValueInvalid`, `ValueForbidden` or `SecretRefused`;
 *   `KubeError` if a retry may succeed
 */
export async function lookUpValue(
  ref: ManifestRef,
  context: LookupContext,
  paramLabel: string,
): Promise<FoundValue> {
  const object = await findObject(ref, context, paramLabel);
  const { name, namespace, uid, resourceVersion } = object.metadata;
  const objectLabel = `${ref.kind} "${namespace === undefined ? '' : `${namespace}/`}${name}"`;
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
  // Several values are joined as kubectl prints them.
  const value = found.length === 1 ? (found[0] as Scalar) : found.map(String).join(' ');
  if (String(value).length > MAX_VALUE_CHARACTERS) {
    return rejectStart(
      'ValueInvalid',
      `${paramLabel}: ${objectLabel} has ${String(value).length} characters at ${ref.jsonPath}; the maximum is ${MAX_VALUE_CHARACTERS}`,
    );
  }
  return {
    value,
    source: {
      from: `${ref.apiVersion} ${objectLabel} ${ref.jsonPath}`,
      ...(uid !== undefined && { uid }),
      ...(resourceVersion !== undefined && { resourceVersion }),
    },
  };
}

async function findObject(ref: ManifestRef, context: LookupContext, paramLabel: string): Promise<KubeObject> {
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
      if (object !== undefined) return object;
      return rejectStart(
        'ValueNotFound',
        `${paramLabel}: there is no ${kind} "${name}" ${namespaced ? where : ''}; create it, or set the parameter in the execution`,
      );
    }
    const what = `${paramLabel}: ${labelSelector === '' ? `${kind}s` : `${kind}s with ${labelSelector}`} ${where}`;
    const selection = { ...scope, ...(labelSelector !== '' && { labelSelector }) };
    return await selectByAge(listPages<KubeObject>(context.kube, { apiVersion, kind }, selection), ref, what);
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
  pages: AsyncIterable<KubeList<KubeObject>>,
  { select = 'Last' }: ManifestRef,
  what: string,
): Promise<KubeObject> {
  const created = ({ metadata }: KubeObject): number => Date.parse(metadata.creationTimestamp ?? '') || 0;
  const sign = select === 'Last' ? -1 : 1;
  let first: KubeObject[] = [];
  let count = 0;
  for await (const { items } of pages) {
    count += items.length;
    if (count > MAX_MATCHES) {
      return rejectStart('ValueAmbiguous', `${what}: more than ${MAX_MATCHES} match; narrow labelSelector`);
    }
    first = [...first, ...items]
      .sort((a, b) => sign * (created(a) - created(b) || (a.metadata.name < b.metadata.name ? -1 : 1)))
      .slice(0, MAX_LISTED_MATCHES);
  }
  const [chosen] = first;
  if (chosen === undefined) {
    return rejectStart('ValueNotFound', `${what}: none found; nothing was started`);
  }
  if (select === 'Single' && count > 1) {
    const names = first.map(({ metadata }) => metadata.name);
    return rejectStart(
      'ValueAmbiguous',
      `${what}: select is Single, but there are ${count}: ${names.join(', ')}${count > names.length ? ', …' : ''}`,
    );
  }
  return chosen;
}

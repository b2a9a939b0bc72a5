/** Reads from managedFields what others have edited in an object that Drover created (S16.3). Pure. */
import { FIELD_MANAGER } from '../../../../../api/core/group.js';
import { isObject } from '../../../../../api/core/json.js';
import { formatTruncatedList } from '../../../../../api/core/text.js';
import type { KubeObject, ManagedFields } from '../../../../../kube/object.js';
import { pathsOf } from '../field-owners.js';

const MAX_NAMED = 3;
const SCALING = new Set(['f:spec f:replicas', 'f:spec f:parallelism', 'f:spec f:suspend']);

/** Distributions that run the control plane in one binary have its name as their field manager. */
export const isControlPlane = (manager = ''): boolean =>
  /^(kube-controller-manager|kube-scheduler|kubelet|kubelite|k3s|rke2)$/.test(manager);

const isDrover = ({ manager = '' }: ManagedFields): boolean => manager.split('/', 1)[0] === FIELD_MANAGER;

/** These write what a person has asked for, whatever else they do. */
const USER_TOOLS = /^(kubectl|helm|kustomize-controller|argocd-(controller|server))/;
const CONTROLLER_NAMES = /controller|operator|injector|^manager$/;

/** A controller fills in defaults and assigned values. Only a controller writes an object's status or finalizers. */
function isController(manager: string | undefined, all: readonly ManagedFields[]): boolean {
  if (USER_TOOLS.test(manager ?? '')) return false;
  if (isControlPlane(manager) || CONTROLLER_NAMES.test(manager ?? '')) return true;
  return all.some(
    ({ manager: other, fieldsV1: { 'f:status': status, 'f:metadata': metadata } = {} }) =>
      other === manager && (status !== undefined || (isObject(metadata) && 'f:finalizers' in metadata)),
  );
}

/** Metadata also covers the annotations of a pod template, with which a rollout is restarted. */
const isContent = (path: readonly string[]): boolean =>
  path[0] !== 'f:status' &&
  path.at(-1) !== '.' &&
  !path.includes('f:metadata') &&
  !SCALING.has(path.join(' '));

const formatPath = (path: readonly string[]): string =>
  path
    .filter((element) => element.startsWith('f:'))
    .map((element) => element.slice(2))
    .join('.');

/** @returns a clause such as `"kubectl-edit" has edited data.password`, or undefined if there is no edit */
export function describeEdits({ metadata: { managedFields = [] } }: KubeObject): string | undefined {
  // A manager shares a field with Drover only if it has applied the same value.
  const own = new Set(
    managedFields.filter(isDrover).flatMap(({ fieldsV1 }) => pathsOf(fieldsV1).map((path) => path.join(' '))),
  );
  const edits = managedFields
    .filter((entry) => !isDrover(entry) && entry.subresource === undefined)
    .filter(({ manager }) => !isController(manager, managedFields))
    .flatMap(({ manager, fieldsV1 }) =>
      pathsOf(fieldsV1)
        .filter((path) => isContent(path) && !own.has(path.join(' ')))
        .map((path) => ({ manager: `"${manager}"`, field: formatPath(path) })),
    );
  const list = (part: 'manager' | 'field'): string =>
    formatTruncatedList([...new Set(edits.map((edit) => edit[part]))], MAX_NAMED);
  return edits.length === 0 ? undefined : `${list('manager')} has edited ${list('field')}`;
}

const WHEN_SCALED = 'f:spec f:persistentVolumeClaimRetentionPolicy f:whenScaled';
/** Every complete manifest has a selector, and because that is immutable, no later write takes it from its manager. */
const SELECTOR = 'f:spec f:selector';

const listOwners = ({ metadata: { managedFields = [] } }: KubeObject, field: string): ManagedFields[] =>
  managedFields.filter(({ fieldsV1 }) => pathsOf(fieldsV1).some((path) => path.join(' ') === field));

/**
 * Whether `whenScaled` of a StatefulSet was set by another manager than the source of its manifest, such as Drover, a
 * plan or a person. The next sync of that source can then change it back.
 */
export function isPolicyOverridden(set: KubeObject): boolean {
  const [owners, all] = [listOwners(set, WHEN_SCALED), listOwners(set, SELECTOR)];
  const sources = all.every(isDrover) ? all : all.filter((entry) => !isDrover(entry));
  return owners.length > 0 && !owners.some(({ manager }) => sources.some((one) => one.manager === manager));
}

/** Names a GitOps tool or an operator that manages a StatefulSet or its `whenScaled`, and so would put that back. */
export const findPolicyController = (set: KubeObject): string | undefined =>
  [...listOwners(set, WHEN_SCALED), ...listOwners(set, SELECTOR)].find(
    (entry) => !isDrover(entry) && CONTROLLER_NAMES.test(entry.manager ?? ''),
  )?.manager;

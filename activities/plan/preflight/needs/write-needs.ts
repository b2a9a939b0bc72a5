/** The permissions for writing one object, and for undoing that. */
import { resolvePerClusterOptions } from '../../../../api/plan/actions/action-defaults.js';
import type { Action } from '../../../../api/plan/types.js';
import { hasContents, isNamespace } from '../../../../api/plan/undo/contents.js';
import { APPS, CLUSTERS } from '../../actions/clusternet/clusternet.js';
import { MANIFESTS } from '../../actions/clusternet/override-sources.js';
import { usuallyOwnsClaims } from '../../actions/objects/losses/claims.js';
import { isRewritable } from '../../actions/objects/losses/kept-objects.js';
import { isStatefulSet } from '../../actions/objects/losses/stateful-set.js';
import type { ObjectOperation } from '../../objects/object-task.js';
import { coreObjects, optionalNeed } from './need.js';
import type { Need } from './need.js';

export interface Write {
  operation: ObjectOperation;
  on: Need['on'];
  subresource?: string | undefined;
  /** Whether the object may be absent, so that an Apply creates it. */
  mayBeAbsent: boolean;
  /** For a Namespace or a CRD: the kinds that are deleted with it. */
  contains?: readonly Need['on'][];
  /** For a StatefulSet: its manifest has claim templates. */
  hasClaims?: boolean;
  setsReplicas?: boolean;
}

const VERBS: Record<ObjectOperation, { forward: string[]; undo: string[] }> = {
  Create: { forward: ['create'], undo: ['get', 'delete'] },
  Apply: { forward: ['get', 'patch'], undo: [] },
  Patch: { forward: ['get', 'patch'], undo: [] },
  Replace: { forward: ['get', 'update'], undo: ['patch'] },
  Delete: { forward: ['get', 'delete'], undo: ['create'] },
};

/** A Subscription is replaced by a dry-run apply, a deletion and a creation. */
const RECREATE_VERBS = ['get', 'patch', 'delete', 'create'];

const AUTOSCALERS = { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler' };
const MANAGED_CLUSTERS = { apiVersion: CLUSTERS, kind: 'ManagedCluster' };

export function listWriteNeeds(write: Write, action: Action): Need[] {
  const { on, subresource } = write;
  const needs: Need[] =
    subresource === undefined
      ? listObjectNeeds(write, action)
      : [
          { verbs: ['get'], on },
          { verbs: subresource === 'scale' ? ['get', 'patch'] : ['patch'], on, subresource },
        ];
  if (action.resource?.selector !== undefined)
    needs.push({ verbs: ['list'], on: { ...on, name: undefined } });
  // Read-back tells an autoscaler's zero from an undone start.
  if (subresource === 'scale')
    needs.push(optionalNeed(['list'], { ...AUTOSCALERS, namespace: on.namespace }));
  needs.push(...listLossNeeds(write, action));
  if (action.type === 'Subscription') needs.push(...listSubscriptionNeeds(write, action));
  if (action.type === 'Localization' || action.type === 'Globalization')
    needs.push(...listOverrideNeeds(write));
  return needs;
}

function listObjectNeeds({ operation, on, mayBeAbsent, contains = [] }: Write, action: Action): Need[] {
  const creates = operation === 'Apply' && mayBeAbsent;
  const recreates = operation === 'Replace' && action.type === 'Subscription';
  const forward = new Set(recreates ? RECREATE_VERBS : VERBS[operation].forward);
  if (creates) forward.add('create');
  if (Object.values(action.hookCleanup ?? {}).includes(true)) forward.add('get').add('delete');
  const undo = action.rollback === undefined ? VERBS[creates ? 'Create' : operation].undo : [];
  return [
    { verbs: [...forward], on, createsByName: creates },
    { verbs: undo.filter((verb) => !forward.has(verb)), on, isForUndo: true },
    // A repeated Create reads what an earlier attempt left.
    optionalNeed(['get'], on),
    // A Create writes its values to an object that a revert has kept for an edit.
    ...(operation === 'Create' && isRewritable(on) ? [optionalNeed(['patch'], on)] : []),
    // The undo looks for what others have put there. A Role cannot exist in a Namespace that the plan has yet to create.
    ...(undo.includes('delete') ? contains : []).map((type) => ({
      ...optionalNeed(['list'], type),
      isForUndo: true,
    })),
    // The undo gives the fields back to their managers.
    ...(operation === 'Delete' && undo.length > 0
      ? [{ ...optionalNeed(['patch'], on), isForUndo: true }]
      : []),
  ];
}

/** The check before a deletion or a scale-down. Its own findings report a missing permission where that matters. */
function listLossNeeds(
  { operation, on, subresource, mayBeAbsent, hasClaims, setsReplicas }: Write,
  action: Action,
): Need[] {
  if (action.resource?.keepClaims === false || subresource === 'status' || !usuallyOwnsClaims(on)) return [];
  const creates = operation === 'Create' || (operation === 'Apply' && mayBeAbsent);
  const isCleanedUp = Object.values(action.hookCleanup ?? {}).includes(true);
  const isForUndo = operation !== 'Delete' && !isCleanedUp;
  const deletes = !isForUndo || (creates && action.rollback === undefined);
  // A Role would have to be in the Namespace that is deleted, and the instances of a CRD can be anywhere.
  const claims = coreObjects('PersistentVolumeClaim', hasContents(on) ? undefined : on.namespace);
  const [needs, holds]: [Need[], Need[]] = [[], []];
  if (isStatefulSet(on)) {
    const mayOwn = deletes && (hasClaims === true || operation === 'Delete');
    if (mayOwn) needs.push(optionalNeed(['list'], claims));
    if (mayOwn || subresource === 'scale') needs.push(optionalNeed(['patch'], on));
    // A scale-down holds the claims of its pods.
    if (
      operation !== 'Create' &&
      operation !== 'Delete' &&
      (subresource === 'scale' || setsReplicas === true)
    )
      holds.push(optionalNeed(['list', 'patch'], claims));
  } else if (deletes) {
    needs.push(optionalNeed(['list'], claims));
    // An operator's claims often belong to its StatefulSets.
    const sets = { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace: claims.namespace };
    if (!isNamespace(on)) needs.push(optionalNeed(['get'], sets));
  }
  return [...needs.map((need) => ({ ...need, isForUndo: isForUndo && need.on !== on })), ...holds];
}

function listSubscriptionNeeds({ operation, on }: Write, action: Action): Need[] {
  const descriptions = { apiVersion: APPS, kind: 'Description' };
  const needs = [optionalNeed(['list'], MANAGED_CLUSTERS), optionalNeed(['get', 'list'], descriptions)];
  // Read-back looks for the feeds that no cluster has.
  if (operation !== 'Delete')
    needs.push(
      optionalNeed(['list'], { apiVersion: APPS, kind: 'Manifest', namespace: MANIFESTS }),
      optionalNeed(['get'], { apiVersion: APPS, kind: 'HelmChart' }),
    );
  if (resolvePerClusterOptions(action) !== undefined)
    needs.push(optionalNeed(['get'], MANAGED_CLUSTERS), optionalNeed(['list'], { ...on, name: undefined }));
  const isForUndo = operation === 'Delete';
  if (action.waitReady !== true || (isForUndo && action.rollback !== undefined)) return needs;
  const watched = [MANAGED_CLUSTERS, descriptions, { apiVersion: APPS, kind: 'Base' }];
  return [
    ...needs,
    ...watched.map((type) => ({ verbs: ['list', 'watch'], on: type, isForUndo })),
    optionalNeed(['list'], coreObjects('Event', on.namespace)),
  ];
}

/** An override is set to ApplyNow before its deletion, and compared with its feed and other overrides before a write. */
function listOverrideNeeds({ operation, on }: Write): Need[] {
  const compared = [
    { ...on, name: undefined },
    { apiVersion: APPS, kind: 'Globalization' },
    { apiVersion: APPS, kind: 'Manifest', namespace: MANIFESTS },
    { ...MANAGED_CLUSTERS, namespace: on.kind === 'Localization' ? on.namespace : undefined },
  ];
  return [
    optionalNeed(['patch'], on),
    ...(operation === 'Delete' ? [] : compared.map((type) => optionalNeed(['list'], type))),
  ];
}

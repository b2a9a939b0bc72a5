/** Finds what an action writes without a cluster, which the handlers' own `writes` need. */
import { isObject } from '../../../../api/core/json.js';
import { resolvePerClusterOptions } from '../../../../api/plan/actions/action-defaults.js';
import { RenderError, renderString } from '../../../../api/plan/template/render.js';
import type { Action, ActionType } from '../../../../api/plan/types.js';
import { keyOf } from '../../../../kube/client.js';
import { APPS } from '../../actions/clusternet/clusternet.js';
import { readManifest } from '../../actions/objects/documents.js';
import { renderObjectOperation } from '../../actions/objects/operations.js';
import { listContainedTypes } from '../../actions/objects/losses/contents.js';
import { listClaimPrefixes } from '../../actions/objects/losses/stateful-set.js';
import type { ObjectOperation } from '../../objects/object-task.js';
import { renderNamespace } from './need.js';
import type { NeedContext } from './need.js';
import type { Write } from './write-needs.js';

type ClusternetBlock = Pick<NonNullable<Action['subscription']>, 'operation' | 'name' | 'namespace'>;

/** @throws RenderError */
export function listOfflineWrites(action: Action, context: NeedContext): Write[] {
  if (action.type === 'KubernetesResource') return listManifestWrites(action, context);
  const blocks: Record<string, ClusternetBlock | undefined> = {
    Subscription: action.subscription,
    Localization: action.localization,
    Globalization: action.globalization,
    HelmChart: action.helmChart,
  };
  const block = blocks[action.type];
  if (block === undefined) return [];
  // Each cluster gets a Subscription with a name of its own.
  const name =
    resolvePerClusterOptions(action) === undefined ? renderString(block.name, context.scope) : undefined;
  const on = {
    apiVersion: APPS,
    kind: action.type,
    namespace: renderNamespace(block.namespace, context),
    name,
  };
  return [{ operation: renderOperation(action, block.operation, context), on, mayBeAbsent: true }];
}

function listManifestWrites(action: Action, context: NeedContext): Write[] {
  if (action.resource === undefined) return [];
  const { manifest, selector, subresource } = action.resource;
  const operation = renderOperation(action, action.resource.operation, context);
  const hasSelector = selector !== undefined;
  const read = readManifest(manifest, context.scope, { hasSelector });
  if (!read.ok) throw new RenderError('InvalidManifest', read.message);
  return read.objects.map((object) => {
    const key = keyOf(object);
    return {
      operation,
      on: { ...key, namespace: key.namespace || context.namespace, name: hasSelector ? undefined : key.name },
      subresource,
      mayBeAbsent: !hasSelector && subresource === undefined,
      contains: listContainedTypes(object),
      hasClaims: listClaimPrefixes(object).length > 0,
      setsReplicas: isObject(object.spec) && object.spec.replicas !== undefined,
    };
  });
}

function renderOperation(
  { type }: Action,
  written: string | undefined,
  { scope }: NeedContext,
): ObjectOperation {
  const rendered = renderObjectOperation(type as ActionType, written, scope);
  if (!rendered.ok) throw new RenderError('InvalidManifest', rendered.message);
  return rendered.operation;
}

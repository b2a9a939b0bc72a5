/** Derives from an action's definition what it writes. What cannot be rendered matches everything. */
import { resolvePatchType } from '../actions/patch-type.js';
import { flattenManifests } from '../../core/documents/manifest.js';
import { isObject } from '../../core/json.js';
import { blockOf, changesNothing, operationOf } from '../actions/action-defaults.js';
import { writtenUrlOf } from '../actions/http-service.js';
import { findDescriptor } from '../actions/table.js';
import { splitPointer } from '../../core/documents/json-pointer.js';
import { findPlaceholders } from '../template/placeholders.js';
import { renderDocuments, renderString, tryRender, type RenderScope } from '../template/render.js';
import type { Action } from '../types.js';
import { isPassive } from '../undo/action-effect.js';
import { listManifestFields, WHOLE_OBJECT, type FieldPath } from './fields.js';
import type { WriteRoute } from './recorded.js';
import { groupOf, UNKNOWN, type WriteTarget } from './targets.js';
import { SCALABLE_TYPES, SWITCHED_TYPES, CRON_JOB } from '../workloads.js';

export interface RenderedWrite {
  target: WriteTarget;
  via: WriteRoute;
  /** The fields that it sets. A deletion sets none. */
  fields: readonly FieldPath[];
  /** Nothing of an earlier write survives it. */
  replacesAll: boolean;
  /** A request's body may or may not name its target. */
  body?: string | undefined;
  /** A write to a subresource leaves no mark, so an undo cannot see it. */
  isUnmarked?: boolean;
}

/** For a write whose fields are not known. */
export const ALL_FIELDS = { fields: [WHOLE_OBJECT], replacesAll: true };

interface Renderer {
  scope: RenderScope;
  text: (value: unknown) => string;
  target: (kind: unknown, namespace: unknown, name: unknown) => WriteTarget;
}

export function renderWrites(action: Action, scope: RenderScope, planNamespace: string): RenderedWrite[] {
  const [descriptor, block] = [findDescriptor(action.type), blockOf(action)];
  if (descriptor === undefined || !isObject(block) || changesNothing(action) || isPassive(action)) return [];
  if (action.job?.readOnly === true) return [];
  const render = createRenderer(action, scope, planNamespace);
  const { text, target } = render;
  if (action.resource !== undefined) return renderManifestWrites(action, action.resource, render);
  if (action.workloads !== undefined) return renderWorkloadsWrites(action.workloads, render);
  if (descriptor.operations !== undefined)
    return [
      { target: target(action.type, text(block.namespace), text(block.name)), via: 'object', ...ALL_FIELDS },
    ];
  const { terraform, placement } = action;
  const managed = terraform
    ? target('Workspace', '', text(terraform.workspaceRef.name))
    : placement &&
      target(
        'DRPlacementControl',
        placement.allNamespaces === true ? UNKNOWN : text(placement.namespace),
        text(placement.name),
      );
  if (managed === undefined) return renderRequestWrites(action, block, render);
  return placement?.dryRun === true ? [] : [{ target: managed, via: 'controller', ...ALL_FIELDS }];
}

/** Two kubeconfig Secrets can lead to the same cluster, but only a worker can read them. */
export function renderCluster({ target }: Action, scope: RenderScope, planNamespace: string): string {
  const secret = target?.kubeconfigSecretRef?.name;
  return secret === undefined
    ? ''
    : toPart(`${planNamespace}/${renderWithUnknownOutputs(secret, scope, renderString) ?? UNKNOWN}`);
}

function createRenderer(action: Action, scope: RenderScope, planNamespace: string): Renderer {
  const cluster = renderCluster(action, scope, planNamespace);
  return {
    scope,
    text: (value) =>
      typeof value === 'string' ? (renderWithUnknownOutputs(value, scope, renderString) ?? UNKNOWN) : '',
    target: (kind, namespace, name) => ({
      cluster,
      kind: toPart(kind),
      namespace: toPart(namespace || planNamespace),
      name: toPart(name || UNKNOWN),
    }),
  };
}

/** Only a run knows the names, as with a selector. */
function renderWorkloadsWrites(
  { operation, namespaces, switch: switched }: NonNullable<Action['workloads']>,
  { text, target }: Renderer,
): RenderedWrite[] {
  if (operation === 'SuspendGitOps') return [];
  const ofSwitch = [switched ?? []]
    .flat()
    .map(({ apiVersion, kind, namespace, name, field }): RenderedWrite => ({
      target: { ...target(kind, namespace, name), group: groupOf(apiVersion) },
      via: 'object',
      fields: [splitPointer(field)],
      replacesAll: false,
    }));
  const ofWorkloads = namespaces.flatMap((namespace) =>
    [...SCALABLE_TYPES, ...SWITCHED_TYPES].map((type): RenderedWrite => {
      const isScaled = SCALABLE_TYPES.includes(type);
      const pause = type === CRON_JOB ? ['spec', 'suspend'] : ['metadata', 'annotations'];
      return {
        target: { ...target(type.kind, text(namespace), UNKNOWN), group: groupOf(type.apiVersion) },
        via: 'object',
        fields: [isScaled ? ['spec', 'replicas'] : pause],
        replacesAll: false,
        isUnmarked: isScaled,
      };
    }),
  );
  return [...ofWorkloads, ...ofSwitch];
}

function renderManifestWrites(
  action: Action,
  { manifest, subresource, patchType }: NonNullable<Action['resource']>,
  { scope, text, target }: Renderer,
): RenderedWrite[] {
  const common = { via: 'object', isUnmarked: subresource !== undefined } as const;
  const operation = text(operationOf(action));
  const documents = renderWithUnknownOutputs(manifest, scope, renderDocuments);
  return (documents === undefined ? [undefined] : flattenManifests(documents)).map((document) => {
    if (!isObject(document)) return { ...common, ...ALL_FIELDS, target: target(UNKNOWN, UNKNOWN, UNKNOWN) };
    const keepsListItems =
      operation !== 'Patch' ||
      resolvePatchType({ patchType, subresource }, document.apiVersion) === 'strategic';
    const { namespace, name } = isObject(document.metadata) ? document.metadata : {};
    return {
      ...common,
      target: { ...target(document.kind, namespace, name), group: groupOf(document.apiVersion) },
      fields: operation === 'Delete' ? [] : listManifestFields(document, { keepsListItems }),
      replacesAll: operation !== 'Apply' && operation !== 'Patch',
    };
  });
}

function renderRequestWrites(
  action: Action,
  block: unknown,
  { scope, text, target }: Renderer,
): RenderedWrite[] {
  // Two requests to one target can do different things, so neither ends the other.
  const common = { via: 'request', fields: [WHOLE_OBJECT], replacesAll: false } as const;
  const { exec, http, job } = action;
  // A name and a selector, or two different commands, can change the same data.
  if (exec !== undefined)
    return [
      { ...common, target: target('Pod', text(exec.pod.namespace), text(exec.pod.name)), isUnmarked: true },
    ];
  // Headers, limits and the name of the run do not make it another target.
  const { method = 'GET', body } = http ?? {};
  const url = http && writtenUrlOf(http);
  const toText = (fields: unknown): string =>
    JSON.stringify(fields, (_, value: unknown) =>
      typeof value === 'string'
        ? renderWithUnknownOutputs(value, { ...scope, executionName: UNKNOWN }, renderString)
        : value,
    );
  const name = toText(url === undefined ? block : { method, url });
  return [
    {
      ...common,
      target: { ...target(action.type, '', ''), namespace: '', name },
      body: toText({ body }),
    },
    ...listWritableClaims(job?.template).map((claim) => ({
      ...common,
      target: target('PersistentVolumeClaim', text(job?.namespace) || 'default', text(claim)),
    })),
  ];
}

function listWritableClaims(value: unknown): unknown[] {
  if (Array.isArray(value)) return value.flatMap(listWritableClaims);
  if (!isObject(value) || value.readOnly === true) return [];
  return 'claimName' in value ? [value.claimName] : Object.values(value).flatMap(listWritableClaims);
}

function toPart(value: unknown): string {
  const text = typeof value === 'string' || typeof value === 'number' ? String(value) : UNKNOWN;
  return text.includes(UNKNOWN) ? UNKNOWN : text;
}

function renderWithUnknownOutputs<T>(
  text: string,
  scope: RenderScope,
  render: (text: string, scope: RenderScope) => T,
): T | undefined {
  const known = findPlaceholders(text)
    .placeholders.filter(({ reference }) => reference.kind === 'output')
    .reduceRight((rest, { start, end }) => rest.slice(0, start) + UNKNOWN + rest.slice(end), text);
  return tryRender(() => render(known, scope));
}

/** Recognizes the writes that plainly stop something, and so can neither start a site nor copy its data (S9.20). Pure. */
import { flattenManifests } from '../../core/documents/manifest.js';
import { isObject, readPath } from '../../core/json.js';
import { operationOf } from '../actions/action-defaults.js';
import type { ActionBody } from '../snapshot/run.js';
import { renderDocuments, tryRender } from '../template/render.js';
import { listManifestFields, type FieldPath } from './fields.js';

/** For workloads, CronJobs and Flux, Argo CD, and KEDA. */
const STOP_VALUES: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['spec replicas', 0],
  ['spec suspend', true],
  ['spec syncPolicy automated enabled', false],
  ['metadata annotations autoscaling.keda.sh/paused', 'true'],
  ['metadata annotations autoscaling.keda.sh/paused-replicas', '0'],
]);
const WORKLOAD_KINDS: readonly unknown[] = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob'];
const UNKNOWN = '?';

/** The kinds whose objects can cut a site off. */
export const FENCE_KIND = /\w*(NetworkPolicy|AuthorizationPolicy|Fence)\b/;

const isStopValue = (field: FieldPath, value: unknown): boolean =>
  value !== undefined && STOP_VALUES.get(field.join(' ')) === value;

const isStoppedByDeletion = (kind: unknown): boolean => WORKLOAD_KINDS.includes(kind);

/** A Stop, a Patch that sets nothing but such values, or a Delete of nothing but workloads. */
export function isPlainStop(body: Pick<ActionBody, 'action' | 'params' | 'passed'>): boolean {
  const operation = operationOf(body.action);
  if (operation !== 'Patch' && operation !== 'Delete') return operation === 'Stop';
  const isStop = (document: unknown): boolean =>
    isObject(document) &&
    (operation === 'Patch' ? setsOnly(document, isStopValue) : isStoppedByDeletion(document.kind));
  const documents = renderManifest(body);
  return documents.length > 0 && documents.every(isStop);
}

/** A Patch that does nothing but set a positive replica count, or end a suspension. */
export function isPlainStart(body: Pick<ActionBody, 'action' | 'params'>): boolean {
  const documents = operationOf(body.action) === 'Patch' ? renderManifest(body) : [];
  return documents.length > 0 && documents.every((one) => isObject(one) && setsOnly(one, isStartValue));
}

const isStartValue = (field: FieldPath, value: unknown): boolean =>
  field.join(' ') === 'spec replicas'
    ? Number(value) > 0
    : field.join(' ') === 'spec suspend' && value === false;

/** Whether an object is scaled to zero, suspended or paused. */
export const isStopped = (object: object): boolean =>
  [...STOP_VALUES].some(([field, value]) => readPath(object, ...field.split(' ')) === value);

function setsOnly(document: Record<string, unknown>, isWanted: typeof isStopValue): boolean {
  const fields = listManifestFields(document, { keepsListItems: false });
  return fields.length > 0 && fields.every((field) => isWanted(field, readPath(document, ...field)));
}

/** A value that only the run knows may name an object, but is never a stop. */
function renderManifest({
  action,
  params,
  passed = {},
}: Pick<ActionBody, 'action' | 'params' | 'passed'>): unknown[] {
  const scope = {
    params: { ...params, ...Object.fromEntries(Object.keys(passed).map((name) => [name, UNKNOWN])) },
    planName: UNKNOWN,
    executionName: UNKNOWN,
    operation: 'Execute',
    outputs: {},
    outputStandIn: UNKNOWN,
  };
  return tryRender(() => flattenManifests(renderDocuments(action.resource?.manifest ?? '', scope))) ?? [];
}

/** Copies one object into the journal, after everything that its record depends on (S10.1). */
import { API_VERSION, LABELS, PRIOR_STATE_TYPE } from '../../../api/core/group.js';
import { canonicalJson, isObject } from '../../../api/core/json.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ObjectMeta } from '../../../api/core/schema.js';
import { snapshotPartName } from '../../../api/plan/naming.js';
import {
  originOf,
  parentNameOf,
  priorStateOwnerOf,
  earlierExecutionOf,
  UID_PATTERN,
} from '../../../api/plan/runs/links.js';
import { REPORT_KEY_SECRET, REPORT_KEYS_CONFIG_MAP } from '../../../api/plan/report/names.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { isPassive } from '../../../api/plan/undo/action-effect.js';
import { listEffectPositions } from '../../../api/plan/undo/effects.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import {
  addressObject,
  formatExecutionTags,
  objectRecordId,
  type RecordCategory,
  type RecordName,
} from '../../../runtime/journal/names.js';
import { REVISION_TYPE } from '../start/revisions.js';
import type { RecordIndex } from './record-index.js';
import type { Site } from './site.js';
import { sha256 } from '../../../api/core/sha256.js';
import { CHECK_READINESS_ANNOTATION } from '../../../api/plan/readiness/names.js';

/** In the order in which a backlog is copied. */
export const COPIED_TYPES = {
  drpolicies: { apiVersion: API_VERSION, kind: 'DRPolicy' },
  drworkflows: { apiVersion: API_VERSION, kind: 'DRWorkflow' },
  drplans: { apiVersion: API_VERSION, kind: 'DRPlan' },
  drtriggers: { apiVersion: API_VERSION, kind: 'DRTrigger' },
  drapplications: { apiVersion: API_VERSION, kind: 'DRApplication' },
  drplanexecutions: { apiVersion: API_VERSION, kind: 'DRPlanExecution' },
  snapshots: REVISION_TYPE,
  drreports: { apiVersion: API_VERSION, kind: 'DRReport' },
} as const satisfies Partial<Record<RecordCategory, object>>;
export type CopiedCategory = keyof typeof COPIED_TYPES;

export interface CopyDeps {
  kube: KubeClient;
  index: RecordIndex;
}

export interface ObjectName {
  namespace?: string;
  name: string;
}

const SECRET = { apiVersion: 'v1', kind: 'Secret' };

/** @param prepare copies what the record depends on, and returns its tags */
async function copyLive<T extends { metadata: ObjectMeta } = KubeObject>(
  { kube, index }: CopyDeps,
  category: RecordCategory,
  key: ObjectName & { apiVersion: string; kind: string },
  prepare?: (object: T) => Promise<string[]> | string[],
): Promise<T | undefined> {
  const replaced = index.versionsOf({ category, id: objectRecordId(key) });
  const object = await kube.get<T>(key);
  if (object === undefined) {
    await index.retireDeleted(replaced);
    return undefined;
  }
  const { managedFields: _, ...metadata } = object.metadata;
  const digest = digestLastingContent(category, { ...object, metadata });
  const tags = [...((await prepare?.(object)) ?? []), ...(digest === undefined ? [] : [digest])];
  const address = addressObject(category, metadata, tags);
  // An object can be deleted and created again between two reads.
  await index.retireDeleted(replaced.filter((old) => isOfOtherObject(old, metadata)));
  const [only, ...others] = replaced;
  if (digest !== undefined && only?.tags.includes(digest) === true && others.length === 0)
    index.extend(only, address.version);
  else await index.put(address, { ...object, metadata }, replaced);
  return object;
}

/** The first tag of an execution's or a plan's record is its UID. Release 0.4.0 and earlier gave a plan's only a digest. */
const isOfOtherObject = ({ category, tags: [first = ''] }: RecordName, { uid }: ObjectMeta): boolean =>
  (category === 'drplans' || category === 'drplanexecutions') && UID_PATTERN.test(first) && first !== uid;

/** Each readiness check writes to a plan and its snapshot, and each survey to an application. Copying that would leave two deleted keys every time. */
function digestLastingContent(
  category: RecordCategory,
  object: { metadata: ObjectMeta; status?: object },
): string | undefined {
  if (!['drplans', 'snapshots', 'drapplications'].includes(category)) return undefined;
  const annotations =
    category === 'snapshots'
      ? {}
      : { ...object.metadata.annotations, [CHECK_READINESS_ANNOTATION]: undefined };
  const metadata = { ...object.metadata, annotations, resourceVersion: undefined };
  const status = { ...object.status, readiness: undefined, effectsCheck: undefined, surveyedAt: undefined };
  return sha256(canonicalJson({ ...object, metadata, status })).slice(0, 16);
}

export async function copyObject(
  deps: CopyDeps,
  category: CopiedCategory,
  { namespace, name }: ObjectName,
): Promise<void> {
  const key = { ...COPIED_TYPES[category], namespace, name };
  if (category === 'drplans')
    return void (await copyLive(deps, category, key, ({ metadata }) => [metadata.uid ?? '']));
  if (category !== 'drplanexecutions') return void (await copyLive(deps, category, key));
  await copyLive<DRPlanExecution>(deps, category, key, async (execution) => {
    const { uid = '', resourceVersion: version = '' } = execution.metadata;
    if (!deps.index.has({ category, id: objectRecordId(key), version }))
      await copyDependencies(deps, execution);
    const parent = parentNameOf(execution);
    return formatExecutionTags({
      uid,
      origin: originOf(execution),
      isOpen: !isTerminalExecution(execution.status?.phase),
      parent: parent && objectRecordId({ namespace, name: parent }),
    });
  });
}

async function copyDependencies(deps: CopyDeps, execution: DRPlanExecution): Promise<void> {
  const {
    metadata: { namespace },
    spec,
    status,
  } = execution;
  if (status?.snapshotRef === undefined) return;
  const snapshot = { namespace, name: status.snapshotRef.name };
  if (deps.index.versionsOf({ category: 'snapshots', id: objectRecordId(snapshot) }).length === 0)
    await copySnapshot(deps, snapshot);
  await copyPriorState(deps, execution);
  if (!isTerminalExecution(status.phase)) return;
  // A takeover derives nothing from a finished run, so what its end has changed comes first.
  await copyObject(deps, 'drplans', { namespace, name: spec.planRef });
  const earlier = earlierExecutionOf(spec);
  if (earlier && (await isOlder(deps, earlier, execution)))
    await copyObject(deps, 'drplanexecutions', { namespace, name: earlier });
}

/** The name may have been reused by a later execution, which could refer back to this one. */
async function isOlder(
  { kube }: CopyDeps,
  name: string,
  { metadata: { namespace }, status }: DRPlanExecution,
): Promise<boolean> {
  const other = await kube.get<DRPlanExecution>({ ...COPIED_TYPES.drplanexecutions, namespace, name });
  return Date.parse(other?.status?.startTime ?? '') < Date.parse(status?.startTime ?? '');
}

/** The first part is stored last, so it proves that the others exist. */
export async function copySnapshot(deps: CopyDeps, { namespace, name }: ObjectName): Promise<void> {
  await copyLive(deps, 'snapshots', { ...REVISION_TYPE, namespace, name }, async ({ data }: KubeObject) => {
    const total = isObject(data) && typeof data.total === 'number' ? data.total : 1;
    for (let part = 1; part < total; part += 1)
      await copyObject(deps, 'snapshots', { namespace, name: snapshotPartName(name, part) });
    return [];
  });
}

const WITHOUT_PRIOR_STATE = new Set(['HTTP', 'Exec', 'Job', 'Plan', 'Terraform']);

/** Workers store it too, but not during an outage, nor for runs from before the journal or from another site. */
async function copyPriorState(deps: CopyDeps, execution: DRPlanExecution): Promise<void> {
  const writes = listEffectPositions(
    execution.status?.stageStatuses,
    [],
    (action) =>
      action.outputs?.secretOutputsIn !== undefined ||
      (action.type === 'Exec' && action.phase === 'Failed') ||
      (action.phase !== 'Pending' && !isPassive(action) && !WITHOUT_PRIOR_STATE.has(action.type ?? '')),
  );
  if (writes.length === 0) return;
  const { namespace } = execution.metadata;
  const owner = priorStateOwnerOf(execution);
  const selection = {
    namespace,
    labelSelector: `${LABELS.execution}=${owner}`,
    fieldSelector: `type=${PRIOR_STATE_TYPE}`,
    metadataOnly: true,
  };
  for await (const { items } of listPages<KubeObject>(deps.kube, SECRET, selection))
    for (const { metadata } of items)
      if (!deps.index.has(addressObject('prior-state', metadata)))
        await copyLive(deps, 'prior-state', { ...SECRET, namespace, name: metadata.name }, () => [owner]);
}

/** One record for each key, so that bridges that have loaded different keyrings do not replace each other's. */
export async function copySealKeys({ index }: CopyDeps, site: Pick<Site, 'readSealKeys'>): Promise<string[]> {
  const keys = await site.readSealKeys();
  for (const [id, key] of Object.entries(keys))
    await index.put({ category: 'seal-ring', id, version: '1', tags: [] }, { [id]: key }, []);
  return Object.keys(keys);
}

export async function copyReportKeys(deps: CopyDeps, namespace: string): Promise<void> {
  await copyLive(deps, 'report-keys', {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    namespace,
    name: REPORT_KEYS_CONFIG_MAP,
  });
  await copyLive(deps, 'report-keys', { ...SECRET, namespace, name: REPORT_KEY_SECRET });
}

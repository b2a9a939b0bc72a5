/**
 * Restores the objects of an archive in dependency order:
 *
 * | Step | State if interrupted after it | Effect of restoring again with `--merge` |
 * |---|---|---|
 * | snapshots | unreferenced snapshots, which are deleted after an hour | they are kept or recreated |
 * | cluster-scoped kinds, workflows, plans | plans without history | the history is added |
 * | executions, without status | copies that never start; a bridge finishes them as `RestoredCopy` | the status is added |
 * | execution statuses | some copies as in the previous step | the status is added |
 * | prior state | reverts of some copies report missing prior state | missing Secrets are created |
 * | plan history | plans that can be executed again too early | the history is added |
 * | state of applications | applications without their inventory and active site | both are added |
 */
import { errorMessage } from '../../../../api/core/errors.js';
import { ANNOTATIONS, FIELD_MANAGER } from '../../../../api/core/group.js';
import type { KindDescriptor } from '../../../../api/core/kind-descriptor.js';
import { APPLICATION_KIND_NAME } from '../../../../api/plan/application/names.js';
import type { DRPlan, DRPlanExecution } from '../../../../api/plan/types.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isNotFound, isAlreadyExists, isConflict } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import { CliError } from '../../core/cli-error.js';
import type { Archive } from './archive.js';
import { BACKUP_CATEGORIES } from './manifest.js';
import {
  buildRestoredExecution,
  buildRestoredPlanStatus,
  getRestorableStatus,
  hasLaterRun,
  hasNoHistory,
  withoutRuns,
  needsArchivedStatus,
  remapOwnerReferences,
  resolveRestoreStamp,
  stripServerFields,
  suspendIfTrigger,
  withWrittenFor,
  withNewUids,
  restoreManagerOf,
} from '../../../../restore/restorable.js';
import { restoreApplicationStatus } from '../../../../restore/application-status.js';
import { shippedArgument } from '../../core/shipped-argument.js';

/** Counts for one category: `made` objects were created, and `kept` objects already existed. */
export interface RestoreCounts {
  sort: string;
  made: number;
  kept: number;
  /** Objects that were skipped because their owner is in neither the archive nor the cluster. */
  left: number;
}

export interface RestoreDeps {
  kube: KubeClient;
  archive: Archive;
  /** The kinds in the archive, cluster-scoped kinds first. */
  kinds: readonly KindDescriptor[];
  /** The ID of the archive's cluster, if that is not this one (S10.15). */
  writtenFor?: string | undefined;
  now: () => Date;
  onProgress: (text: () => string) => void;
}

/** Tracks restored executions: their new UIDs, and which of them still need a status. */
interface RestoredCopies {
  uids: Map<string, string>;
  withoutStatus: Set<string>;
}

/**
 * Restores all objects. Existing objects with the same name are left unchanged.
 *
 * @throws CliError that names the object at which the restore stopped
 */
export async function restoreObjects(deps: RestoreDeps): Promise<RestoreCounts[]> {
  const { kinds, archive } = deps;
  const markIfPlan = (object: KubeObject): KubeObject =>
    object.kind === 'DRPlan' && deps.writtenFor !== undefined
      ? withWrittenFor(object, deps.writtenFor)
      : object;
  const done = [await restoreSnapshots(deps)];
  for (const kind of kinds) {
    if (kind.kind === 'DRPlanExecution' || archive.count(kind.plural) === 0) continue;
    done.push(
      await restoreEach(deps, kind.plural, (object) =>
        stripServerFields(suspendIfTrigger(markIfPlan(object))),
      ),
    );
  }
  const copies: RestoredCopies = { uids: new Map(), withoutStatus: new Set() };
  done.push(await restoreExecutions(deps, copies));
  await restoreStatuses(deps, copies);
  done.push(await restorePriorState(deps, copies));
  await restorePlanStatuses(deps, copies);
  for await (const application of archive.objects(APPLICATION_KIND_NAME.plural))
    await restoreApplicationStatus(deps.kube, application).catch((error: unknown) => {
      throw restoreStoppedError(application, error);
    });
  return done.filter(({ made, kept, left }) => made + kept + left > 0);
}

/** Marks the snapshots as just used, because the executions that refer to them are restored later. */
function restoreSnapshots(deps: RestoreDeps): Promise<RestoreCounts> {
  const used = deps.now().toISOString();
  return restoreEach(deps, BACKUP_CATEGORIES.snapshots, (object) => {
    const { annotations } = object.metadata;
    const metadata = { ...object.metadata, annotations: { ...annotations, [ANNOTATIONS.used]: used } };
    return stripServerFields({ ...object, metadata });
  });
}

async function restoreEach(
  deps: RestoreDeps,
  category: string,
  prepare: (object: KubeObject) => KubeObject | undefined,
  write: (deps: RestoreDeps, object: KubeObject) => Promise<KubeObject | undefined> = create,
): Promise<RestoreCounts> {
  const counts: RestoreCounts = { sort: category, made: 0, kept: 0, left: 0 };
  const total = deps.archive.count(category);
  for await (const object of deps.archive.objects(category)) {
    const desired = prepare(object);
    if (desired === undefined) counts.left += 1;
    else if ((await write(deps, desired)) === undefined) counts.kept += 1;
    else counts.made += 1;
    deps.onProgress(() => `${category}: ${counts.made + counts.kept + counts.left} of ${total}`);
  }
  return counts;
}

/** @returns the created object, or undefined if it already exists */
async function create<T extends KubeObject>({ kube }: RestoreDeps, object: T): Promise<T | undefined> {
  try {
    // Without strict validation, a CRD that is older than the backup would silently drop fields.
    return await kube.create<T>(object, {
      fieldManager: restoreManagerOf(object),
      fieldValidation: 'Strict',
    });
  } catch (error) {
    if (isAlreadyExists(error)) return undefined;
    throw restoreStoppedError(object, error);
  }
}

function restoreStoppedError(object: KubeObject, error: unknown): CliError {
  const { kind = '' } = object;
  const why = errorMessage(error);
  return new CliError(`the restore stopped at ${describeKey({ ...object.metadata, kind })}: ${why}`, {
    hints: [
      'fix the cause, then run the same command again with --merge; objects that are already restored are kept',
      ...(/unknown field/.test(why)
        ? [
            `the CRDs are older than the backup: kubectl apply --server-side -f ${shippedArgument('deploy/crds')}`,
          ]
        : []),
    ],
    cause: error,
  });
}

const EXECUTIONS = 'drplanexecutions';
const PLANS = 'drplans';

/** Restores owners before the executions they own, because an owner reference needs the owner's new UID. */
async function restoreExecutions(deps: RestoreDeps, copies: RestoredCopies): Promise<RestoreCounts> {
  const counts: RestoreCounts = { sort: EXECUTIONS, made: 0, kept: 0, left: deps.archive.count(EXECUTIONS) };
  const total = counts.left;
  for (let before = Number.POSITIVE_INFINITY; counts.left > 0 && counts.left < before;) {
    before = counts.left;
    for await (const execution of deps.archive.objects<DRPlanExecution>(EXECUTIONS)) {
      if (copies.uids.has(execution.metadata.uid ?? '')) continue;
      const copy = buildRestoredExecution(execution, copies.uids);
      if (copy === undefined) continue;
      const made = await create(deps, copy);
      if (made === undefined) counts.kept += 1;
      else counts.made += 1;
      counts.left -= 1;
      await recordCopy(deps, copies, { execution, made });
      deps.onProgress(() => `${EXECUTIONS}: ${total - counts.left} of ${total}`);
    }
  }
  return counts;
}

async function recordCopy(
  { kube }: RestoreDeps,
  { uids, withoutStatus }: RestoredCopies,
  { execution, made }: { execution: DRPlanExecution; made: KubeObject | undefined },
): Promise<void> {
  const { uid = '' } = execution.metadata;
  const key = keyOf(execution as unknown as KubeObject);
  const found = made ?? (await kube.get<KubeObject>(key));
  const existing = found as unknown as DRPlanExecution | undefined;
  // A newer execution with the same name is unrelated. The old UID is still recorded, so the create is not retried.
  const isSame =
    existing !== undefined &&
    (existing.metadata.uid === uid ||
      resolveRestoreStamp(existing) === resolveRestoreStamp(execution) ||
      isCopy(existing, execution));
  uids.set(uid, isSame ? (existing.metadata.uid ?? uid) : uid);
  if (
    isSame &&
    existing.metadata.uid !== uid &&
    getRestorableStatus(execution) !== undefined &&
    needsArchivedStatus(existing.status)
  )
    withoutStatus.add(uid);
}

/** Reports whether an execution without a status is a copy of `execution` from an earlier restore. */
const isCopy = ({ metadata }: DRPlanExecution, execution: DRPlanExecution): boolean =>
  metadata.annotations?.[ANNOTATIONS.stamp] === resolveRestoreStamp(execution);

async function restoreStatuses(deps: RestoreDeps, { uids, withoutStatus }: RestoredCopies): Promise<void> {
  let written = 0;
  if (withoutStatus.size === 0) return;
  for await (const execution of deps.archive.objects<DRPlanExecution>(EXECUTIONS)) {
    const { uid = '' } = execution.metadata;
    const status = getRestorableStatus(execution);
    if (!withoutStatus.has(uid) || status === undefined) continue;
    const object = execution as unknown as KubeObject;
    const operations = [
      { op: 'replace', path: '/metadata/uid', value: uids.get(uid) },
      { op: 'add', path: '/status', value: withNewUids(status, uids) },
    ];
    try {
      await deps.kube.patch(keyOf(object), operations, {
        kind: 'json',
        subresource: 'status',
        fieldManager: FIELD_MANAGER,
      });
    } catch (error) {
      throw restoreStoppedError(object, error);
    }
    written += 1;
    deps.onProgress(() => `status of ${EXECUTIONS}: ${written} of ${withoutStatus.size}`);
  }
}

/** Each Secret is owned by the restored execution, so it is garbage collected with it. */
function restorePriorState(deps: RestoreDeps, { uids }: RestoredCopies): Promise<RestoreCounts> {
  return restoreEach(
    deps,
    BACKUP_CATEGORIES.priorState,
    (secret) => {
      const owners = remapOwnerReferences(secret.metadata, uids);
      // Without its owner, the Secret would never be used or deleted.
      return owners === undefined || owners.length === 0 ? undefined : stripServerFields(secret, owners);
    },
    createOwned,
  );
}

/** A Secret of a deleted execution exists until the garbage collector gets to it, and must not count as restored. */
async function createOwned(deps: RestoreDeps, secret: KubeObject): Promise<KubeObject | undefined> {
  const made = await create(deps, secret);
  if (made !== undefined) return made;
  const found = await deps.kube.get<KubeObject>(keyOf(secret));
  const [owner, former] = [secret, found].map((one) => one?.metadata.ownerReferences?.[0]?.uid);
  if (owner === former) return undefined;
  await deps.kube.delete(keyOf(secret), { uid: found?.metadata.uid }).catch((error: unknown) => {
    if (!isNotFound(error)) throw restoreStoppedError(secret, error);
  });
  return create(deps, secret);
}

async function restorePlanStatuses(deps: RestoreDeps, { uids }: RestoredCopies): Promise<void> {
  const { takenAt } = deps.archive.manifest;
  for await (const plan of deps.archive.objects<DRPlan>(PLANS)) {
    const { status } = plan;
    if (status === undefined || hasNoHistory(status)) continue;
    const key = keyOf(plan as unknown as KubeObject);
    for (;;) {
      const current = await deps.kube.get<DRPlan>(key);
      if (current === undefined || !(hasNoHistory(current.status) || hasLaterRun(status, current.status)))
        break;
      const operations = [
        { op: 'replace', path: '/metadata/resourceVersion', value: current.metadata.resourceVersion },
        {
          op: 'add',
          path: '/status',
          value: buildRestoredPlanStatus(withoutRuns(current.status), status, { uids, takenAt }),
        },
      ];
      try {
        await deps.kube.patch(key, operations, {
          kind: 'json',
          subresource: 'status',
          fieldManager: FIELD_MANAGER,
        });
        break;
      } catch (error) {
        // A bridge may be updating the plan at the same time.
        if (!isConflict(error)) throw restoreStoppedError(plan as unknown as KubeObject, error);
      }
    }
  }
}

/**
 * Tests one write with a server-side dry run. Nothing is stored, but admission runs as it would for a real write. The
 * findings match what the action itself would report.
 */
import { findLostItems } from '../../../../api/core/documents/named-lists.js';
import { asWarning } from '../../../../api/core/warning.js';
import { adviseOnServerFields } from '../../../../api/plan/validate/manifest-advice.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeClient } from '../../../../kube/client.js';
import { ignoring, isNotFound, isRetryable, KubeError } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import { fromKubeError, isSchemaFault } from '../../../core/kube-errors.js';
import { describeRemovedFields, findRemovedFields } from './managed-fields.js';
import { formatLostListItems, formatRemovedFields } from './object-effect.js';
import { addObjectContext } from './object-errors.js';
import { fieldValidationFor } from './object-write.js';
import { patchBody, buildReplaceBody } from './object-body.js';
import { acceptedFinding, problemFinding } from '../../../core/finding.js';
import type { PreflightFinding } from '../../../core/finding.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { describeConflicts, ownershipConflicts, conflictsWithOtherManagers } from './ownership.js';
import { checkSelectorKept, checkWriteDoesSomething, reviewWrite } from './write-review.js';
import type { ReviewedWrite } from './write-review.js';
import { readSubresourcePart, writeSubresource } from './subresource.js';
import type { SubresourceTask } from './subresource.js';

export interface DryRunOptions {
  kube: KubeClient;
  identity: string;
  /** The action's field manager. */
  manager: string;
  signal: AbortSignal;
  /** Whether Replace deletes and recreates the object, as for a Subscription, instead of sending a PUT. */
  replaceDeletes: boolean;
  refusesMistakes?: boolean;
}

/** Dry-runs one write. The object must already have its marks. */
export async function dryRunWrite(
  task: ObjectTask,
  options: DryRunOptions,
): Promise<[PreflightFinding, ...PreflightFinding[]]> {
  const key = keyOf(task.object);
  const shown = describeKey(key);
  try {
    return await attemptWrite(task, options);
  } catch (error) {
    if (options.signal.aborted || !(error instanceof KubeError)) throw error;
    if (isRetryable(error) && error.code !== 409 && !isSchemaFault(error)) {
      return [
        { level: 'problem', reason: error.reason, message: `${shown}: ${error.message}`, isTransient: true },
      ];
    }
    const annotated = addObjectContext(error, task.object);
    const failure = fromKubeError(annotated, { identity: options.identity, effect: 'None' });
    const advice = error.code === 409 ? adviseOnServerFields(task.object, task.operation) : undefined;
    const { reason, message } = failure;
    return [
      problemFinding(
        advice === undefined ? failure : { reason, message: `${message}; the manifest ${advice}` },
      ),
    ];
  }
}

type Findings = [PreflightFinding, ...PreflightFinding[]];

const accepted = (message: string): Findings => [acceptedFinding(message)];

/** Combines the review of an accepted write with other warnings. `what` describes the write. */
function reviewed(write: ReviewedWrite, what: string, warnings: readonly PreflightFinding[] = []): Findings {
  const refusal = checkWriteDoesSomething(write);
  if (refusal !== undefined) {
    const message = `${describeKey(keyOf(write.task.object))} would not be changed: ${refusal.message}`;
    return [{ level: 'problem', reason: refusal.reason, message }];
  }
  const notes = reviewWrite(write).map(({ reason, message }): PreflightFinding => ({
    level: 'warning',
    reason,
    message: asWarning(reason, `${what}, but ${message}`),
  }));
  const [first, ...more] = [...warnings, ...notes];
  return first === undefined ? accepted(what) : [first, ...more];
}

const writeOptions = (task: ObjectTask, { manager, signal }: DryRunOptions) => ({
  dryRun: true,
  fieldManager: manager,
  fieldValidation: fieldValidationFor(task, 'forward'),
  signal,
});

async function attemptWrite(task: ObjectTask, options: DryRunOptions): Promise<Findings> {
  const { kube, signal, manager } = options;
  const { object } = task;
  const key = keyOf(object);
  const shown = describeKey(key);
  const write = writeOptions(task, options);
  const missing = (verb: string): Findings => [
    { level: 'problem', reason: 'NotFound', message: `${shown} does not exist, so it cannot be ${verb}` },
  ];
  const { subresource } = task;
  if (subresource !== undefined) return trySubresource({ ...task, subresource }, options);
  switch (task.operation) {
    case 'Create': {
      // Only storage rejects a resourceVersion, and a dry run never reaches it.
      if (object.metadata.resourceVersion) {
        const message = `${shown} ${adviseOnServerFields(object, 'Create')}`;
        return [{ level: 'problem', reason: 'Invalid', message }];
      }
      const stored = await kube.create(object, write);
      return reviewed({ task, manager, before: undefined, stored }, `${shown} would be created`);
    }
    case 'Apply':
      return tryApply(task, options);
    case 'Patch': {
      // Read first, because the action also reads the object to record its prior state.
      const current = await kube.get(key, { signal });
      if (current === undefined) return missing('patched');
      const { patchType = 'merge' } = task;
      const body = patchBody(object);
      const stored = await kube.patch(key, body, { kind: patchType, ...write });
      const lost = patchType === 'merge' ? findLostItems(body, current, stored) : [];
      const message = `${shown} would be patched`;
      const warnings: PreflightFinding[] =
        lost.length === 0
          ? []
          : [
              {
                level: 'warning',
                reason: 'ReplacesList',
                message: asWarning('ReplacesList', `${message}; but ${formatLostListItems(lost)}`),
              },
            ];
      return reviewed({ task, manager, before: current, stored }, message, warnings);
    }
    case 'Replace': {
      const current = await kube.get(key, { signal });
      if (options.replaceDeletes) return replaceByDelete(task, current, options);
      if (current === undefined) return missing('replaced');
      const stored = await kube.replace(buildReplaceBody(object, current), write);
      return reviewed({ task, manager, before: current, stored }, `${shown} would be replaced`);
    }
    case 'Delete': {
      const current = await kube.get(key, { signal });
      if (current === undefined) {
        const absent = { kind: key.kind, name: key.name, shown };
        return [{ ...acceptedFinding(`${shown} does not exist, so nothing would be deleted`), absent }];
      }
      const { uid } = current.metadata;
      await kube
        .delete(key, { dryRun: true, signal, ...(uid !== undefined && { uid }) })
        .catch(ignoring(isNotFound));
      return accepted(`${shown} would be deleted`);
    }
  }
}

async function trySubresource(task: SubresourceTask, options: DryRunOptions): Promise<Findings> {
  const { kube, signal } = options;
  const { subresource } = task;
  const key = keyOf(task.object);
  // Read first, because the action needs permission to record the prior state. A Workloads action has that from its list.
  const current = task.selected?.replicas === undefined ? await kube.get(key, { signal }) : undefined;
  if (current !== undefined) await readSubresourcePart(kube, key, { subresource, signal }, current);
  const written = await writeSubresource(kube, task, writeOptions(task, options));
  if (written.kind === 'failed')
    return [{ level: 'problem', reason: written.reason, message: written.message }];
  const what = `the ${subresource} of ${describeKey(key)} would be written`;
  if (written.takenOver === undefined) return accepted(what);
  const message = `${what}, taking ownership from other managers: ${written.takenOver}`;
  return [{ level: 'warning', reason: 'TakesOver', message: asWarning('TakesOver', message) }];
}

async function tryApply(task: ObjectTask, options: DryRunOptions): Promise<Findings> {
  const { kube, signal, manager } = options;
  const { object } = task;
  const key = keyOf(object);
  const shown = describeKey(key);
  const current = await kube.get(key, { signal });
  const mistake = checkSelectorKept({ task, manager, before: current });
  if (mistake !== undefined && options.refusesMistakes === true)
    return [problemFinding({ ...mistake, message: `${shown} would not be applied: ${mistake.message}` })];
  const what = `${shown} ${current === undefined ? 'would be created' : 'would be changed'}`;
  const apply = (force: boolean): Promise<KubeObject> =>
    kube.patch(key, object, { kind: 'apply', force, ...writeOptions(task, options) });
  const warnings: PreflightFinding[] = [];
  let stored: KubeObject;
  try {
    stored = await apply(false);
  } catch (error) {
    const conflicts = ownershipConflicts(error);
    if (conflicts === undefined) throw error;
    const others = conflictsWithOtherManagers(conflicts, manager);
    const shownConflicts = describeConflicts(others);
    if (task.force === false && others.length > 0) {
      const message = `${shown} would not be applied: ${shownConflicts}, and force is false`;
      return [{ level: 'problem', reason: 'Conflict', message }];
    }
    stored = await apply(true);
    if (others.length > 0) {
      const message = `${what}, taking ownership from other managers: ${shownConflicts}`;
      warnings.push({ level: 'warning', reason: 'TakesOver', message: asWarning('TakesOver', message) });
    }
  }
  const taken = findRemovedFields(current, stored, manager);
  if (taken.length > 0) {
    const message = `${what}, which ${formatRemovedFields('removes', describeRemovedFields(taken))}`;
    warnings.push({ level: 'warning', reason: 'TakesAway', message: asWarning('TakesAway', message) });
  }
  return reviewed({ task, manager, before: current, stored }, what, warnings);
}

async function replaceByDelete(
  task: ObjectTask,
  current: KubeObject | undefined,
  options: DryRunOptions,
): Promise<Findings> {
  const { kube, signal } = options;
  const { object } = task;
  const key = keyOf(object);
  const write = writeOptions(task, options);
  if (current === undefined) {
    await kube.create(object, write);
    return accepted(`${describeKey(key)} would be created`);
  }
  await kube.patch(key, object, { kind: 'apply', force: true, ...write });
  await kube.delete(key, { dryRun: true, signal });
  return accepted(`${describeKey(key)} would be deleted and created again`);
}

import { isKindNotFound } from '../../../../kube/error.js';
import type { ObjectReference } from '../../../../api/core/schema.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { findCrdSpec, sortForOperation, assignNamespaces, readManifest } from './documents.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { withJobsLast } from './drill-objects.js';
import { FINALIZER_WAIT_MS } from './object-action.js';
import type { ObjectHandlerOptions, OutputsBuilder } from './object-action.js';
import { checkCreateCollision, type ObjectEffect } from './object-effect.js';
import { executeObjectTask } from './object-write.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { createObjectHandler, succeededWithNotes } from './object-handler.js';
import type { ObjectHandler } from './object-handler.js';
import type { ObjectPlan, RenderedPlan } from './object-handler.js';
import {
  CONCURRENT_REQUESTS,
  isSameKey,
  keyFromReference,
  getObjectIfServed,
} from '../../objects/objects.js';
import { renderObjectOperation } from './operations.js';
import { waitForCrdServed } from './crd-served.js';
import type { Refusal } from '../../../../api/core/refusal.js';
import { unproven } from '../../../../api/core/warning.js';
import { renderSelector } from '../../../../api/plan/template/render-selector.js';
import type { KubernetesResourceAction } from '../../../../api/plan/types.js';
import {
  findOperationMismatch,
  findSubresourceProblem,
} from '../../../../api/plan/validate/manifest-parts.js';
import {
  readsSecretIntoOutputs,
  SECRET_SOURCE_MESSAGE,
} from '../../../../api/plan/validate/output-source.js';
import { resolvePatchType } from '../../../../api/plan/actions/patch-type.js';
import { isWorkOfEarlierRelease } from '../../../../workflows/plan/contract.js';
import { suspendBeforeWrite, withSuspensions } from '../../gitops/move-steps.js';
import { performOnSelected } from './selected-effect.js';
import { describeSelection, recordOfEmptySelection, selectObjects } from './selection.js';
import { findMissingNamespace, withoutAbsentObjects } from './absent-objects.js';
import { withObjectSource } from './object-source.js';
import { mapWithLimit } from '../../../../runtime/concurrency.js';

/**
 * Handles KubernetesResource actions, which write one or more objects of any kind (KubernetesResourceAction in
 * bcs-drplan-controller; docs/dev/contracts/plans/3-actions.md#kubernetesresource).
 */
export function createKubernetesResourceHandler(options: Partial<ObjectHandlerOptions> = {}): ObjectHandler {
  const bounds = { finalizerWaitMs: options.finalizerWaitMs ?? FINALIZER_WAIT_MS };
  return createObjectHandler<Plan>(
    {
      render,
      outputsOf: ({ written, selection }) => outputsFor(written, selection === undefined),
      async obstacle({ tasks, mayBeAbsent }, attempt) {
        const missing = isEmergency(attempt) ? undefined : await findMissingNamespace(mayBeAbsent, attempt);
        return missing ?? findCollision(tasks, attempt);
      },
      async conclude({ mayBeAbsent }, performed, attempt) {
        // A later step may create the namespace, so an Emergency run is not stopped for it.
        const missing = isEmergency(attempt) ? await findMissingNamespace(mayBeAbsent, attempt) : undefined;
        const doubt = missing?.kind === 'failed' ? missing.message : undefined;
        const result = succeededWithNotes(performed, [doubt, performed.notes]);
        const flagged: AttemptResult =
          doubt !== undefined && result.kind === 'succeeded'
            ? { ...result, isUnproven: unproven('NoEvidence.namespace') }
            : result;
        return withObjectSource(flagged, performed.effects, attempt);
      },
      async perform(task, tracked, { written }) {
        try {
          const suspensions = await suspendBeforeWrite(task, tracked);
          const effect = await performOnSelected(task, tracked, (own) =>
            executeObjectTask(own, tracked, bounds),
          );
          return (
            (await waitForCrdServed(task, effect, tracked)) ?? withSuspensions(effect, suspensions, tracked)
          );
        } catch (error) {
          const early = retryIfCrdIsNew(error, task, written);
          if (early === undefined) throw error;
          return early;
        }
      },
    },
    bounds,
  );
}

interface Plan extends ObjectPlan {
  /** The objects in manifest order, which may differ from the order they are written in. */
  written: KubeObject[];
  /** The objects of the manifest whose absence counts as success. */
  mayBeAbsent: KubeObject[];
}

const isEmergency = ({ task }: Attempt): boolean => task.run.runMode === 'Emergency';

async function render(attempt: Attempt, purpose: 'act' | 'find'): Promise<RenderedPlan<Plan>> {
  const { action, scope, kube, task, defined } = attempt;
  const { resource } = action;
  if (resource === undefined) {
    return {
      ok: false,
      reason: 'InvalidSpec',
      message: `action "${action.name}" has no "resource" block; specify the objects to create or change`,
    };
  }
  const named = renderObjectOperation('KubernetesResource', resource.operation, scope);
  if (!named.ok) return named;
  const { operation } = named;
  const { selector, allowEmpty = false, subresource, force, patchType, fieldValidation } = resource;
  const manifest = readManifest(resource.manifest, scope, { hasSelector: selector !== undefined });
  if (!manifest.ok) return manifest;
  const unfit = checkRendered({ ...resource, operation }, manifest.objects, attempt);
  if (unfit !== undefined) return { ok: false, ...unfit };
  const { namespace } = task.run;
  const located = await assignNamespaces(kube, manifest.objects, { namespace, defined });
  if (!located.ok) return located;
  const objects = operation === 'Delete' ? located.objects : withJobsLast(located.objects, attempt);
  const hasDefaultType = operation === 'Patch' && !isWorkOfEarlierRelease(task.run);
  const tasks = sortForOperation(operation, objects).map((object): ObjectTask => ({
    operation,
    object,
    force,
    patchType: hasDefaultType ? resolvePatchType(resource, object.apiVersion) : patchType,
    fieldValidation,
    subresource,
    onlyIfStopped: resource.onlyIfStopped,
    gracePeriodSeconds: resource.gracePeriodSeconds,
  }));
  const written = located.objects;
  if (selector === undefined && allowEmpty && operation === 'Patch') {
    const plan = await withoutAbsentObjects(tasks, attempt);
    return { ...plan, written, mayBeAbsent: plan.tasks.length < tasks.length ? written : [] };
  }
  const [template] = tasks;
  if (selector === undefined || template === undefined)
    return { ok: true, written, tasks, mayBeAbsent: operation === 'Delete' ? written : [] };
  const selection = { selector: renderSelector(selector, scope), template, allowEmpty };
  const selected = await selectObjects(selection, attempt, purpose);
  if (!selected.ok) return selected;
  return {
    ...selected,
    written: selected.tasks.map(({ object }) => object),
    mayBeAbsent: selected.tasks.length === 0 ? written : [],
    selection: describeSelection(selection, selected.tasks.length),
    ...(selected.tasks.length === 0 && { emptyRecord: recordOfEmptySelection(selection) }),
  };
}

/** Repeats the checks of admission whose outcome a placeholder can change. */
function checkRendered(
  resource: KubernetesResourceAction & { operation: string },
  objects: readonly KubeObject[],
  { action }: Attempt,
): Refusal | undefined {
  if (readsSecretIntoOutputs(action, objects))
    return { reason: 'SecretRefused', message: SECRET_SOURCE_MESSAGE };
  const mismatch = findOperationMismatch(resource);
  if (mismatch !== undefined)
    return { reason: 'InvalidOperation', message: `resource.${mismatch.field} ${mismatch.message}` };
  const { subresource } = resource;
  const [problem] = objects.flatMap(
    (object) => (subresource && findSubresourceProblem(object, subresource)) ?? [],
  );
  return problem === undefined
    ? undefined
    : { reason: 'InvalidManifest', message: `the manifest ${problem}` };
}

/** Checks all objects for name collisions before creating any, so that the action is not left half done. */
async function findCollision(tasks: ObjectTask[], attempt: Attempt): Promise<AttemptResult | undefined> {
  if (tasks.length === 1) return undefined;
  const created = tasks.filter(({ operation }) => operation === 'Create');
  const effects = await mapWithLimit(created, CONCURRENT_REQUESTS, async ({ object }) => {
    // A kind defined by the manifest itself is not served until its CRD is applied.
    const found = await getObjectIfServed(attempt.kube, keyOf(object), attempt.signal);
    attempt.renewLimit?.();
    return found === undefined ? undefined : checkCreateCollision(found, object, attempt);
  });
  for (const effect of effects) {
    if (effect?.kind === 'failed') return effect;
    if (effect?.kind === 'retry') return { ...effect, round: 'Unclear' };
  }
  return undefined;
}

/** A newly established CRD may not be served by every API server replica yet. */
function retryIfCrdIsNew(error: unknown, task: ObjectTask, written: KubeObject[]): ObjectEffect | undefined {
  if (!isKindNotFound(error) || findCrdSpec(task.object, written) === undefined) return undefined;
  return { kind: 'retry', reason: 'KindNotFound', message: `${error.message} (not yet)`, effect: 'None' };
}

/** References are listed in manifest order, regardless of the write order. */
function outputsFor(written: KubeObject[], isNamed: boolean): OutputsBuilder {
  const keys = written.map(keyOf);
  const indexOf = (reference: ObjectReference): number => {
    const key = keyFromReference(reference);
    return key === undefined ? -1 : keys.findIndex((one) => isSameKey(one, key));
  };
  return (references, created) => {
    const resourceRefs = [...references].sort((a, b) => indexOf(a) - indexOf(b));
    const [first] = resourceRefs;
    return {
      ...(isNamed && written.length === 1 && first !== undefined && { resourceRef: first }),
      resourceRefs,
      ...(created.length > 0 && { created }),
    };
  };
}

import type { ObjectReference } from '../../../../api/core/schema.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { definitionOf, inOrder, isKindNotFound, locate, readManifest } from './documents.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { FINALIZER_WAIT_MS } from './object-action.js';
import type { ObjectHandlerOptions, OutputsOf } from './object-action.js';
import { carryOut, collision } from './object-effect.js';
import type { ObjectEffect } from './object-effect.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { createObjectHandler } from './object-handler.js';
import type { ObjectHandler } from './object-handler.js';
import type { ObjectPlan, Rendered } from './object-handler.js';
import { isSameKey, keyIn, lookUp } from '../../objects/objects.js';
import { operationOf } from './operations.js';
import { awaitServed } from './served.js';

/**
 * Handles KubernetesResource actions, which write one or more objects of any kind (KubernetesResourceAction in
 * bcs-drplan-controller; docs/dev/contracts/plans.md#kubernetesresource).
 */
export function createKubernetesResourceHandler(options: Partial<ObjectHandlerOptions> = {}): ObjectHandler {
  const bounds = { finalizerWaitMs: options.finalizerWaitMs ?? FINALIZER_WAIT_MS };
  return createObjectHandler<Plan>(
    {
      render,
      outputsOf: ({ written }) => outputsFor(written),
      obstacle: ({ tasks }, attempt) => findObstacle(tasks, attempt),
      async perform(task, tracked, { written }) {
        try {
          const effect = await carryOut(task, tracked, bounds);
          return (await awaitServed(task, effect, tracked)) ?? effect;
        } catch (error) {
          const early = definedJustNow(error, task, written);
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
}

async function render({ action, scope, kube, task, defined }: Attempt): Promise<Rendered<Plan>> {
  const { resource } = action;
  if (resource === undefined) {
    return {
      ok: false,
      reason: 'InvalidSpec',
      message: `action "${action.name}" has no "resource" block; specify the objects to create or change`,
    };
  }
  const named = operationOf('KubernetesResource', resource.operation, scope);
  if (!named.ok) return named;
  const { operation } = named;
  const manifest = readManifest(resource.manifest, scope);
  if (!manifest.ok) return manifest;
  const { namespace } = task.run;
  const located = await locate(kube, manifest.objects, { namespace, defined });
  if (!located.ok) return located;
  const { force, patchType, fieldValidation } = resource;
  return {
    ok: true,
    written: located.objects,
    tasks: inOrder(operation, located.objects).map((object) => ({
      operation,
      object,
      force,
      patchType,
      fieldValidation,
    })),
  };
}

/** Checks all objects for name collisions before creating any, so that the action is not left half done. */
async function findObstacle(tasks: ObjectTask[], attempt: Attempt): Promise<AttemptResult | undefined> {
  if (tasks.length === 1) return undefined;
  for (const { operation, object } of tasks) {
    if (operation !== 'Create') continue;
    const key = keyOf(object);
    // A kind defined by the manifest itself is not served until its CRD is applied.
    const found = await lookUp(attempt.kube, key, attempt.signal);
    const effect = found === undefined ? undefined : collision(found, key, attempt);
    if (effect?.kind === 'failed') return effect;
    if (effect?.kind === 'retry') return { ...effect, round: 'Unclear' };
  }
  return undefined;
}

/** A newly established CRD may not be served by every API server replica yet. */
function definedJustNow(error: unknown, task: ObjectTask, written: KubeObject[]): ObjectEffect | undefined {
  if (!isKindNotFound(error) || definitionOf(task.object, written) === undefined) return undefined;
  return { kind: 'retry', reason: 'KindNotFound', message: `${error.message} (not yet)`, effect: 'None' };
}

/** References are listed in manifest order, regardless of the write order. */
function outputsFor(written: KubeObject[]): OutputsOf {
  const keys = written.map(keyOf);
  const place = (reference: ObjectReference): number => {
    const key = keyIn(reference);
    return key === undefined ? -1 : keys.findIndex((one) => isSameKey(one, key));
  };
  return (references, created) => {
    const resourceRefs = [...references].sort((a, b) => place(a) - place(b));
    const [first] = resourceRefs;
    return {
      ...(written.length === 1 && first !== undefined && { resourceRef: first }),
      resourceRefs,
      ...(created.length > 0 && { created }),
    };
  };
}

/**
 * Logic shared by Localizations and Globalizations, which change what Clusternet deploys to one cluster or to many
 * (S3.32). Neither is ever replaced as a whole, because their controller adds labels that they need in order to take
 * effect.
 */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../../api/core/json.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { describeKey } from '../../../../kube/object.js';
import { refuseAction } from '../../attempt/failure.js';
import type { EffectBounds, ObjectEffect } from '../objects/object-effect.js';
import { APPS, checkClusternetKind } from './clusternet.js';
import type { ClusternetSpecResult } from '../../../../api/plan/actions/clusternet-body.js';
import type { Attempt } from '../../attempt/handler.js';
import { FINALIZER_WAIT_MS } from '../objects/object-action.js';
import type { ObjectHandlerOptions } from '../objects/object-action.js';
import { executeObjectTask } from '../objects/object-write.js';
import type { ObjectTask } from '../../objects/object-task.js';
import {
  createObjectHandler,
  invalidSpecRefusal,
  singleReferenceOutputs,
  succeededWithNotes,
} from '../objects/object-handler.js';
import type { ObjectHandler } from '../objects/object-handler.js';
import type { ObjectPlan, RenderedPlan } from '../objects/object-handler.js';
import { getObjectIfServed } from '../../objects/objects.js';
import { renderObjectOperation } from '../objects/operations.js';
import { validateOverrideEffect } from './override-effect.js';
import { checkOverrides } from './overrides.js';

/** Default priority of a new override. */
const DEFAULT_PRIORITY = 500;

/** An override as specified in an action. */
export interface WrittenOverride {
  operation: string | undefined;
  name: string;
  /** Absent for a cluster-scoped object. */
  namespace?: string;
  body: ClusternetSpecResult;
}

/** The behavior that differs between Localization and Globalization. */
export interface OverrideKind {
  kind: 'Localization' | 'Globalization';
  outputs: 'localizationRef' | 'globalizationRef';
  /** Returns undefined if the action has no block for this kind. */
  read: (attempt: Attempt) => WrittenOverride | undefined;
  /** Returns a warning if the object may have no effect. */
  findWarning: (object: KubeObject, attempt: Attempt) => Promise<Warning | undefined>;
}

export function createOverrideHandler(
  override: OverrideKind,
  options: Partial<ObjectHandlerOptions>,
): ObjectHandler {
  const bounds = { finalizerWaitMs: options.finalizerWaitMs ?? FINALIZER_WAIT_MS };
  return createObjectHandler<Plan>(
    {
      render: async (attempt, purpose) => {
        const plan = await render(override, attempt);
        return plan.ok && purpose === 'act' ? validatePlan(override, plan, attempt) : plan;
      },
      outputsOf: () => singleReferenceOutputs(override.outputs),
      perform: (task, attempt) => perform(task, attempt, bounds),
      async beforeDelete(object, attempt) {
        await setApplyNow(object, attempt);
        return warnAboutKeptHelmValues(object);
      },
      conclude: async ({ tasks: [task], notes }, performed, attempt) =>
        succeededWithNotes(performed, [
          performed.notes,
          task === undefined ? undefined : await findWarning(override, task, attempt),
          ...notes,
        ]),
    },
    bounds,
  );
}

interface Plan extends ObjectPlan {
  /** Warnings about the override's effect. */
  notes: string[];
}

/** Validates that the object, as it will be after the write, has the intended effect. */
async function validatePlan(
  { kind }: OverrideKind,
  plan: Plan,
  attempt: Attempt,
): Promise<RenderedPlan<Plan>> {
  const [task] = plan.tasks;
  if (task === undefined || task.operation === 'Delete') return plan;
  const { operation, object } = task;
  const { name, namespace } = object.metadata;
  const written = isObject(object.spec) ? object.spec : {};
  const current =
    operation === 'Create' ? undefined : await getObjectIfServed(attempt.kube, keyOf(object), attempt.signal);
  const currentSpec = isObject(current?.spec) ? current.spec : {};
  const spec = operation === 'Patch' ? { ...currentSpec, ...written } : withDefaults(written, currentSpec);
  const effect = await validateOverrideEffect({ kind, name, namespace, spec }, attempt);
  if (!effect.ok) return effect;
  const { notes } = effect;
  // If an apply omitted fields that it had set before, they would revert to Clusternet's defaults, such as ApplyLater.
  return operation === 'Apply'
    ? { ...plan, notes, tasks: [{ ...task, object: { ...object, spec } }] }
    : { ...plan, notes };
}

async function render(override: OverrideKind, attempt: Attempt): Promise<RenderedPlan<Plan>> {
  const { kind } = override;
  const written = override.read(attempt);
  if (written === undefined) {
    const field = kind.toLowerCase();
    return invalidSpecRefusal(
      `action "${attempt.action.name}" has no "${field}" block; specify the ${kind} to create or change`,
    );
  }
  const named = renderObjectOperation(kind, written.operation, attempt.scope);
  if (!named.ok) return named;
  const { operation } = named;
  const { name, namespace, body } = written;
  if (!body.ok) return body;
  const { spec } = body;
  if (operation !== 'Delete') {
    const feed = isObject(spec.feed) ? spec.feed : undefined;
    if (operation === 'Create' && feed === undefined) {
      return invalidSpecRefusal(`feed is missing; a new ${kind} must name the object that it overrides`);
    }
    const problem = checkOverrides(spec.overrides, feed === undefined ? undefined : String(feed.kind));
    if (problem !== undefined) return { ok: false, ...problem };
  }
  const missing = await checkClusternetKind(attempt.kube, kind);
  if (missing !== undefined) return { ok: false, ...missing };
  return {
    ok: true,
    notes: [],
    tasks: [
      {
        operation,
        object: {
          apiVersion: APPS,
          kind,
          metadata: { name, ...(namespace !== undefined && { namespace }) },
          spec: operation === 'Create' ? withDefaults(spec, {}) : spec,
        },
      },
    ],
  };
}

async function perform(task: ObjectTask, attempt: Attempt, bounds: EffectBounds): Promise<ObjectEffect> {
  const key = keyOf(task.object);
  if (task.operation === 'Create') return executeObjectTask(task, attempt, bounds);
  const current = await getObjectIfServed(attempt.kube, key, attempt.signal);
  const currentSpec = isObject(current?.spec) ? current.spec : {};
  const spec = task.object.spec as Record<string, unknown>;
  switch (task.operation) {
    case 'Delete':
      if (current !== undefined && shouldDelete(task, current)) await setApplyNow(current, attempt);
      return executeObjectTask(task, attempt, bounds);
    case 'Apply':
    case 'Patch':
    case 'Replace': {
      if (current !== undefined && isObject(spec.feed) && isRetargeted(currentSpec.feed, spec.feed)) {
        return refuseAction(
          'InvalidSpec',
          `${describeKey(key)} overrides ${describeFeed(currentSpec.feed)}; changing its feed would leave the old override in effect: delete it and create a new one`,
        );
      }
      return executeObjectTask(task, attempt, bounds);
    }
  }
}

/**
 * Fills in the current values, or else Drover's defaults. With Clusternet's default, ApplyLater, a failover would
 * change nothing.
 */
function withDefaults(
  spec: Record<string, unknown>,
  current: Record<string, unknown>,
): Record<string, unknown> {
  return {
    overridePolicy: current.overridePolicy ?? 'ApplyNow',
    priority: current.priority ?? DEFAULT_PRIORITY,
    ...spec,
  };
}

const shouldDelete = ({ prior }: ObjectTask, current: KubeObject): boolean =>
  current.metadata.deletionTimestamp === undefined &&
  (prior === undefined || prior.object?.metadata.uid === current.metadata.uid);

/** An override that is deleted while set to ApplyLater stays in effect until something else changes. */
async function setApplyNow(object: KubeObject, attempt: Attempt): Promise<void> {
  if (isObject(object.spec) && object.spec.overridePolicy === 'ApplyNow') return;
  attempt.beforeEffect();
  await attempt.kube.patch(
    keyOf(object),
    { metadata: { uid: object.metadata.uid }, spec: { overridePolicy: 'ApplyNow' } },
    { kind: 'merge', signal: attempt.signal },
  );
}

async function findWarning(
  override: OverrideKind,
  { operation, object }: ObjectTask,
  attempt: Attempt,
): Promise<string | undefined> {
  if (operation === 'Delete') return undefined;
  const kept = warnAboutKeptHelmValues(object);
  if (kept !== undefined) return kept;
  if (isObject(object.spec) && object.spec.overridePolicy === 'ApplyLater') {
    return 'overridePolicy is ApplyLater: it takes effect only when something else is deployed again';
  }
  return override.findWarning(object, attempt);
}

/** Clusternet upgrades a release on top of its current values, so values set by an override are never removed. */
function warnAboutKeptHelmValues({ kind, spec }: KubeObject): string | undefined {
  const { feed, overrides } = isObject(spec) ? spec : {};
  if (!isObject(feed) || feed.kind !== 'HelmChart' || !Array.isArray(overrides)) return undefined;
  const setsValues = (overrides as unknown[]).some(
    (one) => isObject(one) && one.type === 'Helm' && one.overrideChart !== true,
  );
  return setsValues
    ? asWarning(
        'KeptHelmValues',
        `Clusternet reuses a release's values: those set by this ${kind ?? 'override'} remain after the override is deleted; write the previous values to revert them`,
      )
    : undefined;
}

function isRetargeted(from: unknown, to: Record<string, unknown>): boolean {
  return isObject(from) && !isDeepStrictEqual(identity(from), identity({ ...from, ...to }));
}

const identity = ({ apiVersion, kind, name, namespace }: Record<string, unknown>): unknown[] => [
  apiVersion,
  kind,
  name,
  namespace ?? '',
];

const describeFeed = (feed: unknown): string =>
  isObject(feed) ? [feed.kind, feed.namespace, feed.name].filter(isText).join(' ') : 'another feed';

const isText = (value: unknown): value is string => typeof value === 'string' && value !== '';

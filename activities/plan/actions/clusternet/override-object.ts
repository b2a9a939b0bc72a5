/**
 * Logic shared by Localizations and Globalizations, which change what Clusternet deploys to one cluster or to many
 * (S3.32). Neither is ever replaced as a whole, because their controller adds labels that they need in order to take
 * effect.
 */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../../api/core/json.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { describeKey } from '../../../../kube/object.js';
import { APPS, missingKind } from './clusternet.js';
import type { Body } from '../../../../api/plan/actions/clusternet-body.js';
import type { Attempt } from '../../attempt/handler.js';
import { FINALIZER_WAIT_MS } from '../objects/object-action.js';
import type { ObjectHandlerOptions } from '../objects/object-action.js';
import { carryOut } from '../objects/object-effect.js';
import type { EffectBounds, ObjectEffect } from '../objects/object-effect.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { createObjectHandler, invalid, oneReference, succeeded } from '../objects/object-handler.js';
import type { ObjectHandler } from '../objects/object-handler.js';
import type { ObjectPlan, Rendered } from '../objects/object-handler.js';
import { lookUp } from '../../objects/objects.js';
import { operationOf } from '../objects/operations.js';
import { judgeOverrides } from './override-effect.js';
import { checkOverrides } from './overrides.js';

/** Default priority of a new override. */
const DEFAULT_PRIORITY = 500;

/** An override as specified in an action. */
export interface WrittenOverride {
  operation: string | undefined;
  name: string;
  /** Absent for a cluster-scoped object. */
  namespace?: string;
  body: Body;
}

/** The behavior that differs between Localization and Globalization. */
export interface OverrideKind {
  kind: 'Localization' | 'Globalization';
  outputs: 'localizationRef' | 'globalizationRef';
  /** Returns undefined if the action has no block for this kind. */
  read: (attempt: Attempt) => WrittenOverride | undefined;
  /** Returns a warning if the object may have no effect. */
  doubts: (object: KubeObject, attempt: Attempt) => Promise<string | undefined>;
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
        return plan.ok && purpose === 'act' ? judged(override, plan, attempt) : plan;
      },
      outputsOf: () => oneReference(override.outputs),
      perform: (task, attempt) => perform(task, attempt, bounds),
      async beforeDelete(object, attempt) {
        await makeEffective(object, attempt);
        return keptValues(object);
      },
      conclude: async ({ tasks: [task], notes }, performed, attempt) =>
        succeeded(performed, [
          performed.notes,
          task === undefined ? undefined : await doubts(override, task, attempt),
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
async function judged({ kind }: OverrideKind, plan: Plan, attempt: Attempt): Promise<Rendered<Plan>> {
  const [task] = plan.tasks;
  if (task === undefined || task.operation === 'Delete') return plan;
  const { operation, object } = task;
  const { name, namespace } = object.metadata;
  const written = isObject(object.spec) ? object.spec : {};
  const current =
    operation === 'Create' ? undefined : await lookUp(attempt.kube, keyOf(object), attempt.signal);
  const now = isObject(current?.spec) ? current.spec : {};
  const spec = operation === 'Patch' ? { ...now, ...written } : withDefaults(written, now);
  const effect = await judgeOverrides({ kind, name, namespace, spec }, attempt);
  if (!effect.ok) return effect;
  const { notes } = effect;
  // If an apply omitted fields that it had set before, they would revert to Clusternet's defaults, such as ApplyLater.
  return operation === 'Apply'
    ? { ...plan, notes, tasks: [{ ...task, object: { ...object, spec } }] }
    : { ...plan, notes };
}

async function render(override: OverrideKind, attempt: Attempt): Promise<Rendered<Plan>> {
  const { kind } = override;
  const written = override.read(attempt);
  if (written === undefined) {
    const field = kind.toLowerCase();
    return invalid(
      `action "${attempt.action.name}" has no "${field}" block; specify the ${kind} to create or change`,
    );
  }
  const named = operationOf(kind, written.operation, attempt.scope);
  if (!named.ok) return named;
  const { operation } = named;
  const { name, namespace, body } = written;
  if (!body.ok) return body;
  const { spec } = body;
  if (operation !== 'Delete') {
    const feed = isObject(spec.feed) ? spec.feed : undefined;
    if (operation === 'Create' && feed === undefined) {
      return invalid(`feed is missing; a new ${kind} must name the object that it overrides`);
    }
    const problem = checkOverrides(spec.overrides, feed === undefined ? undefined : String(feed.kind));
    if (problem !== undefined) return { ok: false, ...problem };
  }
  const missing = await missingKind(attempt.kube, kind);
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
  if (task.operation === 'Create') return carryOut(task, attempt, bounds);
  const current = await lookUp(attempt.kube, key, attempt.signal);
  const now = isObject(current?.spec) ? current.spec : {};
  const spec = task.object.spec as Record<string, unknown>;
  switch (task.operation) {
    case 'Delete':
      if (current !== undefined && isToGo(task, current)) await makeEffective(current, attempt);
      return carryOut(task, attempt, bounds);
    case 'Apply':
    case 'Patch':
    case 'Replace': {
      if (current !== undefined && isObject(spec.feed) && isRetargeted(now.feed, spec.feed)) {
        return {
          kind: 'failed',
          reason: 'InvalidSpec',
          message: `${describeKey(key)} overrides ${show(now.feed)}; changing its feed would leave the old override in effect: delete it and create a new one`,
          effect: 'None',
        };
      }
      return carryOut(task, attempt, bounds);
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

const isToGo = ({ prior }: ObjectTask, current: KubeObject): boolean =>
  current.metadata.deletionTimestamp === undefined &&
  (prior === undefined || prior.object?.metadata.uid === current.metadata.uid);

/** An override that is deleted while set to ApplyLater stays in effect until something else changes. */
async function makeEffective(object: KubeObject, attempt: Attempt): Promise<void> {
  if (isObject(object.spec) && object.spec.overridePolicy === 'ApplyNow') return;
  attempt.beforeEffect();
  await attempt.kube.patch(
    keyOf(object),
    { metadata: { uid: object.metadata.uid }, spec: { overridePolicy: 'ApplyNow' } },
    { kind: 'merge', signal: attempt.signal },
  );
}

async function doubts(
  override: OverrideKind,
  { operation, object }: ObjectTask,
  attempt: Attempt,
): Promise<string | undefined> {
  if (operation === 'Delete') return undefined;
  const kept = keptValues(object);
  if (kept !== undefined) return kept;
  if (isObject(object.spec) && object.spec.overridePolicy === 'ApplyLater') {
    return 'overridePolicy is ApplyLater: it takes effect only when something else is deployed again';
  }
  return override.doubts(object, attempt);
}

/** Clusternet upgrades a release on top of its current values, so values set by an override are never removed. */
function keptValues({ kind, spec }: KubeObject): string | undefined {
  const { feed, overrides } = isObject(spec) ? spec : {};
  if (!isObject(feed) || feed.kind !== 'HelmChart' || !Array.isArray(overrides)) return undefined;
  const gives = (overrides as unknown[]).some(
    (one) => isObject(one) && one.type === 'Helm' && one.overrideChart !== true,
  );
  return gives
    ? `Clusternet reuses a release's values: those set by this ${kind ?? 'override'} remain after the override is deleted; write the previous values to revert them`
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

const show = (feed: unknown): string =>
  isObject(feed) ? [feed.kind, feed.namespace, feed.name].filter(isText).join(' ') : 'another feed';

const isText = (value: unknown): value is string => typeof value === 'string' && value !== '';

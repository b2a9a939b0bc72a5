/** Runs several actions on one object, and undoes them in reverse order. */
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { createKubernetesResourceHandler } from '../../../activities/plan/actions/objects/kubernetes-resource.js';
import type { AttemptResult } from '../../../activities/plan/attempt/handler.js';
import { mergePatch } from '../../../api/core/documents/json-patch.js';
import type { KubeObject } from '../../../kube/object.js';
import { createActionDriver } from '../../support/action-driver.js';
import type { ActionTestEnvironment, ActionDriver } from '../../support/action-driver.js';
import type { Dice } from '../dice.js';
import { createDice } from '../dice.js';
import { createMemoryApi, THING } from './memory-api.js';

/** One action of a scenario. */
export interface UndoScenarioAction {
  /** Actions with the same name share a field manager. */
  name: string;
  operation: 'Create' | 'Apply' | 'Patch' | 'Replace' | 'Delete';
  /** The object without its apiVersion, kind, name and namespace. */
  body: ObjectBody;
  patchType?: 'strategic';
  /** Whether the action's result is lost, so that it must be settled from the live object. */
  lost: boolean;
}

/** The fields to write. */
export interface ObjectBody {
  metadata?: Record<string, unknown>;
  [field: string]: unknown;
}

/** An initial object and the actions to run on it. */
export interface UndoScenario {
  /** Undefined if the object does not exist at first. */
  initial: ObjectBody | undefined;
  /** The creator of the initial object: a user, or an apply by a release that had no per-action field managers. */
  by: 'kubectl' | 'drover';
  acts: UndoScenarioAction[];
}

/** Describes how to generate bodies for a kind. */
export interface UndoFuzzKind {
  identity: { apiVersion: string; kind: string };
  /** Generates the fields other than labels and annotations. With `clear`, some are set to null to remove them. */
  fields: (dice: Dice, clear: boolean) => Record<string, unknown>;
  /** Whether the kind supports strategic merge patches. */
  isBuiltIn?: true;
}

const KEYS = ['a', 'b', 'c'] as const;
const VALUES = ['0', '1', '2'] as const;

const textMap = (dice: Dice, clear: boolean): Record<string, string | null> =>
  dice.some<Record<string, string | null>>(
    55,
    Object.fromEntries(KEYS.map((key) => [key, () => (clear && dice.chance(30) ? null : dice.one(VALUES))])),
  ) as Record<string, string | null>;

function generateBody(dice: Dice, kind: UndoFuzzKind, clear = false): ObjectBody {
  const metadata = dice.some<Record<string, unknown>>(50, {
    labels: () => (clear && dice.chance(10) ? null : textMap(dice, clear)),
    annotations: () => (clear && dice.chance(10) ? null : textMap(dice, clear)),
  });
  return {
    ...(Object.keys(metadata).length > 0 && { metadata }),
    ...kind.fields(dice, clear),
  };
}

/** Generates a ConfigMap-style `data` field. */
export const generateDataField = (dice: Dice, clear: boolean): Record<string, unknown> =>
  dice.some<Record<string, unknown>>(40, {
    data: () => (clear && dice.chance(10) ? null : textMap(dice, clear)),
  });

const SCALARS = [0, 1, 'x', true, null] as const;
/** Generates the content of a free-form field, including nulls and empty maps. */
const generateFreeForm = (dice: Dice, depth = 2): unknown => {
  if (depth === 0 || dice.chance(40)) return dice.one(SCALARS);
  return dice.chance(30)
    ? dice.list(0, 2, () => generateFreeForm(dice, depth - 1))
    : dice.some<Record<string, unknown>>(50, {
        x: () => generateFreeForm(dice, depth - 1),
        y: () => generateFreeForm(dice, depth - 1),
      });
};

/** The in-memory server's kind, which has fields that the server defaults and prunes. */
export const THINGS: UndoFuzzKind = {
  identity: THING,
  fields: (dice, clear) => ({
    ...generateDataField(dice, clear),
    ...dice.some<Record<string, unknown>>(40, {
      spec: () =>
        dice.some<Record<string, unknown>>(60, {
          replicas: () => (clear && dice.chance(20) ? null : dice.int(0, 3)),
          type: () => dice.one(['Local', 'External']),
          list: () => dice.list(0, 2, () => dice.one(VALUES)),
          map: () => textMap(dice, clear),
          open: () => generateFreeForm(dice),
        }),
    }),
  }),
};

/** Generates a scenario of at most `maxActions` actions. */
export function generateUndoScenario(dice: Dice, kind: UndoFuzzKind, maxActions: number): UndoScenario {
  return {
    initial: dice.chance(15) ? undefined : generateBody(dice, kind),
    by: dice.one(['kubectl', 'kubectl', 'drover']),
    acts: dice.list(1, maxActions, () => {
      const operation = dice.one([
        'Create',
        'Apply',
        'Apply',
        'Patch',
        'Patch',
        'Replace',
        'Delete',
      ] as const);
      return {
        name: dice.one(['one', 'two', 'three']),
        operation,
        body: generateBody(dice, kind, operation === 'Patch'),
        lost: dice.chance(20),
        ...(operation === 'Patch' &&
          kind.isBuiltIn === true &&
          dice.chance(40) && { patchType: 'strategic' as const }),
      };
    }),
  };
}

/** Returns an object without its status, identity and server-maintained metadata. */
export const comparableObject = (object: KubeObject | undefined): unknown => {
  if (object === undefined) return undefined;
  const { status: _, metadata, ...rest } = object;
  const { name: _n, namespace: _s, uid: _u, ...more } = metadata;
  for (const field of ['resourceVersion', 'managedFields', 'creationTimestamp', 'generation'] as const) {
    delete more[field];
  }
  return { ...rest, metadata: more };
};

/** Runs the actions of a scenario, then undoes them. */
export async function runUndoScenario(
  { initial, by, acts }: UndoScenario,
  {
    env,
    kind,
    name,
    after,
    onAction,
  }: {
    env: ActionTestEnvironment;
    kind: UndoFuzzKind;
    name: string;
    /** Called after each forward or undo step. */
    after?: () => Promise<void>;
    /** Called with the object before and after each action. */
    onAction?: (act: UndoScenarioAction, found: KubeObject | undefined, left: KubeObject | undefined) => void;
  },
): Promise<{ before: unknown; left: unknown; results: AttemptResult[] }> {
  const { kube, namespace } = env;
  const key = { ...kind.identity, name, namespace };
  const whole = (body: ObjectBody): KubeObject => ({
    ...kind.identity,
    ...body,
    metadata: { ...body.metadata, name, namespace },
  });
  if (initial !== undefined) {
    if (by === 'drover') {
      await kube.patch(key, whole(initial), { kind: 'apply', force: true, fieldManager: by });
    } else await kube.create(whole(initial), { fieldManager: by });
  }
  const before = comparableObject(await kube.get(key));
  const handler = createKubernetesResourceHandler({ finalizerWaitMs: 2000 });
  const done: ActionDriver[] = [];
  const results: AttemptResult[] = [];
  for (const act of acts) {
    const manifest = JSON.stringify(whole(act.body));
    const driver = createActionDriver(
      env,
      handler,
      {
        type: 'KubernetesResource',
        resource: { operation: act.operation, manifest, patchType: act.patchType },
      },
      { name: act.name },
    );
    const found = onAction === undefined ? undefined : await kube.get(key);
    await driver.capture();
    let result = await driver.run();
    if (act.lost && result.kind === 'succeeded') result = await driver.settle();
    results.push(result);
    if (result.kind === 'succeeded') done.push(driver);
    onAction?.(act, found, await kube.get(key));
    await after?.();
  }
  for (const driver of done.reverse()) {
    const result = await driver.undo();
    results.push(result);
    if (result.kind !== 'succeeded' && result.kind !== 'skipped') break;
    await after?.();
  }
  return { before, left: comparableObject(await kube.get(key)), results };
}

/** Describes what went wrong in a scenario. Returns undefined if the object was restored. */
export function describeUndoFailure({
  before,
  left,
  results,
}: Awaited<ReturnType<typeof runUndoScenario>>): string | undefined {
  const stopped = results.find(({ kind }) => kind === 'retry' || kind === 'interrupted');
  if (stopped !== undefined) return `a step did not finish: ${JSON.stringify(stopped)}`;
  const refused = results.filter(({ kind }) => kind === 'failed').filter((one) => !isExpected(one));
  if (refused.length > 0) return `failed: ${JSON.stringify(refused)}`;
  return isDeepStrictEqual(before, left)
    ? undefined
    : `before: ${JSON.stringify(before)}\nafter: ${JSON.stringify(left)}`;
}

/** Expected failures: creating an existing object, patching a missing one, or a write that is invalid or ignored. */
const isExpected = (result: AttemptResult): boolean =>
  result.kind === 'failed' &&
  ['AlreadyExists', 'NotFound', 'Invalid', 'NullIgnored'].includes(result.reason) &&
  result.effect === 'None';

/** Creates an in-memory server and the execution that runs all actions. */
export function createMemoryEnvironment(): {
  env: ActionTestEnvironment;
  api: ReturnType<typeof createMemoryApi>;
} {
  const api = createMemoryApi();
  const uid = '0dd0c0de-0000-4000-8000-000000000000';
  const namespace = 'memory';
  const env: ActionTestEnvironment = {
    kube: api.kube,
    namespace,
    run: {
      cluster: 'test',
      namespace,
      name: 'run',
      uid,
      plan: { name: 'plan', namespace, uid },
      operation: 'Execute',
      runMode: 'Planned',
      snapshot: { name: 'none', namespace, digest: '', parts: 0 },
    },
    close: () => Promise.resolve(),
  };
  return { env, api };
}

/** Returns the fields that other managers owned and that no longer exist. */
function removedForeignFields(
  name: string,
  found: KubeObject | undefined,
  left: KubeObject | undefined,
): string[] {
  const isOwn = (manager = ''): boolean => manager.startsWith(`drover/plan/${name}/`);
  return (found?.metadata.managedFields ?? [])
    .filter(({ manager }) => !isOwn(manager))
    .flatMap(({ fieldsV1 = {} }) => pathsOf(fieldsV1))
    .filter((path) => !isThere(left, path))
    .map((path) => path.join('.'));
}

function pathsOf(fields: Record<string, unknown>): string[][] {
  const entries = Object.entries(fields);
  if (entries.length === 0) return [[]];
  return entries.flatMap(([key, inner]) =>
    pathsOf(inner as Record<string, unknown>).map((path) => [key.slice(2), ...path]),
  );
}

const isThere = (object: unknown, path: readonly string[]): boolean =>
  path.reduce<unknown>(
    (value, key) => (typeof value === 'object' && value !== null ? (value as ObjectBody)[key] : undefined),
    object,
  ) !== undefined;

/** Property: undo restores the initial object, and every write uses the right field manager and validation mode. */
export const undoProperty = (counts: { stories: number; steps: number }) =>
  fc.asyncProperty(fc.gen(), async (g) => {
    const scenario = generateUndoScenario(createDice(g), THINGS, 5);
    const { env, api } = createMemoryEnvironment();
    const problems: string[] = [];
    api.onWrite = ({ manager, fieldValidation }) => {
      const isOwn = manager.startsWith('drover/') && fieldValidation === 'Strict';
      const isOther = (manager === 'drover' || manager === 'kubectl') && fieldValidation === undefined;
      if (!isOwn && !isOther) problems.push(`${manager} wrote with fieldValidation ${fieldValidation}`);
    };
    const outcome = await runUndoScenario(scenario, {
      env,
      kind: THINGS,
      name: 'thing',
      onAction({ name, operation, body }, found, left) {
        if (operation !== 'Apply') return;
        const taken = removedForeignFields(name, found, left)
          // The server, not the action, removes the address when the type changes.
          .filter((path) => path !== 'spec.address')
          // An applied map may replace a value of another type.
          .filter((path) => !path.startsWith('spec.open') || !JSON.stringify(body).includes('open'));
        if (taken.length > 0) problems.push(`${name} removed ${taken.join(', ')}`);
      },
    });
    counts.stories += 1;
    counts.steps += outcome.results.length;
    const fault = describeUndoFailure(outcome) ?? problems[0];
    if (fault !== undefined) throw new Error(`${fault}\n${JSON.stringify(scenario)}`);
  });

/** Property: undo keeps concurrent writes to fields that no action sets, and restores everything else. */
export const concurrentWritersProperty = fc.asyncProperty(fc.gen(), async (g) => {
  const dice = createDice(g);
  const kind: UndoFuzzKind = { ...THINGS, fields: generateDataField };
  const generated = generateUndoScenario(dice, kind, 5);
  const acts = generated.acts.filter(({ operation }) => operation === 'Apply' || operation === 'Patch');
  // Removing a whole map would also remove the entries that other writers added.
  const scenario = { ...generated, initial: generated.initial ?? {}, acts: acts.map(withoutNullMaps) };
  const { env } = createMemoryEnvironment();
  const { kube, namespace } = env;
  const key = { ...kind.identity, name: 'thing', namespace };
  const theirs = { metadata: { labels: {} as ObjectBody }, data: {} as ObjectBody };
  const outcome = await runUndoScenario(scenario, {
    env,
    kind,
    name: 'thing',
    async after() {
      if (!dice.chance(50)) return;
      const value = dice.one(VALUES);
      const patch = dice.chance(50)
        ? { metadata: { labels: { theirs: value } } }
        : { data: { theirs: value } };
      if ('data' in patch) theirs.data.theirs = value;
      else theirs.metadata.labels.theirs = value;
      await kube.patch(key, patch, { kind: 'merge', fieldManager: 'others' });
    },
  });
  // The server treats an empty map as absent.
  const expected = pruned(mergePatch(outcome.before, theirs));
  const fault = describeUndoFailure({ ...outcome, before: expected, left: pruned(outcome.left) });
  if (fault !== undefined) throw new Error(`${fault}\n${JSON.stringify(scenario)}`);
});

const withoutNullMaps = (act: UndoScenarioAction): UndoScenarioAction => {
  const { metadata = {}, ...rest } = act.body;
  const kept = (map: object): object =>
    Object.fromEntries(Object.entries(map).filter(([, value]) => value !== null));
  return { ...act, body: { ...kept(rest), metadata: kept(metadata) as Record<string, unknown> } };
};

function pruned(object: unknown): unknown {
  const { metadata, data, ...rest } = object as ObjectBody;
  const kept = (map: object = {}): object =>
    Object.fromEntries(Object.entries(map).filter(([, value]) => Object.keys(value as object).length > 0));
  return { ...rest, ...kept({ data: data ?? {} }), metadata: kept(metadata) };
}

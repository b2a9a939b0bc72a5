/**
 * Finds the actions of a drill that may write what a real run writes (O4.10). It compares the rendered actions, so the
 * answer is known before either run has written anything. What cannot be rendered matches everything.
 */
import { isObject } from '../../core/json.js';
import { flattenManifests } from '../../core/documents/manifest.js';
import { blockOf, changesNothing, rollbackOf } from '../actions/action-defaults.js';
import { writtenUrlOf } from '../actions/http-service.js';
import { findDescriptor } from '../actions/table.js';
import { hookOf, hookRunsInMode, isRollbackHook, modeText } from '../order/hooks.js';
import { hasNoItems, workflowSpecOf } from '../snapshot/references.js';
import { parametersAt } from '../snapshot/snapshot.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import { findPlaceholders } from '../template/placeholders.js';
import { collectWhenReferences } from '../template/references.js';
import { RenderError, renderDocuments, renderString } from '../template/render.js';
import type { RenderScope } from '../template/render.js';
import type { Action, Scalar, StageStatus } from '../types.js';
import { isPassive } from '../undo/action-effect.js';
import { positionOf } from '../undo/undo.js';
import { evaluateWhen } from '../when/when.js';
import { drillModeOf, drillSpecOf } from './fenced.js';
import { listPlacedActions } from '../undo/placed-actions.js';

export interface ComparedRun {
  name: string;
  snapshot: Snapshot;
  /** Whether to consider the action at a position. By default, all are. */
  includes?: ((position: string) => boolean) | undefined;
  /** Its rollback hooks have run. */
  isReverted?: boolean;
  /** Has the parameters that retries have changed, and the objects that the run has created. */
  stageStatuses?: readonly StageStatus[] | undefined;
}

/** An action of the drill. */
export interface Overlap {
  position: string;
  action: string;
  /** What both runs write, for messages. */
  subject: string;
}

/** Stands for a value that only the run itself knows. */
const UNKNOWN = 'drover-unknown';

interface Write {
  /** Two writes overlap if each part is equal or unknown. */
  parts: [cluster: string, kind: string, namespace: string, name: string];
  /** A request's body may or may not name its target. */
  body?: string | undefined;
  /** A write to a subresource leaves no mark, so an undo cannot see it. */
  isUnmarked?: boolean;
  subject: string;
}

export function findOverlaps(
  drill: ComparedRun,
  real: ComparedRun,
  { ignoresBodies = false } = {},
): Overlap[] {
  const used = listActions(real).flatMap(({ action, scope }) =>
    listWritesAndUndo(action, scope, real.snapshot),
  );
  const onOwnObjects = listOnOwnObjects(drill.stageStatuses);
  return listActions(drill).flatMap(({ position, action, scope }) => {
    const isGuarded =
      onOwnObjects.has(position) && !hasCustomUndo(action) && action.resource?.operation !== 'Delete';
    const atRisk = isGuarded ? used.filter(({ isUnmarked }) => isUnmarked) : used;
    const shared = listWritesAndUndo(action, scope, drill.snapshot).find((write) =>
      atRisk.some((other) => mayBeSame(write, other) && (ignoresBodies || write.body === other.body)),
    );
    return shared === undefined ? [] : [{ position, action: action.name, subject: shared.subject }];
  });
}

/**
 * The actions that have written only objects of the drill's own making. Their automatic undo goes by UIDs and marks, so
 * it is safe beside a real run.
 */
function listOnOwnObjects(stages: readonly StageStatus[] = []): Set<string> {
  const done = listPlacedActions(stages).filter(
    ({ status }) => status.type === 'KubernetesResource' && status.phase === 'Succeeded',
  );
  const created = new Set(done.flatMap(({ status }) => status.outputs?.created ?? []).map(({ uid }) => uid));
  return new Set(
    done
      .filter(({ status: { outputs } }) =>
        (outputs?.resourceRefs ?? outputs?.created)?.every(({ uid }) => created.has(uid)),
      )
      .map(({ position }) => position),
  );
}

export const hasCustomUndo = (action: Action): boolean =>
  rollbackOf(action) !== undefined || isRollbackHook(action);

const mayBeSame = (a: Write, b: Write): boolean =>
  a.parts.every((part, index) => part === b.parts[index] || part === UNKNOWN || b.parts[index] === UNKNOWN);

function listActions({
  name,
  snapshot,
  includes,
  isReverted,
  stageStatuses,
}: ComparedRun): { position: string; action: Action; scope: RenderScope }[] {
  const { plan, mode } = snapshot;
  const names = {
    planName: plan.name,
    executionName: name,
    operation: 'Execute',
    mode: mode && modeText(mode),
  };
  return plan.spec.stages.flatMap(({ workflows, when }, stage) =>
    workflows.flatMap((reference, workflow) => {
      if (hasNoItems(reference) || isNeverTrue(when, snapshot)) return [];
      const { values, passed } = parametersAt(snapshot, { stage, workflow });
      const variants = [
        { ...values, ...Object.fromEntries([...passed.keys()].map((param) => [param, UNKNOWN])) },
      ];
      for (const { params } of stageStatuses?.[stage]?.workflowExecutions?.[workflow]?.paramOverrides ?? [])
        variants.push({ ...variants.at(-1), ...(params as Record<string, Scalar>) });
      const own = (workflowSpecOf(snapshot, reference)?.actions ?? [])
        .map((action, index) => ({ position: positionOf({ stage, workflow, action: index }), action }))
        .filter(({ action }) => mayRun(action, snapshot));
      const included = own.filter(({ position }) => includes?.(position) !== false);
      // A rollback hook undoes something of its whole workflow.
      const hasHooks = included.length > 0 && isReverted !== true;
      return own
        .filter((one) => included.includes(one) || (hasHooks && isRollbackHook(one.action)))
        .flatMap((one) => variants.map((params) => ({ ...one, scope: { ...names, params, outputs: {} } })));
    }),
  );
}

function mayRun(action: Action, snapshot: Snapshot): boolean {
  const [drill, hook] = [drillSpecOf(snapshot), hookOf(action)];
  if (drill !== undefined && drillModeOf(action, drill) !== 'Run') return false;
  if (isRollbackHook(action)) return true;
  return (hook === undefined || hookRunsInMode(hook, snapshot.mode)) && !isNeverTrue(action.when, snapshot);
}

/** Decides only conditions on the modes, such as `runMode == "Drill"`. */
function isNeverTrue(when: string | undefined, { mode, runMode }: Snapshot): boolean {
  if (when === undefined) return false;
  const { params, outputs, phases, dynamic } = collectWhenReferences(when, '');
  if (params.size + outputs.size + phases.size + dynamic.size > 0) return false;
  const result = evaluateWhen(when, {
    params: {},
    outputs: {},
    phases: {},
    mode,
    runMode,
    operation: 'Execute',
  });
  return 'value' in result && !result.value;
}

function listWritesAndUndo(action: Action, scope: RenderScope, snapshot: Snapshot): Write[] {
  const rollback = rollbackOf(action);
  // A repeated request or Job takes nothing from the real run, but one that undoes it does.
  const isUndone = hasCustomUndo(action);
  return [action, ...(rollback === undefined ? [] : [rollback])].flatMap((one) =>
    listWrites(one, scope, snapshot, isUndone),
  );
}

function listWrites(action: Action, scope: RenderScope, { plan }: Snapshot, isUndone: boolean): Write[] {
  const [descriptor, block] = [findDescriptor(action.type), blockOf(action)];
  // A nested plan has runs of its own, which are compared with each other.
  if (
    descriptor === undefined ||
    !isObject(block) ||
    changesNothing(action) ||
    isPassive(action) ||
    (action.type === 'Plan' && !isUndone)
  )
    return [];
  const render = (value: unknown): string =>
    typeof value === 'string' ? (tryRender(value, scope, renderString) ?? UNKNOWN) : '';
  // Two kubeconfig Secrets can lead to the same cluster, but only a worker can read them.
  const cluster = toPart(render(action.target?.kubeconfigSecretRef?.name));
  const toWrite = (kind: unknown, namespace: unknown, name: unknown): Write => {
    const parts: Write['parts'] = [
      cluster,
      toPart(kind),
      toPart(namespace || plan.namespace),
      toPart(name || UNKNOWN),
    ];
    return {
      parts,
      isUnmarked: action.resource?.subresource !== undefined,
      subject: `${parts[1]} ${parts[2]}/${parts[3]}`.replaceAll(UNKNOWN, '*'),
    };
  };
  if (action.resource !== undefined) {
    const documents = tryRender(action.resource.manifest, scope, renderDocuments);
    if (documents === undefined) return [toWrite(UNKNOWN, UNKNOWN, UNKNOWN)];
    return flattenManifests(documents).map((document) =>
      isObject(document) && isObject(document.metadata)
        ? toWrite(document.kind, document.metadata.namespace, document.metadata.name)
        : toWrite(UNKNOWN, isObject(document) ? '' : UNKNOWN, UNKNOWN),
    );
  }
  if (descriptor.operations !== undefined)
    return [toWrite(action.type, render(block.namespace), render(block.name))];
  if (!isUndone) return [];
  // A name and a selector, or two different commands, can change the same data.
  if (action.exec !== undefined)
    return [toWrite('Pod', render(action.exec.pod.namespace), render(action.exec.pod.name))].map((write) => ({
      ...write,
      isUnmarked: true,
    }));
  // Headers, limits and the name of the run do not make it another target.
  const { method = 'GET', body } = action.http ?? {};
  const url = action.http && writtenUrlOf(action.http);
  const toText = (fields: unknown): string =>
    JSON.stringify(fields, (_, value: unknown) =>
      typeof value === 'string'
        ? tryRender(value, { ...scope, executionName: UNKNOWN }, renderString)
        : value,
    );
  return [
    {
      parts: [cluster, action.type, '', toText(url === undefined ? block : { method, url })],
      body: toText({ body }),
      subject: `the target of the same ${action.type} action`,
    },
    ...listWritableClaims(action.job?.template).map((claim) =>
      toWrite('PersistentVolumeClaim', render(action.job?.namespace) || 'default', render(claim)),
    ),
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

function tryRender<T>(
  text: string,
  scope: RenderScope,
  render: (text: string, scope: RenderScope) => T,
): T | undefined {
  const known = findPlaceholders(text)
    .placeholders.filter(({ reference }) => reference.kind === 'output')
    .reduceRight((rest, { start, end }) => rest.slice(0, start) + UNKNOWN + rest.slice(end), text);
  try {
    return render(known, scope);
  } catch (error) {
    if (error instanceof RenderError) return undefined;
    throw error;
  }
}

import { renderLocalizationSpec, renderGlobalizationSpec } from '../actions/clusternet-body.js';
import { modeText } from '../order/hooks.js';
import { isObject } from '../../core/json.js';
import { evaluateOverride, feedKey } from '../actions/override-effect.js';
import type { OverrideFault, OverrideObject, OverrideSources } from '../actions/override-effect.js';
import { mergeParameters } from '../template/parameters.js';
import type { Problem } from '../../core/problem.js';
import { renderString, tryRender } from '../template/render.js';
import type { RenderScope } from '../template/render.js';
import type { Action, DRPlan, DRPlanExecution, Scalar } from '../types.js';
import { warning } from '../../core/schemas/fields.js';
import type { WorkflowLookup } from './plan.js';
import { listCopyLevels } from '../template/for-each.js';

/** A rendered Localization or Globalization that an action writes. */
export interface WrittenOverride extends OverrideObject {
  operation: string;
  /** Field path of the action's block. */
  path: string;
  /** Path of the body within the block: empty or `.spec`. */
  body: string;
}

/** Values that are known where an action is used. */
export type KnownScope = Pick<RenderScope, 'params' | 'planName'> & Partial<RenderScope>;

/**
 * Lists the overrides that a plan's actions write, in plan order. Omits deletions and overrides that cannot be rendered
 * before an execution exists or before the run.
 *
 * @param execution provides additional values
 */
export function listPlanOverrides(
  plan: DRPlan,
  lookup: WorkflowLookup,
  execution?: DRPlanExecution,
): WrittenOverride[] {
  const { name: planName, namespace: planNamespace = 'default' } = plan.metadata;
  const { stages, globalParams = [] } = plan.spec;
  const { mode, params = [] } = execution?.spec ?? {};
  return stages.flatMap((stage, s) =>
    stage.workflows.flatMap((use, w) => {
      const { name, namespace = '' } = use.workflowRef;
      const key = { namespace: namespace || planNamespace, name };
      const workflow = lookup(key.namespace, key.name);
      if (workflow === undefined) return [];
      const levels = {
        workflow: workflow.spec.parameters ?? [],
        plan: globalParams,
        stage: use.params ?? [],
        execution: params,
      };
      const scope: Omit<KnownScope, 'params'> = {
        planName,
        ...(execution !== undefined && {
          executionName: execution.metadata.name,
          operation: execution.spec.operationType,
        }),
        ...(mode !== undefined && { mode: modeText(mode) }),
      };
      const inside = `spec.stages[${s}].workflows[${w}].workflowRef(${key.namespace}/${key.name}).spec.actions`;
      return listCopyLevels(use, levels).flatMap((copy) => {
        const { values } = mergeParameters(copy, { at: 'plan' });
        return listActionOverrides(workflow.spec.actions, { ...scope, params: values }, inside);
      });
    }),
  );
}

/** Lists the overrides that actions write, given these values. */
export function listActionOverrides(
  actions: readonly Action[],
  known: KnownScope | { params: Record<string, Scalar> },
  path: string,
): WrittenOverride[] {
  const scope = { planName: 'plan', executionName: 'execution', operation: 'Execute', ...known, outputs: {} };
  return actions.flatMap((action, index) => {
    const written = tryRender(() => renderOverride(action, scope, `${path}[${index}]`));
    return written === undefined || written.operation === 'Delete' ? [] : [written];
  });
}

function renderOverride(action: Action, scope: RenderScope, path: string): WrittenOverride | undefined {
  const { type, localization, globalization } = action;
  if (type === 'Localization' && localization !== undefined) {
    const body = renderLocalizationSpec(localization, scope);
    return body.ok
      ? {
          kind: 'Localization',
          name: renderString(localization.name, scope),
          namespace: renderString(localization.namespace, scope),
          operation: renderString(localization.operation ?? '', scope) || 'Create',
          spec: body.spec,
          path: `${path}.localization`,
          body: localization.spec === undefined ? '' : '.spec',
        }
      : undefined;
  }
  if (type === 'Globalization' && globalization !== undefined) {
    const body = renderGlobalizationSpec(globalization, scope);
    return body.ok
      ? {
          kind: 'Globalization',
          name: renderString(globalization.name, scope),
          operation: renderString(globalization.operation ?? '', scope) || 'Create',
          spec: body.spec,
          path: `${path}.globalization`,
          body: '.spec',
        }
      : undefined;
  }
  return undefined;
}

/**
 * Warns about overrides with a JSONPatch whose path does not exist. The action would be rejected when it runs, because
 * Clusternet would silently skip the patch (S3.35). Each override is evaluated on top of those before it in the list.
 * One whose target does not exist is skipped, because the plan may create the target.
 *
 * @param sources returns the existing objects for an override's feed, or undefined if they cannot be read
 */
export function checkOverridePaths(
  overrides: readonly WrittenOverride[],
  sources: (override: WrittenOverride) => OverrideSources | undefined,
): Problem[] {
  const earlier: WrittenOverride[] = [];
  return overrides.flatMap((written) => {
    const found = sources(written);
    const known = found && withEarlier(written, found, earlier);
    const own = known && findLiveObject(written, known);
    const now = isObject(own?.spec) ? own.spec : {};
    const object = {
      ...written,
      spec: written.operation === 'Patch' ? { ...now, ...written.spec } : written.spec,
    };
    earlier.push(object);
    if (known?.target === undefined) return [];
    const { target } = known;
    const { fault, doubts } = evaluateOverride(object, known);
    return [...(fault === undefined ? [] : [fault]), ...doubts]
      .filter(({ override }) => isWrittenByAction(written, override))
      .map((one) => buildPathWarning(written, one, one === fault, target.name));
  });
}

/** A Patch that does not set the list keeps the existing overrides. */
const isWrittenByAction = ({ spec }: WrittenOverride, index: number): boolean =>
  Array.isArray(spec.overrides) && index < spec.overrides.length;

function buildPathWarning(
  { path, body, spec }: WrittenOverride,
  { override, name, detail }: OverrideFault,
  isFault: boolean,
  target: string,
): Problem {
  const which = name === '' ? '' : `"${name}": `;
  const feed = isObject(spec.feed) ? String(spec.feed.kind) : 'object';
  const effect = isFault
    ? 'the action would currently be rejected, because Clusternet would not apply the patch: correct the path, or use op add'
    : 'Clusternet v0.18 adds it, but other versions may skip the patch: use op add to be safe';
  return warning(
    `${path}${body}.overrides[${override}].value`,
    'PatchPathNotFound',
    `${which}${detail} (${feed} in ${target}); ${effect}`,
  );
}

/** The live object that a Patch changes. */
function findLiveObject({ kind, name }: WrittenOverride, sources: OverrideSources) {
  const list = kind === 'Localization' ? sources.local : sources.global;
  return list.find(({ metadata }) => metadata.name === name);
}

/** Combines the live objects with those that the plan will have written by this point. */
function withEarlier(
  written: WrittenOverride,
  sources: OverrideSources,
  earlier: readonly WrittenOverride[],
): OverrideSources {
  const merge = (kind: OverrideObject['kind'], live: OverrideSources['local']): OverrideSources['local'] => {
    const own = earlier.filter(
      (one) => one.kind === kind && (kind === 'Globalization' || one.namespace === written.namespace),
    );
    const byName = new Map(live.map((one) => [one.metadata.name, one]));
    for (const { name, spec } of own) byName.set(name, { metadata: { name }, spec });
    return [...byName.values()];
  };
  return {
    ...sources,
    local: merge('Localization', sources.local),
    global: merge('Globalization', sources.global),
  };
}

export const overrideSourceKey = ({ kind, namespace, spec }: WrittenOverride): string =>
  JSON.stringify([kind, namespace, isObject(spec.feed) ? feedKey(spec.feed) : '']);

/** Builds the specs of Clusternet objects from an action's flat fields or from its nested `spec`. */
import { isObject } from '../../core/json.js';
import { renderBody, renderValue } from '../template/render.js';
import type { RenderScope } from '../template/render.js';
import type {
  GlobalizationAction,
  HelmChartAction,
  LocalizationAction,
  SubscriptionAction,
} from '../types.js';

/** A rendered spec, or the reason why the action's form is invalid. */
export type ClusternetSpecResult =
  | { ok: true; spec: Record<string, unknown> }
  | { ok: false; reason: string; message: string };

const LOCALIZATION_FIELDS = ['overridePolicy', 'priority', 'feed', 'overrides'] as const;
const SUBSCRIPTION_FIELDS = ['feeds', 'subscribers', 'schedulingStrategy'] as const;

/** Renders a Localization's spec. Each override value is rendered as structured YAML, not as text. */
export function renderLocalizationSpec(block: LocalizationAction, scope: RenderScope): ClusternetSpecResult {
  return renderOverrideSpec(selectSpecForm(block, LOCALIZATION_FIELDS), scope);
}

/** Renders a Globalization's spec, which has only the nested form. */
export function renderGlobalizationSpec(
  block: GlobalizationAction,
  scope: RenderScope,
): ClusternetSpecResult {
  return renderOverrideSpec(selectSpecForm(block, []), scope);
}

/** Renders a HelmChart's spec, which has only the nested form. */
export function renderHelmChartSpec(block: HelmChartAction, scope: RenderScope): ClusternetSpecResult {
  const unrendered = selectSpecForm(block, []);
  return unrendered.ok
    ? { ok: true, spec: renderValue(unrendered.spec, scope) as Record<string, unknown> }
    : unrendered;
}

function renderOverrideSpec(unrendered: ClusternetSpecResult, scope: RenderScope): ClusternetSpecResult {
  if (!unrendered.ok) return unrendered;
  const { overrides, ...rest } = unrendered.spec;
  const spec = renderValue(rest, scope) as Record<string, unknown>;
  if (overrides === undefined) return { ok: true, spec };
  return { ok: true, spec: { ...spec, overrides: renderOverrides(overrides, scope) } };
}

export function renderSubscriptionSpec(block: SubscriptionAction, scope: RenderScope): ClusternetSpecResult {
  const unrendered = selectSpecForm(block, SUBSCRIPTION_FIELDS);
  return unrendered.ok
    ? { ok: true, spec: renderValue(unrendered.spec, scope) as Record<string, unknown> }
    : unrendered;
}

function renderOverrides(overrides: unknown, scope: RenderScope): unknown {
  if (!Array.isArray(overrides)) return renderValue(overrides, scope);
  return (overrides as unknown[]).map((override) => {
    if (!isObject(override) || typeof override.value !== 'string') return renderValue(override, scope);
    const { value, ...rest } = override;
    const rendered = renderValue(rest, scope) as Record<string, unknown>;
    return { ...rendered, value: renderBody(value, scope, 'application/yaml') };
  });
}

function selectSpecForm(block: Record<string, unknown>, fields: readonly string[]): ClusternetSpecResult {
  const flat = fields.filter((field) => block[field] !== undefined);
  if (block.spec === undefined || block.spec === null) {
    return { ok: true, spec: Object.fromEntries(flat.map((field) => [field, block[field]])) };
  }
  if (!isObject(block.spec)) return { ok: false, reason: 'InvalidSpec', message: 'spec is not a map' };
  if (flat.length > 0) {
    return {
      ok: false,
      reason: 'InvalidSpec',
      message: `both spec and ${flat.join(', ')} are set; move all fields into spec, or remove spec`,
    };
  }
  return { ok: true, spec: block.spec };
}

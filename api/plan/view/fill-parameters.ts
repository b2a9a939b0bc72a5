/** Puts the values that a plan gives its parameters into the actions that a runbook shows (O10.15). */
import { isObject } from '../../core/json.js';
import { mergeParameters } from '../template/parameters.js';
import { findPlaceholders } from '../template/placeholders.js';
import { tryRender } from '../template/render.js';
import { tryRenderWithParams } from '../template/render-known.js';
import { renderYamlText } from '../template/render-yaml.js';
import type { Action, DRPlanSpec, DRWorkflowSpec, Scalar, WorkflowReference } from '../types.js';
import { showValue } from './secret-text.js';

/** A placeholder stays if its value is secret, or known only in a run, as that of a `forEach` is. */
export function fillParameters(
  workflow: DRWorkflowSpec,
  { globalParams: plan = [] }: DRPlanSpec,
  { params: stage = [], forEach }: WorkflowReference,
): Action[] {
  const { values } = mergeParameters({ workflow: workflow.parameters ?? [], plan, stage }, { at: 'start' });
  const known = Object.fromEntries(
    Object.entries(values).filter(
      ([name, value]) => name !== forEach?.param && showValue(name, value) === String(value),
    ),
  );
  return workflow.actions.map((action) => fill(action, known) as Action);
}

function fill(value: unknown, params: Record<string, Scalar>, field = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => fill(item, params));
  if (isObject(value))
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, fill(item, params, key)]));
  if (typeof value !== 'string') return value;
  if (field === 'manifest') return fillManifest(value, params);
  return replacePlaceholders(
    value,
    (text, isKnown) => (isKnown ? tryRenderWithParams(text, params) : undefined) ?? text,
    params,
  );
}

const replacePlaceholders = (
  text: string,
  replace: (placeholder: string, isKnown: boolean) => string,
  params: Record<string, Scalar>,
): string =>
  findPlaceholders(text).placeholders.reduceRight((filled, { start, end, text: own, reference }) => {
    const isKnown = reference.kind === 'param' && Object.hasOwn(params, reference.name);
    return filled.slice(0, start) + replace(own, isKnown) + filled.slice(end);
  }, text);

/** The renderer of a run quotes each value as its place needs. The other placeholders pass through it as plain words. */
function fillManifest(manifest: string, params: Record<string, Scalar>): string {
  const kept: string[] = [];
  const masked = replacePlaceholders(
    manifest,
    (text, isKnown) => (isKnown ? text : `drover_kept_${kept.push(text) - 1}_`),
    params,
  );
  const filled = tryRender(() =>
    renderYamlText(masked, { params, planName: '', executionName: '', operation: '', outputs: {} }),
  );
  return (
    filled?.replaceAll(/drover_kept_(\d+)_/g, (word, index: string) => kept[Number(index)] ?? word) ??
    manifest
  );
}

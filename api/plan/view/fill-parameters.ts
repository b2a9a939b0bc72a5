/** Puts the values that a plan gives its parameters into the actions that a runbook shows (O10.15). */
import { isObject } from '../../core/json.js';
import { mergeParameters } from '../template/parameters.js';
import { findPlaceholders } from '../template/placeholders.js';
import { tryRenderWithParams } from '../template/render-known.js';
import type { Action, DRPlanSpec, DRWorkflowSpec, Scalar, WorkflowReference } from '../types.js';
import { showValue } from './secret-text.js';

/** Other values could change how a manifest is parsed. */
const PLAIN_VALUE = /^[\w./-]+$/;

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
  return findPlaceholders(value).placeholders.reduceRight((filled, { start, end, text, reference }) => {
    const isKnown = reference.kind === 'param' && Object.hasOwn(params, reference.name);
    const shown = isKnown ? tryRenderWithParams(text, params) : undefined;
    if (shown === undefined || (field === 'manifest' && !PLAIN_VALUE.test(shown))) return filled;
    return filled.slice(0, start) + shown + filled.slice(end);
  }, value);
}

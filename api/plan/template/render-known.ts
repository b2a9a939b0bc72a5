import type { Scalar } from '../schema/common.js';
import { findPlaceholders } from './placeholders.js';
import { renderString, tryRender } from './render.js';

/**
 * Renders a string whose placeholders are all parameters. Returns undefined for any other string, or if rendering
 * fails.
 */
export function tryRenderWithParams(text: string, params: Record<string, Scalar>): string | undefined {
  const { placeholders } = findPlaceholders(text);
  if (placeholders.some(({ reference }) => reference.kind !== 'param')) return undefined;
  return tryRender(() =>
    renderString(text, { params, planName: '', executionName: '', operation: '', outputs: {} }),
  );
}

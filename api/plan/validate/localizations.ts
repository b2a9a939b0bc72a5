import { isObject } from '../../core/json.js';
import type { Problem } from '../../core/problem.js';
import { renderString, renderValue, tryRender } from '../template/render.js';
import type { RenderScope } from '../template/render.js';
import type { Action, Scalar } from '../types.js';
import { warning } from '../../core/schemas/fields.js';

/** One use of an action, with the parameter values from its plan. */
export interface ActionUse {
  action: Action;
  params: Readonly<Record<string, Scalar>>;
  path: string;
}

const DEFAULT_PRIORITY = 500;

/**
 * Warns if actions of one plan write different Localizations with the same feed, namespace and priority. Clusternet
 * then orders them by the seconds field of their creation time, which makes the result of a failover unpredictable
 * (S3.34). Values that are unknown before an execution exists are ignored.
 */
export function checkPriorities(uses: readonly ActionUse[], planName: string): Problem[] {
  const seen = new Map<string, { name: string; path: string }>();
  const problems: Problem[] = [];
  for (const { action, params, path } of uses) {
    const written = readLocalization(action, {
      params: { ...params },
      planName,
      executionName: planName,
      operation: 'Execute',
      outputs: {},
    });
    if (written === undefined) continue;
    const { name, key, priority } = written;
    const first = seen.get(key);
    if (first === undefined) seen.set(key, { name, path });
    else if (first.name !== name) {
      const message = `is ${priority} (default ${DEFAULT_PRIORITY}), the same as for Localization "${first.name}" of ${first.path}, which changes the same feed, so the result is unpredictable; give them different priorities`;
      problems.push(warning(`${path}.localization.priority`, 'EqualPriority', message));
    }
  }
  return problems;
}

function readLocalization(
  { type, localization: block }: Action,
  scope: RenderScope,
): { name: string; key: string; priority: number } | undefined {
  if (type !== 'Localization' || block === undefined || block.operation === 'Delete') return undefined;
  const body = isObject(block.spec) ? block.spec : block;
  return tryRender(() => {
    const feed = renderValue(body.feed, scope);
    const priority = renderValue(body.priority ?? DEFAULT_PRIORITY, scope);
    if (!isObject(feed) || typeof priority !== 'number') return undefined;
    const { apiVersion, kind, namespace, name } = feed;
    const key = JSON.stringify([
      renderString(block.namespace, scope),
      apiVersion,
      kind,
      namespace ?? '',
      name,
      priority,
    ]);
    return { name: renderString(block.name, scope), key, priority };
  });
}

import { isActionType } from '../actions/table.js';
import type { Problem } from '../../core/problem.js';
import type { FieldReferences } from '../template/references.js';
import type { Action, Parameter } from '../types.js';
import { warning } from '../../core/schemas/fields.js';

/**
 * Reports `UnusedParameter` for parameters that a workflow declares but no action reads. Reports nothing if any action
 * has an unknown type.
 */
export function checkUnused(
  parameters: readonly Parameter[],
  actions: readonly Action[],
  mentions: readonly FieldReferences[],
): Problem[] {
  if (!actions.every((action) => isActionType(action.type))) return [];
  if (mentions.some((mention) => mention.dynamic.has('params'))) return [];
  const used = new Set(mentions.flatMap((mention) => [...mention.params]));
  return parameters.flatMap(({ name }, index) =>
    used.has(name)
      ? []
      : [
          warning(
            `spec.parameters[${index}]`,
            'UnusedParameter',
            `parameter "${name}" is not used by any action, so its value has no effect; use it or remove it`,
          ),
        ],
  );
}

import type { Refusal } from '../../../../api/core/refusal.js';
import { descriptorOf } from '../../../../api/plan/actions/table.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { ActionType } from '../../../../api/plan/types.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';
import type { ObjectOperation } from '../../objects/object-task.js';

/**
 * Renders an action's operation. The default is Create, as in bcs-drplan-controller. Names must match exactly,
 * including case.
 */
export function renderObjectOperation(
  type: ActionType,
  written: string | undefined,
  scope: RenderScope,
): { ok: true; operation: ObjectOperation } | ({ ok: false } & Refusal) {
  const operation = renderString(written || 'Create', scope);
  const { operations: allowed = [] } = descriptorOf(type);
  return allowed.includes(operation)
    ? { ok: true, operation: operation as ObjectOperation }
    : {
        ok: false,
        reason: 'InvalidOperation',
        message: `unknown operation "${operation}"; must be one of ${allowed.join(', ')}`,
      };
}

/**
 * Decides which action bodies contain secrets and must stay out of Temporal's history (S6.14). Activities read those
 * from the snapshot. Whatever a view of the definition would hide counts as a secret. The check affects only how a
 * body is delivered, never what the action does.
 */
import type { ActionDescriptor } from '../actions/descriptor.js';
import { ACTIONS } from '../actions/table.js';
import { redactDefinition } from '../view/redact-definition.js';
import { hideSecretValues } from '../view/secret-text.js';
import type { ActionBody } from './run.js';
import type { Action, RollbackAction } from '../types.js';

/** Whether an action, or a parameter that it uses, appears to contain a secret. */
export function carriesSecret(body: ActionBody): boolean {
  return (
    isChangedBy(hideSecretValues, body.params) ||
    actionCarriesSecret(body.action) ||
    (body.action.rollback !== undefined && actionCarriesSecret(body.action.rollback))
  );
}

/**
 * Checks the blocks of all types, because a block that does not match the action's type is still sent even though it
 * never runs.
 */
const actionCarriesSecret = (action: Action | RollbackAction): boolean =>
  Object.values<ActionDescriptor>(ACTIONS).some((descriptor) => {
    const block = (action as Record<string, unknown>)[descriptor.field];
    if (block === undefined) return false;
    return descriptor.carriesSecret?.(block) === true || isChangedBy(redactDefinition, block);
  });

const isChangedBy = <T>(redact: (value: T) => unknown, value: T): boolean =>
  JSON.stringify(redact(value)) !== JSON.stringify(value);

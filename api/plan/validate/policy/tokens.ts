import type { FieldPolicyResult } from '../../actions/descriptor.js';
import { listTokenUses } from '../../cloud/token-uses.js';
import type { Policy } from '../../policy.js';
import type { Action } from '../../types.js';
import { checkUrlPolicy } from '../requests.js';
import { isTemplated } from '../sample.js';

export const NEEDS_SERVICE_ACCOUNT =
  "a cloud identity needs a ServiceAccount of the plan's own, because the worker never lends its identity; set spec.serviceAccountName";

const ifKnown = (text: string): string | undefined => (isTemplated(text) ? undefined : text);

/**
 * Checks the statically known destinations of an action's ServiceAccount tokens.
 *
 * @param account undefined means the controller's own identity
 */
export function checkTokenPolicy(
  action: Action,
  policy: Policy,
  account: string | undefined,
): FieldPolicyResult[] {
  return listTokenUses(action).flatMap(({ path: at, audience, tokenUrl }) => {
    const why =
      account === undefined
        ? NEEDS_SERVICE_ACCOUNT
        : policy.refuseToken({ audience: ifKnown(audience), tokenUrl: ifKnown(tokenUrl) });
    return [{ at, why }, ...checkUrlPolicy(tokenUrl, policy, at)];
  });
}

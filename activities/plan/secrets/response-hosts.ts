/** Keeps a request's parameters from sending a hidden response, such as a login's token, to another host (S8.12). */
import { changesNothing } from '../../../api/plan/actions/action-defaults.js';
import { listCredentialRoutes } from '../../../api/plan/hosts/credential-routes.js';
import { hasGivenHost, renderRequestOrigin } from '../../../api/plan/hosts/given-hosts.js';
import { collectReferences } from '../../../api/plan/template/placeholders.js';
import type { HTTPAction } from '../../../api/plan/types.js';
import type { PermanentFailure } from '../../core/attempt-failure.js';
import { findRefusedHost } from '../../core/secrets.js';
import { refuseAction } from '../attempt/failure.js';
import type { Attempt } from '../attempt/handler.js';
import { secretReaderOf } from './action-secrets.js';
import { readWorkflowUse } from './given-hosts.js';
import type { ResponseOrigin } from './secret-outputs.js';

/** What anyone could have read has no issuer, and may go anywhere. */
export function findResponseOrigin({
  action,
  task,
  scope,
  allowedHosts = new Set(),
}: Attempt): ResponseOrigin {
  const { http } = action;
  const isPublic =
    changesNothing(action) && (http?.headers ?? listCredentialRoutes(action, '')[0]) === undefined;
  const issuer =
    http === undefined || isPublic ? undefined : renderRequestOrigin(http, task.run.plan.namespace, scope);
  return { allowedHosts: [...allowedHosts], issuer };
}

/** A response may go to a fixed host, back to its issuer, and to the hosts that its Secrets or a policy list. */
export async function checkSentResponses(
  http: HTTPAction,
  host: string,
  attempt: Attempt,
): Promise<PermanentFailure | undefined> {
  const { revealed = [], scope, task, policy } = attempt;
  if (revealed.length === 0 || policy.listsHosts === true) return undefined;
  const { outputs, params } = collectReferences([http.url, http.headers, http.body]);
  const origin = renderRequestOrigin(http, task.run.plan.namespace, scope);
  const isListed = ({ allowedHosts }: ResponseOrigin): boolean =>
    allowedHosts.length > 0 &&
    allowedHosts.every((allowed) => findRefusedHost(allowed, [host], secretReaderOf(attempt)) === undefined);
  const sent = revealed
    .filter(({ action, parameter }) =>
      parameter === undefined ? outputs.has(action) : params.has(parameter),
    )
    .find((one) => (one.issuer ?? origin) !== origin && !isListed(one));
  const use = sent && (await readWorkflowUse(attempt));
  if (sent === undefined || use === undefined || !hasGivenHost(use, http, scope)) return undefined;
  return refuseAction(
    'SecretHostRefused',
    `the response of action "${sent.action}" may not be sent to ${host}, which only the request names; set the address in the plan, list it in the allowed-hosts of that action's Secret, or set its http.sensitive: false`,
  );
}

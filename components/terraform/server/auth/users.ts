/** Authorizes Kubernetes users to read runs and workspaces. */
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { WorkspaceRow } from '../../store/rows.js';
import { RequestRefused } from '../http/refusal.js';
import type { ReviewUser, ServerCaller, UserAccess } from './callers.js';

/** @returns the user name @throws RequestRefused `Unauthenticated`, `Forbidden` */
async function requireAccess(reviewUser: ReviewUser, token: string, access: UserAccess): Promise<string> {
  const review = await reviewUser(token, access);
  if (review.kind === 'allowed') return review.user;
  throw new RequestRefused(review.status === 401 ? 'Unauthenticated' : 'Forbidden', review.message);
}

function requireUserToken(caller: ServerCaller): string {
  if (caller.purpose === 'person') return caller.token;
  throw new RequestRefused(
    'Forbidden',
    `this request is allowed only for a Kubernetes user, not for ${caller.purpose}`,
  );
}

/** Requires a user who may read the logs of a run. */
export async function requireLogReader(
  reviewUser: ReviewUser,
  caller: ServerCaller,
  { namespace, runName }: RunPin,
): Promise<void> {
  await requireAccess(reviewUser, requireUserToken(caller), {
    verb: 'get',
    resource: 'terraformruns',
    subresource: 'log',
    namespace,
    name: runName,
  });
}

/** Requires a user with a permission on a workspace. @returns the user name */
export async function requireWorkspaceUser(
  reviewUser: ReviewUser,
  { caller, row: { object } }: { caller: ServerCaller; row: WorkspaceRow },
  access: Pick<UserAccess, 'verb' | 'subresource'>,
): Promise<string> {
  const token = requireUserToken(caller);
  if (object === undefined)
    throw new RequestRefused(
      'UnknownOperation',
      'the server has no workspace with this UID: it has had no run yet',
    );
  return requireAccess(reviewUser, token, { ...access, resource: 'workspaces', ...object });
}

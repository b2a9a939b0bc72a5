/** Authorizes Kubernetes users to read runs and workspaces. */
import { SERVER_AUDIENCE, type RunPin } from '../../../../api/terraform/run-pin.js';
import type { WorkspaceRow } from '../../store/rows.js';
import type { ServerContext } from '../context.js';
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

/**
 * Returns the reviewer for logs, deliveries and plan text. With `--log-api-tokens`, it
 * repeats a failed TokenReview without an audience (O10.12). A user who is authenticated but forbidden is not reviewed
 * again.
 */
export const createLogReviewer =
  ({ reviewUser, reviewApiUser }: Pick<ServerContext, 'reviewUser' | 'reviewApiUser'>): ReviewUser =>
  async (token, access) => {
    const review = await reviewUser(token, access);
    if (review.kind === 'allowed' || review.status !== 401) return review;
    if (reviewApiUser !== undefined) return reviewApiUser(token, access);
    const fix = `use a token with the audience ${SERVER_AUDIENCE}, or start drover-server with --log-api-tokens`;
    return { ...review, message: `${review.message}; ${fix}` };
  };

/** Requires a user who may read the logs of a run. */
export async function requireLogReader(
  reviewUser: ReviewUser,
  caller: ServerCaller,
  { namespace, runName }: Pick<RunPin, 'namespace' | 'runName'>,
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
  { reviewUser, store }: Pick<ServerContext, 'reviewUser' | 'store'>,
  { caller, workspace, row: { object } }: { caller: ServerCaller; workspace: string; row: WorkspaceRow },
  access: Pick<UserAccess, 'verb' | 'subresource'>,
): Promise<string> {
  const token = requireUserToken(caller);
  if (object === undefined)
    throw new RequestRefused(
      'UnknownOperation',
      'the server has no workspace with this UID: it has had no run yet',
    );
  const wanted = { ...access, resource: 'workspaces', ...object } as const;
  const successor = await store.namesakes.newest(object);
  if (successor === undefined || successor === workspace) return requireAccess(reviewUser, token, wanted);
  // A permission for the name, or for a namespace that was created again, may be that of a later owner (T9.7).
  const { namespaceCreated } = await store.slots.slot(successor);
  const stored = (await store.versions.list(workspace)).map(({ at }) => Date.parse(at));
  const isSameNamespace = stored.every((at) => at >= Date.parse(namespaceCreated ?? ''));
  const review = await reviewUser(token, {
    ...wanted,
    name: '',
    namespace: isSameNamespace ? object.namespace : '',
  });
  if (review.kind === 'allowed') return review.user;
  const scope = isSameNamespace ? `of namespace ${object.namespace}` : 'of the cluster';
  throw new RequestRefused(
    review.status === 401 ? 'Unauthenticated' : 'Forbidden',
    `${review.message}; ${workspace} is a former workspace named ${object.name}, so this needs the permission for all workspaces ${scope}: ask an administrator to adopt its state`,
  );
}

import { STATES_PATH } from '../../../../api/terraform/run-pin.js';
import type { WorkspaceRow } from '../../store/rows.js';
import type { ServerContext } from '../context.js';
import type { Route, RouteRequest, RouteResponse } from '../http/route.js';

/** A request about a workspace. */
export interface WorkspaceRequest extends RouteRequest {
  workspace: string;
  row: WorkspaceRow;
}

/** Returns a function that builds routes under `/state/v1/<workspace>`. */
export const createWorkspaceRouter =
  ({ store }: ServerContext) =>
  (method: string, path: string, handle: (call: WorkspaceRequest) => Promise<RouteResponse>): Route => ({
    method,
    name: `state ${method} ${path.replace(/\/.*/, '')}`.trim(),
    pattern: new RegExp(
      `^${STATES_PATH}/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})${path === '' ? '' : `/${path}`}$`,
    ),
    async handle(request) {
      const [workspace = '', ...parts] = request.parts;
      return handle({ ...request, parts, workspace, row: await store.slots.slot(workspace) });
    },
  });

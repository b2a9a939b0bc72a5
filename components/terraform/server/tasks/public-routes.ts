/** The routes for run task endpoints: the result callback, and downloads of the data to check (T10.4, T10.5). */
import type { IncomingMessage } from 'node:http';
import type { TaskRow } from '../../store/rows.js';
import { readArtefact } from '../artefacts.js';
import type { ServerCaller } from '../auth/callers.js';
import type { ServerContext } from '../context.js';
import { RequestRefused, type ErrorResponse } from '../http/refusal.js';
import { jsonResponse, type RouteResponse, type Route, type RouteRequest } from '../http/route.js';
import { findStoredPlan } from '../runs/plans.js';
import { readTaskCallback } from './callback.js';
import { buildConfigurationDownload } from './configuration-download.js';
import { parseTaskTokenSubject, taskResultId, type TaskName } from './pinned-tasks.js';

/** How long the data stays readable after the result, because a task's callback may arrive before its last download. */
const READABLE_MS = 10 * 60_000;

/** A request from the bearer of a task result's token. */
interface TaskResultRequest extends TaskName {
  id: string;
  request: IncomingMessage;
}

export function publicRoutes(context: ServerContext): Route[] {
  const { store, now = () => new Date() } = context;

  const route = (
    method: string,
    path: string,
    name: string,
    handle: (call: TaskResultRequest) => Promise<RouteResponse>,
  ): Route => ({
    method,
    name: `task result ${name}`,
    pattern: new RegExp(`^/api/${path}$`),
    handle: ({ parts, caller, request }: RouteRequest) => {
      const [id = ''] = parts;
      return handle({ ...authenticateTask(caller, id), id, request });
    },
  });
  /** Builds a download route, which works only while the result's data is readable. */
  const downloadRoute = (
    path: string,
    read: (call: TaskResultRequest & { workspace: string }) => Promise<RouteResponse>,
  ): Route =>
    route('GET', `v2/task-results/([^/]+)/${path}`, path, async (call) => {
      const row = await store.tasks.task(call);
      if (row === undefined) throw new RequestRefused('NotStored', `task result ${call.id} not found`);
      checkStillReadable(row, now());
      return read({ ...call, workspace: (await store.runs.pinOf(call.run)).workspace });
    });
  const callback = (path: string): Route =>
    route('PATCH', path, 'callback', async (call) => {
      await handleCallback(context, call);
      return { kind: 'empty' };
    });

  return [
    callback('v2/task-results/([^/]+)/callback'),
    callback('v1/run-task-results/([^/]+)/callback'),
    downloadRoute('plan-json', async ({ run, workspace }) => ({
      ...(await readArtefact(store, { run, workspace, name: 'planJson' })),
      type: 'application/json',
    })),
    downloadRoute('configuration', async ({ run, workspace }) => {
      const { source } = await readArtefact(store, { run, workspace, name: 'archive' });
      return { kind: 'bytes', source: buildConfigurationDownload(source), type: 'application/gzip' };
    }),
    downloadRoute('resource-changes', async ({ run }) => {
      const plan = await findStoredPlan(store, run);
      if (plan === undefined) throw new RequestRefused('NotStored', `run ${run} has no plan yet`);
      const { add, change, destroy, resources, resourceCount, outputs } = plan.facts;
      return jsonResponse({
        plan_changes: { add, change, destroy },
        resource_count: resourceCount,
        resource_changes: resources.map(({ address, type, name, module = '', action }) => ({
          resource_address: address,
          resource_type: type,
          resource_name: name,
          module_address: module,
          action,
        })),
        output_changes: outputs,
      });
    }),
  ];
}

/** Accepts only the token of this exact result. @throws RequestRefused `Unauthenticated` */
function authenticateTask(caller: ServerCaller, id: string): TaskName {
  const name = caller.purpose === 'task' ? parseTaskTokenSubject(caller.id) : undefined;
  if (name === undefined || taskResultId(name) !== id)
    throw new RequestRefused('Unauthenticated', 'the token does not belong to this task result');
  return name;
}

/** Stores a task's callback. Its outcomes are either attached to the result's record or discarded. */
async function handleCallback(
  { store }: ServerContext,
  { request, ...key }: TaskResultRequest,
): Promise<void> {
  const { outcomes, ...reported } = await readTaskCallback(request);
  if (outcomes === undefined) {
    await store.tasks.callback(key, reported);
    return;
  }
  const { workspace } = await store.runs.pinOf(key.run);
  const content = await store.contents.keep(workspace, bytesOf(outcomes));
  await store.tasks.callback(key, { ...reported, outcomes: content });
}

async function* bytesOf(text: string): AsyncIterable<Uint8Array> {
  yield await Promise.resolve(Buffer.from(text));
}

function checkStillReadable({ id, endedAt }: TaskRow, now: Date): void {
  if (endedAt === undefined || now.getTime() < Date.parse(endedAt) + READABLE_MS) return;
  throw new RequestRefused(
    'StageOver',
    `task result ${id} ended at ${endedAt}; its data is no longer available`,
  );
}

/** Formats an error as JSON:API. */
export const jsonApiErrors = ({
  status,
  reason,
  message,
}: ErrorResponse): { type: string; body: unknown } => ({
  type: 'application/vnd.api+json',
  body: { errors: [{ status: String(status), code: reason, title: reason, detail: message }] },
});

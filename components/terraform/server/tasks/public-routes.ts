/** The routes for run task endpoints: the result callback, and downloads of the data to check (T10.4, T10.5). */
import type { IncomingMessage } from 'node:http';
import type { TaskRow } from '../../store/rows.js';
import { readArtefact } from '../artefacts.js';
import type { Caller } from '../auth/callers.js';
import type { ServerContext } from '../context.js';
import { Refusal, type ErrorAnswer } from '../http/refusal.js';
import { json, type Answer, type Route, type RouteRequest } from '../http/route.js';
import { madePlan } from '../runs/plans.js';
import { readCallback } from './callback.js';
import { nameInToken, taskResultId, type TaskName } from './pinned-tasks.js';

/** How long the data stays readable after the result, because a task's callback may arrive before its last download. */
const READABLE_MS = 10 * 60_000;

/** A request from the bearer of a task result's token. */
interface Asked extends TaskName {
  id: string;
  request: IncomingMessage;
}

export function publicRoutes(context: ServerContext): Route[] {
  const { store, now = () => new Date() } = context;

  const route = (
    method: string,
    path: string,
    name: string,
    handle: (asked: Asked) => Promise<Answer>,
  ): Route => ({
    method,
    name: `task result ${name}`,
    pattern: new RegExp(`^/api/${path}$`),
    handle: ({ parts, caller, request }: RouteRequest) => {
      const [id = ''] = parts;
      return handle({ ...nameOf(caller, id), id, request });
    },
  });
  /** Builds a download route, which works only while the result's data is readable. */
  const reading = (path: string, read: (asked: Asked & { workspace: string }) => Promise<Answer>): Route =>
    route('GET', `v2/task-results/([^/]+)/${path}`, path, async (asked) => {
      const row = await store.tasks.task(asked);
      if (row === undefined) throw new Refusal('NotStored', `task result ${asked.id} not found`);
      refuseOver(row, now());
      return read({ ...asked, workspace: (await store.runs.pinOf(asked.run)).workspace });
    });
  const callback = (path: string): Route =>
    route('PATCH', path, 'callback', async (asked) => {
      await takeCallback(context, asked);
      return { kind: 'empty' };
    });

  return [
    callback('v2/task-results/([^/]+)/callback'),
    callback('v1/run-task-results/([^/]+)/callback'),
    reading('plan-json', async ({ run, workspace }) => ({
      ...(await readArtefact(store, { run, workspace, name: 'planJson' })),
      type: 'application/json',
    })),
    reading('configuration', async ({ run, workspace }) => ({
      ...(await readArtefact(store, { run, workspace, name: 'archive' })),
      type: 'application/gzip',
    })),
    reading('resource-changes', async ({ run }) => {
      const plan = await madePlan(store, run);
      if (plan === undefined) throw new Refusal('NotStored', `run ${run} has no plan yet`);
      const { add, change, destroy, resources, resourceCount, outputs } = plan.facts;
      return json({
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
function nameOf(caller: Caller, id: string): TaskName {
  const name = caller.purpose === 'task' ? nameInToken(caller.id) : undefined;
  if (name === undefined || taskResultId(name) !== id)
    throw new Refusal('Unauthenticated', 'the token does not belong to this task result');
  return name;
}

/** Stores a task's callback. Its outcomes are either attached to the result's record or discarded. */
async function takeCallback({ store }: ServerContext, { request, ...key }: Asked): Promise<void> {
  const { outcomes, ...said } = await readCallback(request);
  if (outcomes === undefined) {
    await store.tasks.callback(key, said);
    return;
  }
  const { workspace } = await store.runs.pinOf(key.run);
  const content = await store.contents.keep(workspace, bytesOf(outcomes));
  await store.tasks.callback(key, { ...said, outcomes: content });
}

async function* bytesOf(text: string): AsyncIterable<Uint8Array> {
  yield await Promise.resolve(Buffer.from(text));
}

function refuseOver({ id, endedAt }: TaskRow, now: Date): void {
  if (endedAt === undefined || now.getTime() < Date.parse(endedAt) + READABLE_MS) return;
  throw new Refusal('StageOver', `task result ${id} ended at ${endedAt}; its data is no longer available`);
}

/** Formats an error as JSON:API. */
export const jsonApiErrors = ({ status, reason, message }: ErrorAnswer): { type: string; body: unknown } => ({
  type: 'application/vnd.api+json',
  body: { errors: [{ status: String(status), code: reason, title: reason, detail: message }] },
});

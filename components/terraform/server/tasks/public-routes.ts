/** What is served to those whom tasks call: their result, and what they are asked about (T10.4, T10.5). */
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

/** What is looked at stays readable for this long after the result: an answer may come before its last question. */
const READABLE_MS = 10 * 60_000;

/** A result that its bearer asks about. */
interface Asked extends TaskName {
  id: string;
  request: IncomingMessage;
}

/** Routes of the public listener. */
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
  /** What a task is asked about, while it is. */
  const reading = (path: string, read: (asked: Asked & { workspace: string }) => Promise<Answer>): Route =>
    route('GET', `v2/task-results/([^/]+)/${path}`, path, async (asked) => {
      const row = await store.tasks.task(asked);
      if (row === undefined) throw new Refusal('NotStored', `there is no task result ${asked.id}`);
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

/** Only the bearer of a token of this very result is anybody here. @throws Refusal `Unauthenticated` */
function nameOf(caller: Caller, id: string): TaskName {
  const name = caller.purpose === 'task' ? nameInToken(caller.id) : undefined;
  if (name === undefined || taskResultId(name) !== id)
    throw new Refusal('Unauthenticated', 'the token is not that of this task result');
  return name;
}

/** Stores what a task says; whatever it brings with it belongs to the row, or is gone. */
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
  throw new Refusal('StageOver', `task result ${id} is over since ${endedAt}: nothing is shown any more`);
}

/** Errors as JSON:API has them. */
export const jsonApiErrors = ({ status, reason, message }: ErrorAnswer): { type: string; body: unknown } => ({
  type: 'application/vnd.api+json',
  body: { errors: [{ status: String(status), code: reason, title: reason, detail: message }] },
});

/**
 * The routes under `/runs/v1/<run>/tasks/…` (T10.3, T10.5, T10.6). The protocol is defined in
 * `api/terraform/run-task.ts`.
 */
import type { PinnedRunTask, RunPin } from '../../../../api/terraform/run-pin.js';
import {
  pinnedName,
  TASKS_PATH,
  type TaskCall,
  type TaskFacts,
  type TaskRequestFacts,
  type TaskResults,
  type TaskResultView,
  type TaskStageName,
} from '../../../../api/terraform/run-task.js';
import { taskDigest } from '../../../../api/terraform/task-digest.js';
import { TASK_STAGES } from '../../../../api/terraform/schema/common.js';
import { mintServerToken } from '../../../../runtime/terraform/server-tokens.js';
import type { TaskRow } from '../../store/rows.js';
import { requirePurpose } from '../auth/callers.js';
import type { ServerContext } from '../context.js';
import { readJsonBody } from '../http/bodies.js';
import { RequestRefused } from '../http/refusal.js';
import { jsonResponse, type RouteResponse, type Route, type RouteRequest } from '../http/route.js';
import { findStoredPlan, readPinnedRun } from '../runs/plans.js';
import { requireRunReader, runRoutePattern } from '../runs/routes.js';
import { longPoll, parseWaitMs } from '../long-poll.js';
import { overrideBody, sentBody } from './bodies.js';
import { toNewTask, toTaskResultView, tasksForStage, taskTokenSubject } from './pinned-tasks.js';

const MAX_SMALL_BYTES = 64 * 1024;
const CANCELLED = 'the run is no longer waiting for this task';

/** A request about one stage of a run. */
interface StageRequest extends RouteRequest {
  pin: RunPin;
  workspace: string;
  stage: TaskStageName;
}

/** A request about one task of a stage. */
interface TaskRequest extends StageRequest {
  task: PinnedRunTask;
}

export function taskRoutes(context: ServerContext): Route[] {
  const { store, publicUrl } = context;
  const { tasks } = store;

  const stageRoute = (
    method: string,
    path: string,
    handle: (routed: StageRequest) => Promise<RouteResponse>,
  ): Route => ({
    method,
    name: `tasks ${method} ${path}`.trim(),
    pattern: runRoutePattern(`tasks/(${TASK_STAGES.join('|')})${path === '' ? '' : `/${path}`}`),
    async handle(request) {
      const [run = '', stage, ...parts] = request.parts;
      return handle({
        ...request,
        parts,
        stage: stage as TaskStageName,
        ...(await readPinnedRun(store, run)),
      });
    },
  });
  const taskRoute = (
    method: string,
    path: string,
    handle: (routed: TaskRequest) => Promise<RouteResponse>,
  ): Route => ({
    ...stageRoute(method, `([^/]+)/${path}`, (routed) => handle({ ...routed, task: findTask(routed) })),
    name: `task ${method} ${path}`,
  });
  const answer = ({ pin, stage, task }: TaskRequest, row: TaskRow): RouteResponse =>
    jsonResponse(toTaskResultView(pin, stage, task, row) satisfies TaskResultView);

  return [
    {
      method: 'GET',
      name: 'tasks GET facts',
      pattern: new RegExp(`^${TASKS_PATH}$`),
      handle: ({ caller }) => {
        requirePurpose(caller, 'bridge', 'worker');
        return Promise.resolve(
          jsonResponse({ ...(publicUrl !== undefined && { publicUrl }) } satisfies TaskFacts),
        );
      },
    },
    stageRoute('GET', '', async (routed) => {
      const { caller, pin, query, signal } = routed;
      requireRunReader(caller, pin);
      const seen = query.get('seen');
      const found = await longPoll(
        store,
        { id: pin.run, waitMs: parseWaitMs(query), signal },
        {
          read: async () => buildResults(routed, await tasks.ofRun(pin.run)),
          hasChanged: ({ results }) => taskDigest(results) !== seen,
        },
      );
      return jsonResponse(found);
    }),
    stageRoute('POST', 'cancel', async (routed) => {
      const { caller, pin, stage } = routed;
      requirePurpose(caller, 'worker');
      const all = tasksForStage(pin, stage).map((task) => toNewTask(pin, stage, task));
      return jsonResponse(buildResults(routed, await tasks.cancel(pin.run, all, CANCELLED)));
    }),
    taskRoute('POST', 'call', async (routed) => {
      requirePurpose(routed.caller, 'worker');
      return jsonResponse(await prepareTaskCall(context, routed));
    }),
    taskRoute('POST', 'sent', async (routed) => {
      const { caller, pin, stage, task, request } = routed;
      requirePurpose(caller, 'worker');
      const sent = await readJsonBody(request, { schema: sentBody, maxBytes: MAX_SMALL_BYTES });
      const key = toNewTask(pin, stage, task);
      return answer(
        routed,
        sent.kind === 'acknowledged' ? await tasks.acknowledge(key) : await tasks.notReached(key, sent),
      );
    }),
    taskRoute('GET', 'outcomes', async ({ caller, pin, workspace, stage, task }) => {
      requireRunReader(caller, pin);
      const content = (await tasks.task(toNewTask(pin, stage, task)))?.outcomes;
      if (content === undefined)
        throw new RequestRefused('NotStored', `task ${pinnedName(pin, task)} has reported no outcomes`);
      const { digest, bytes } = content;
      const source = store.contents.read(workspace, content);
      return { kind: 'bytes', source, digest, bytes, type: 'application/json' };
    }),
    taskRoute('POST', 'override', async (routed) => {
      const { caller, pin, stage, task, request } = routed;
      requirePurpose(caller, 'bridge');
      if (task.enforcementLevel === 'mandatory' && !task.overridable)
        throw new RequestRefused(
          'Forbidden',
          `task ${pinnedName(pin, task)} is mandatory, and its RunTask does not allow overrides`,
        );
      const override = await readJsonBody(request, { schema: overrideBody, maxBytes: MAX_SMALL_BYTES });
      return answer(routed, await tasks.override(toNewTask(pin, stage, task), override));
    }),
  ];
}

/** @throws RequestRefused `NotStored` if the run has no such task at this stage */
function findTask({ pin, stage, parts }: StageRequest): PinnedRunTask {
  const [name = ''] = parts;
  const task = tasksForStage(pin, stage).find((each) => pinnedName(pin, each) === name);
  if (task === undefined)
    throw new RequestRefused('NotStored', `run ${pin.run} has no task ${JSON.stringify(name)} at ${stage}`);
  return task;
}

function buildResults({ pin, stage }: StageRequest, rows: readonly TaskRow[]): TaskResults {
  const known = new Map(rows.map((row) => [row.id, row]));
  return {
    results: tasksForStage(pin, stage).map((task) =>
      toTaskResultView(pin, stage, task, known.get(toNewTask(pin, stage, task).id)),
    ),
  };
}

/**
 * Creates a task's record and returns the data for calling it. A task is not called if it would be unable to call back.
 */
async function prepareTaskCall(context: ServerContext, { pin, stage, task }: TaskRequest): Promise<TaskCall> {
  const { store, keyring, publicUrl } = context;
  const [plan] = await Promise.all([findStoredPlan(store, pin.run), requirePermit(context, pin, stage)]);
  if (stage !== 'pre_plan' && plan === undefined)
    throw new RequestRefused('NotStored', `run ${pin.run} has no plan for ${stage} to check`);
  const key = toNewTask(pin, stage, task);
  const { row, maySend } = await store.tasks.call(key);
  const answer = (after: TaskRow): TaskCall => ({ result: toTaskResultView(pin, stage, task, after) });
  if (!maySend) return answer(row);
  if (publicUrl === undefined) {
    const message = 'NoPublicUrl: drover-server has no --public-url, so run tasks cannot call back';
    return answer(await store.tasks.notReached(key, { kind: 'error', message }));
  }
  const url = (path: string): string => new URL(`/api/v2/task-results/${key.id}/${path}`, publicUrl).href;
  const request: TaskRequestFacts = {
    id: key.id,
    token: await mintServerToken(keyring, { purpose: 'task', id: taskTokenSubject(key) }),
    callbackUrl: url('callback'),
    configurationUrl: url('configuration'),
    ...(plan !== undefined && {
      planJsonUrl: url('plan-json'),
      resourceChangesUrl: url('resource-changes'),
    }),
    attempt: row.sends,
  };
  return { ...answer(row), request };
}

/** The apply stages require a permit, so that their tasks check the plan that was permitted. */
async function requirePermit({ store }: ServerContext, pin: RunPin, stage: TaskStageName): Promise<void> {
  if (stage !== 'pre_apply' && stage !== 'post_apply') return;
  if ((await store.runs.once(pin.run, 'permit')) === undefined)
    throw new RequestRefused('NoPermit', `run ${pin.run} has no permit, which ${stage} requires`);
}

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
import { mintToken } from '../../shared/server-tokens.js';
import type { TaskRow } from '../../store/rows.js';
import { allow } from '../auth/callers.js';
import type { ServerContext } from '../context.js';
import { readJson } from '../http/bodies.js';
import { Refusal } from '../http/refusal.js';
import { json, type Answer, type Route, type RouteRequest } from '../http/route.js';
import { madePlan, pinnedRun } from '../runs/plans.js';
import { allowReader, patternOf } from '../runs/routes.js';
import { waitForNews, waitMsOf } from '../waiting.js';
import { overrideBody, sentBody } from './bodies.js';
import { newTaskOf, resultView, tasksOf, tokenIdOf } from './pinned-tasks.js';

const MAX_SMALL_BYTES = 64 * 1024;
const CANCELLED = 'the run is no longer waiting for this task';

/** A request about one stage of a run. */
interface AskedStage extends RouteRequest {
  pin: RunPin;
  workspace: string;
  stage: TaskStageName;
}

/** A request about one task of a stage. */
interface AskedTask extends AskedStage {
  task: PinnedRunTask;
}

export function taskRoutes(context: ServerContext): Route[] {
  const { store, publicUrl } = context;
  const { tasks } = store;

  const ofStage = (method: string, path: string, handle: (asked: AskedStage) => Promise<Answer>): Route => ({
    method,
    name: `tasks ${method} ${path}`.trim(),
    pattern: patternOf(`tasks/(${TASK_STAGES.join('|')})${path === '' ? '' : `/${path}`}`),
    async handle(request) {
      const [run = '', stage, ...parts] = request.parts;
      return handle({
        ...request,
        parts,
        stage: stage as TaskStageName,
        ...(await pinnedRun(store, run)),
      });
    },
  });
  const ofTask = (method: string, path: string, handle: (asked: AskedTask) => Promise<Answer>): Route => ({
    ...ofStage(method, `([^/]+)/${path}`, (asked) => handle({ ...asked, task: taskOf(asked) })),
    name: `task ${method} ${path}`,
  });
  const answer = ({ pin, stage, task }: AskedTask, row: TaskRow): Answer =>
    json(resultView(pin, stage, task, row) satisfies TaskResultView);

  return [
    {
      method: 'GET',
      name: 'tasks GET facts',
      pattern: new RegExp(`^${TASKS_PATH}$`),
      handle: ({ caller }) => {
        allow(caller, 'bridge', 'worker');
        return Promise.resolve(json({ ...(publicUrl !== undefined && { publicUrl }) } satisfies TaskFacts));
      },
    },
    ofStage('GET', '', async (asked) => {
      const { caller, pin, query, signal } = asked;
      allowReader(caller, pin);
      const seen = query.get('seen');
      const found = await waitForNews(
        store,
        { id: pin.run, waitMs: waitMsOf(query), signal },
        {
          read: async () => resultsOf(asked, await tasks.ofRun(pin.run)),
          isNews: ({ results }) => taskDigest(results) !== seen,
        },
      );
      return json(found);
    }),
    ofStage('POST', 'cancel', async (asked) => {
      const { caller, pin, stage } = asked;
      allow(caller, 'worker');
      const all = tasksOf(pin, stage).map((task) => newTaskOf(pin, stage, task));
      return json(resultsOf(asked, await tasks.cancel(pin.run, all, CANCELLED)));
    }),
    ofTask('POST', 'call', async (asked) => {
      allow(asked.caller, 'worker');
      return json(await call(context, asked));
    }),
    ofTask('POST', 'sent', async (asked) => {
      const { caller, pin, stage, task, request } = asked;
      allow(caller, 'worker');
      const sent = await readJson(request, { schema: sentBody, maxBytes: MAX_SMALL_BYTES });
      const key = newTaskOf(pin, stage, task);
      return answer(
        asked,
        sent.kind === 'acknowledged' ? await tasks.acknowledge(key) : await tasks.notReached(key, sent),
      );
    }),
    ofTask('GET', 'outcomes', async ({ caller, pin, workspace, stage, task }) => {
      allowReader(caller, pin);
      const content = (await tasks.task(newTaskOf(pin, stage, task)))?.outcomes;
      if (content === undefined)
        throw new Refusal('NotStored', `task ${pinnedName(pin, task)} has reported no outcomes`);
      const { digest, bytes } = content;
      const source = store.contents.read(workspace, content);
      return { kind: 'bytes', source, digest, bytes, type: 'application/json' };
    }),
    ofTask('POST', 'override', async (asked) => {
      const { caller, pin, stage, task, request } = asked;
      allow(caller, 'bridge');
      if (task.enforcementLevel === 'mandatory' && !task.overridable)
        throw new Refusal(
          'Forbidden',
          `task ${pinnedName(pin, task)} is mandatory, and its RunTask does not allow overrides`,
        );
      const override = await readJson(request, { schema: overrideBody, maxBytes: MAX_SMALL_BYTES });
      return answer(asked, await tasks.override(newTaskOf(pin, stage, task), override));
    }),
  ];
}

/** @throws RequestRefused `NotStored` if the run has no such task at this stage */
function taskOf({ pin, stage, parts }: AskedStage): PinnedRunTask {
  const [name = ''] = parts;
  const task = tasksOf(pin, stage).find((each) => pinnedName(pin, each) === name);
  if (task === undefined)
    throw new Refusal('NotStored', `run ${pin.run} has no task ${JSON.stringify(name)} at ${stage}`);
  return task;
}

function resultsOf({ pin, stage }: AskedStage, rows: readonly TaskRow[]): TaskResults {
  const known = new Map(rows.map((row) => [row.id, row]));
  return {
    results: tasksOf(pin, stage).map((task) =>
      resultView(pin, stage, task, known.get(newTaskOf(pin, stage, task).id)),
    ),
  };
}

/**
 * Creates a task's record and returns the data for calling it. A task is not called if it would be unable to call back.
 */
async function call(context: ServerContext, { pin, stage, task }: AskedTask): Promise<TaskCall> {
  const { store, ring, publicUrl } = context;
  const [plan] = await Promise.all([madePlan(store, pin.run), refuseEarly(context, pin, stage)]);
  if (stage !== 'pre_plan' && plan === undefined)
    throw new Refusal('NotStored', `run ${pin.run} has no plan for ${stage} to check`);
  const key = newTaskOf(pin, stage, task);
  const { row, mayLeave } = await store.tasks.call(key);
  const answer = (after: TaskRow): TaskCall => ({ result: resultView(pin, stage, task, after) });
  if (!mayLeave) return answer(row);
  if (publicUrl === undefined) {
    const message = 'NoPublicUrl: drover-server has no --public-url, so run tasks cannot call back';
    return answer(await store.tasks.notReached(key, { kind: 'error', message }));
  }
  const url = (path: string): string => new URL(`/api/v2/task-results/${key.id}/${path}`, publicUrl).href;
  const request: TaskRequestFacts = {
    id: key.id,
    token: await mintToken(ring, { purpose: 'task', id: tokenIdOf(key) }),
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
async function refuseEarly({ store }: ServerContext, pin: RunPin, stage: TaskStageName): Promise<void> {
  if (stage !== 'pre_apply' && stage !== 'post_apply') return;
  if ((await store.runs.once(pin.run, 'permit')) === undefined)
    throw new Refusal('NoPermit', `run ${pin.run} has no permit, which ${stage} requires`);
}

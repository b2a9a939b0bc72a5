/** Calls a task (T10.2, T10.3). */
import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { secretsOf } from '../../../api/core/redact.js';
import type { PinnedRunTask, RunPin } from '../../../api/terraform/run-pin.js';
import { pinnedName, type TaskSent, type TaskStageName } from '../../../api/terraform/run-task.js';
import type { Outgoing } from '../../core/http-exchange.js';
import { post } from '../post.js';
import type { TaskResult } from '../../../workflows/terraform/contract.js';
import { readAccountSecret, type ReadSecret, type SecretAccess } from '../account-secrets.js';
import { signTask, TASK_SIGNATURE, taskBody } from './request-body.js';
import type { TaskServer } from './task-server.js';

/** What tasks are called with. */
export interface TaskDeps {
  server: TaskServer;
  secrets: SecretAccess;
  outgoing: Outgoing;
}

/** Time that a service may take to acknowledge. */
const ACKNOWLEDGE_MS = 15_000;
/** Waits before the second request and each later one, in seconds: five requests leave in two minutes. */
const WAITS_S = [2, 5, 15, 25];

/** Lets one request leave, where one may. Throws while another may help. */
export async function sendTask(
  { server, secrets, outgoing }: TaskDeps,
  { run, stage, task: name }: { run: string; stage: TaskStageName; task: string },
): Promise<TaskResult> {
  const pin = await server.pin(run);
  const task = taskOf(pin, name);
  const signal = Context.current().cancellationSignal;
  // First, so that an API server that is away costs no request.
  const key = await keyOf(task, secrets, signal);
  const [plan, called] = [await server.plan(run), await server.call(run, stage, name)];
  const { request, result } = called;
  if (request === undefined) return result;
  const tell = (sent: TaskSent): Promise<TaskResult> => server.sent(run, stage, name, sent);
  // Without its key nothing is sent: unsigned, it would be refused, or believed by somebody who should not.
  if (key?.kind === 'refused') return tell({ kind: 'error', message: `${key.reason}: ${key.message}` });

  const hidden = secretsOf();
  hidden.add(request.token);
  if (key !== undefined) hidden.add(key.text);
  const body = taskBody({ pin, task, stage }, { result, request }, plan);
  const answer = await post(
    {
      url: new URL(task.endpointUrl),
      headers: headersOf(body, key?.text),
      body,
      timeoutMs: ACKNOWLEDGE_MS,
    },
    outgoing,
    { signal, redact: hidden.redact },
  );
  if (answer.kind === 'answered' && answer.status === 200) return tell({ kind: 'acknowledged' });
  const after = await tell(
    answer.kind === 'refused'
      ? { kind: 'error', message: `${answer.reason}: ${answer.message}` }
      : { kind: 'again', message: answer.message },
  );
  // It may have answered by a callback meanwhile, or have been called often enough.
  if (after.status !== 'pending') return after;
  throw ApplicationFailure.create({
    message: answer.message,
    type: 'NotAcknowledged',
    nextRetryDelay: `${WAITS_S[request.attempt - 1] ?? 25} s`,
  });
}

function taskOf(pin: RunPin, name: string): PinnedRunTask {
  const task = pin.tasks?.find((each) => pinnedName(pin, each) === name);
  if (task === undefined)
    throw ApplicationFailure.nonRetryable(
      `run ${pin.run} has no task ${JSON.stringify(name)}`,
      'UnknownTask',
    );
  return task;
}

/** The key that requests are signed with; undefined where there is none. */
export const keyOf = async (
  task: Pick<PinnedRunTask, 'hmacKeySecretRef' | 'serviceAccountName' | 'namespace' | 'name'>,
  secrets: SecretAccess,
  signal: AbortSignal,
): Promise<ReadSecret | undefined> =>
  task.hmacKeySecretRef === undefined
    ? undefined
    : readAccountSecret(secrets, task, {
        key: task.hmacKeySecretRef,
        what: 'which requests are signed with',
        signal,
      });

/** Headers of a request to a task; the signature is missing where there is no key. */
export const headersOf = (body: string, key: string | undefined): Map<string, string> =>
  new Map([
    ['content-type', 'application/json'],
    ['user-agent', 'drover'],
    ...(key === undefined ? [] : [[TASK_SIGNATURE, signTask(key, body)] as [string, string]]),
  ]);

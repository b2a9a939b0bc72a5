/** Sends the request for a run task (T10.2, T10.3). */
import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { createSecretRedactor } from '../../../api/core/redact.js';
import type { PinnedRunTask, RunPin } from '../../../api/terraform/run-pin.js';
import { pinnedName, type TaskSent, type TaskStageName } from '../../../api/terraform/run-task.js';
import type { OutboundDeps } from '../../core/http-exchange.js';
import type { ClusterReader } from '../fetch/account.js';
import { postToService } from '../post.js';
import type { TaskResult } from '../../../workflows/terraform/contract.js';
import { readAccountSecret, type AccountSecretResult } from '../account-secrets.js';
import { signTaskBody, TASK_SIGNATURE_HEADER, buildTaskRequestBody } from './request-body.js';
import type { TaskServer } from './task-server.js';
import { readRunFacts } from '../run-facts.js';

export interface TaskDeps {
  server: TaskServer;
  secrets: ClusterReader;
  outgoing: OutboundDeps;
  consoleUrl?: string | undefined;
}

const ACKNOWLEDGE_TIMEOUT_MS = 15_000;
/** Delay before each retry, in seconds. All five requests are sent within two minutes. */
const RETRY_DELAYS_S = [2, 5, 15, 25];

/** Sends one request, if the server allows it. Throws if a retry may help. */
export async function sendTask(
  { server, secrets, outgoing, consoleUrl }: TaskDeps,
  { run, stage, task: name }: { run: string; stage: TaskStageName; task: string },
): Promise<TaskResult> {
  const pin = await server.pin(run);
  const task = findPinnedTask(pin, name);
  const signal = Context.current().cancellationSignal;
  // Read the key first, so that an unavailable API server does not use up an attempt.
  const key = await readTaskSigningKey(task, secrets, signal);
  const [facts, called] = [await readRunFacts(server, pin, consoleUrl), await server.call(run, stage, name)];
  const { request, result } = called;
  if (request === undefined) return result;
  const report = (sent: TaskSent): Promise<TaskResult> => server.sent(run, stage, name, sent);
  // Never send without the key: an unsigned request would be rejected, or accepted by a service that should not trust
  // it.
  if (key?.kind === 'refused') return report({ kind: 'error', message: `${key.reason}: ${key.message}` });

  const redactor = createSecretRedactor();
  redactor.add(request.token);
  if (key !== undefined) redactor.add(key.text);
  const body = buildTaskRequestBody({ task, stage }, { result, request }, facts);
  const answer = await postToService(
    {
      url: new URL(task.endpointUrl),
      headers: buildTaskHeaders(body, key?.text, task.payloadFormat),
      body,
      timeoutMs: ACKNOWLEDGE_TIMEOUT_MS,
    },
    outgoing,
    { signal, redact: redactor.redact },
  );
  if (answer.kind === 'answered' && answer.status === 200) return report({ kind: 'acknowledged' });
  const after = await report(
    answer.kind === 'refused'
      ? { kind: 'error', message: `${answer.reason}: ${answer.message}` }
      : { kind: 'again', message: answer.message },
  );
  // The service may have called back in the meantime, or the attempts may be used up.
  if (after.status !== 'pending') return after;
  throw ApplicationFailure.create({
    message: answer.message,
    type: 'NotAcknowledged',
    nextRetryDelay: `${RETRY_DELAYS_S[request.attempt - 1] ?? 25} s`,
  });
}

function findPinnedTask(pin: RunPin, name: string): PinnedRunTask {
  const task = pin.tasks?.find((each) => pinnedName(pin, each) === name);
  if (task === undefined)
    throw ApplicationFailure.nonRetryable(
      `run ${pin.run} has no task ${JSON.stringify(name)}`,
      'UnknownTask',
    );
  return task;
}

/** Reads the task's HMAC key. Returns undefined if the task has none. */
export const readTaskSigningKey = async (
  task: Pick<PinnedRunTask, 'hmacKeySecretRef' | 'serviceAccountName' | 'namespace' | 'name'>,
  secrets: ClusterReader,
  signal: AbortSignal,
): Promise<AccountSecretResult | undefined> =>
  task.hmacKeySecretRef === undefined
    ? undefined
    : readAccountSecret(secrets, task, {
        key: task.hmacKeySecretRef,
        what: 'which is used to sign requests',
        signal,
      });

/** The signature header is omitted if there is no key. */
export const buildTaskHeaders = (
  body: string,
  key: string | undefined,
  format?: PinnedRunTask['payloadFormat'],
): Map<string, string> =>
  new Map([
    ['content-type', 'application/json'],
    ['user-agent', 'drover'],
    ...(key === undefined
      ? []
      : [
          [
            TASK_SIGNATURE_HEADER,
            `${format === 'iac_platform' ? 'sha512=' : ''}${signTaskBody(key, body)}`,
          ] as [string, string],
        ]),
  ]);

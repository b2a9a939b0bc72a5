/**
 * Pings a RunTask's endpoint (T10.1). The RunTask is read from the cluster, so that a caller cannot have its key sign a
 * request of the caller's choice.
 */
import { Context } from '@temporalio/activity';
import { createSecretRedactor } from '../../../api/core/redact.js';
import { TERRAFORM_KIND_NAMES } from '../../../api/terraform/kind-names.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { ObjectRef } from '../../../workflows/core/contract.js';
import type { PingAnswer } from '../../../workflows/terraform/contract/ping.js';
import { postToService } from '../post.js';
import { buildTaskHeaders, readTaskSigningKey, type TaskDeps } from './send.js';

const PING_TIMEOUT_MS = 15_000;

/**
 * Sends one ping.
 *
 * @throws KubeError if the API server is unavailable
 */
export async function pingTask(
  { secrets, outgoing }: Pick<TaskDeps, 'secrets' | 'outgoing'>,
  { object }: { object: ObjectRef },
): Promise<PingAnswer> {
  const { namespace, name, uid } = object;
  const signal = Context.current().cancellationSignal;
  const { group, version, kind } = TERRAFORM_KIND_NAMES.RunTask;
  const live = await secrets.kube.get<RunTask>(
    { apiVersion: `${group}/${version}`, kind, namespace, name },
    { signal },
  );
  if (live?.metadata.uid !== uid) return refused('Gone', `RunTask ${namespace}/${name} no longer exists`);
  const { endpointUrl } = live.spec;
  const key = await readTaskSigningKey({ ...live.spec, namespace, name }, secrets, signal);
  if (key?.kind === 'refused') return refused(key.reason, key.message);
  const body = pingBody(live.spec.globalEnforcementLevel ?? 'advisory', new Date());
  const redactor = createSecretRedactor();
  if (key !== undefined) redactor.add(key.text);
  const answer = await postToService(
    {
      url: new URL(endpointUrl),
      headers: buildTaskHeaders(body, key?.text, live.spec.payloadFormat),
      body,
      timeoutMs: PING_TIMEOUT_MS,
    },
    outgoing,
    { signal, redact: redactor.redact },
  );
  if (answer.kind === 'answered' && answer.status === 200) return { kind: 'answered' };
  return refused(answer.kind === 'refused' ? answer.reason : 'NotAnswered', answer.message);
}

const refused = (reason: string, message: string): PingAnswer => ({ kind: 'refused', reason, message });

/** The payload that run task services recognize as a test. It requests no work, and no callback is expected. */
const pingBody = (enforcementLevel: string, now: Date): string =>
  JSON.stringify({
    payload_version: 1,
    stage: 'test',
    access_token: 'test-token',
    capabilities: { outcomes: true },
    ...EMPTY_FIELDS,
    is_speculative: false,
    // Some services parse this as a timestamp and reject any other value.
    run_created_at: now.toISOString(),
    task_result_enforcement_level: enforcementLevel,
  });

/** Strings, because a service may check the types before it looks at the stage. */
const EMPTY_FIELDS = Object.fromEntries(
  [
    ...['configuration_version_download_url', 'configuration_version_id', 'organization_name', 'run_app_url'],
    ...[
      'run_created_by',
      'run_id',
      'run_message',
      'task_result_callback_url',
      'task_result_id',
      'vcs_branch',
    ],
    ...['vcs_commit_url', 'vcs_pull_request_url', 'vcs_repo_url', 'workspace_app_url', 'workspace_id'],
    ...['workspace_name', 'workspace_working_directory'],
  ].map((key) => [key, '']),
);

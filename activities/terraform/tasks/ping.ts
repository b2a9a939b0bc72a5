/** Asks a RunTask whether it is there (T10.1): read from the cluster, so that nobody has keys used for what he says himself. */
import { Context } from '@temporalio/activity';
import { secretsOf } from '../../../api/core/redact.js';
import { TERRAFORM_KIND_NAMES } from '../../../api/terraform/kind-names.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { ObjectRef } from '../../../workflows/core/contract.js';
import type { PingAnswer } from '../../../workflows/terraform/contract-ping.js';
import { post } from '../post.js';
import { headersOf, keyOf, type TaskDeps } from './send.js';

/** Time that it may take to answer. */
const ANSWER_MS = 15_000;

/** Sends one ping. Throws KubeError where the cluster does not answer. */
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
  if (live?.metadata.uid !== uid) return refused('Gone', `there is no RunTask ${namespace}/${name} any more`);
  const { endpointUrl } = live.spec;
  const key = await keyOf({ ...live.spec, namespace, name }, secrets, signal);
  if (key?.kind === 'refused') return refused(key.reason, key.message);
  const body = pingBody(live.spec.globalEnforcementLevel ?? 'advisory', new Date());
  const hidden = secretsOf();
  if (key !== undefined) hidden.add(key.text);
  const answer = await post(
    { url: new URL(endpointUrl), headers: headersOf(body, key?.text), body, timeoutMs: ANSWER_MS },
    outgoing,
    { signal, redact: hidden.redact },
  );
  if (answer.kind === 'answered' && answer.status === 200) return { kind: 'answered' };
  return refused(answer.kind === 'refused' ? answer.reason : 'NotAnswered', answer.message);
}

const refused = (reason: string, message: string): PingAnswer => ({ kind: 'refused', reason, message });

/** What services of this kind know as a test: nothing is asked, and no callback is awaited. */
const pingBody = (enforcementLevel: string, now: Date): string =>
  JSON.stringify({
    payload_version: 1,
    stage: 'test',
    access_token: 'test-token',
    capabilities: { outcomes: true },
    ...NOTHING,
    is_speculative: false,
    // Some read it as a time, and refuse what is none.
    run_created_at: now.toISOString(),
    task_result_enforcement_level: enforcementLevel,
  });

const NOTHING = Object.fromEntries(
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
  ].map((key) => [key, null]),
);

/**
 * The body of a run task request: the standard run task fields, plus those of the Terraform platform that Drover ports
 * (T10.2).
 */
import { createHmac } from 'node:crypto';
import type { PinnedRunTask, RunPin, StoredPlan } from '../../../api/terraform/run-pin.js';
import { sanitizeRunDescription } from '../run-text.js';
import type { TaskCall, TaskRequestFacts, TaskStageName } from '../../../api/terraform/run-task.js';

/** Signs the body exactly as it is sent, because services verify the signature against the raw bytes. */
export const signTaskBody = (key: string, body: string): string =>
  createHmac('sha512', key).update(body).digest('hex');

export const TASK_SIGNATURE_HEADER = 'x-tfc-task-signature';

/** Builds the serialized body, so that the same bytes are signed and sent. */
export function buildTaskRequestBody(
  { pin, task, stage }: { pin: RunPin; task: PinnedRunTask; stage: TaskStageName },
  { result, request }: { result: TaskCall['result']; request: TaskRequestFacts },
  plan: StoredPlan | undefined,
): string {
  const { about, engine } = pin;
  // Some services parse this as a timestamp and reject any other value.
  const createdAt = about?.createdAt ?? result.startedAt;
  const description = sanitizeRunDescription(pin) || null;
  return JSON.stringify({
    payload_version: 1,
    stage,
    access_token: request.token,
    capabilities: { outcomes: true },
    configuration_version_download_url: request.configurationUrl,
    configuration_version_id: null,
    is_speculative: pin.type !== 'plan_and_apply',
    organization_name: pin.namespace,
    run_app_url: null,
    run_created_at: createdAt,
    run_created_by: about?.requester ?? null,
    run_id: pin.run,
    run_message: description,
    task_result_callback_url: request.callbackUrl,
    task_result_enforcement_level: task.enforcementLevel,
    task_result_id: request.id,
    vcs_branch: null,
    vcs_commit_url: null,
    vcs_pull_request_url: null,
    vcs_repo_url: null,
    workspace_app_url: null,
    workspace_id: pin.workspace,
    workspace_name: pin.workspaceName,
    workspace_working_directory: pin.workdir,
    ...planFields(request, plan),
    task_id: pin.run,
    task_type: pin.type,
    task_status: 'running',
    task_description: description,
    task_created_at: createdAt,
    task_created_by: about?.requester ?? null,
    task_app_url: null,
    workspace_workdir: pin.workdir,
    workspace_terraform_version: engine.version,
    workspace_execution_mode: pin.executionMode,
    timeout_seconds: task.timeoutSeconds,
  });
}

/** The fields that are present only after a plan exists. */
function planFields(
  { planJsonUrl, resourceChangesUrl }: TaskRequestFacts,
  stored: StoredPlan | undefined,
): Record<string, unknown> {
  if (planJsonUrl === undefined || stored === undefined) return {};
  const { add, change, destroy } = stored.plan;
  return {
    plan_json_api_url: planJsonUrl,
    plan_changes: { add, change, destroy },
    resource_changes_api_url: resourceChangesUrl,
  };
}

/**
 * The body of a run task request: the standard run task fields, plus those of the Terraform platform that Drover ports
 * (T10.2).
 */
import { createHmac } from 'node:crypto';
import type { PinnedRunTask, StoredPlan } from '../../../api/terraform/run-pin.js';
import { sanitizeRunDescription } from '../run-text.js';
import type { TaskCall, TaskRequestFacts, TaskStageName } from '../../../api/terraform/run-task.js';
import { findRepositoryUrl } from '../../../api/terraform/run-vcs.js';
import type { RunFacts } from '../run-facts.js';

/** Signs the body exactly as it is sent, because services verify the signature against the raw bytes. */
export const signTaskBody = (key: string, body: string): string =>
  createHmac('sha512', key).update(body).digest('hex');

export const TASK_SIGNATURE_HEADER = 'x-tfc-task-signature';

/** Builds the serialized body, so that the same bytes are signed and sent. */
export function buildTaskRequestBody(
  { task, stage }: { task: PinnedRunTask; stage: TaskStageName },
  { result, request }: { result: TaskCall['result']; request: TaskRequestFacts },
  { pin, plan, vcs, engineVersion, links }: RunFacts,
): string {
  const { about } = pin;
  // Some services parse this as a timestamp and reject any other value.
  const createdAt = about?.createdAt ?? result.startedAt;
  const description = sanitizeRunDescription(pin) || null;
  const repository = findRepositoryUrl(pin.specs);
  return JSON.stringify({
    payload_version: 1,
    stage,
    access_token: request.token,
    capabilities: { outcomes: true },
    configuration_version_download_url: request.configurationUrl,
    // Every run has a snapshot of its own.
    configuration_version_id: `cv-${pin.run}`,
    is_speculative: pin.type !== 'plan_and_apply',
    organization_name: pin.namespace,
    run_app_url: links?.run ?? '',
    run_created_at: createdAt,
    run_created_by: about?.requester ?? '',
    run_id: pin.run,
    run_message: description ?? vcs?.message ?? '',
    task_result_callback_url: request.callbackUrl,
    task_result_enforcement_level: task.enforcementLevel,
    task_result_id: request.id,
    // Null means that it does not apply to this run, as in HCP Terraform.
    vcs_branch: vcs ? (vcs.branch ?? '') : null,
    vcs_commit_url: vcs ? (vcs.commitUrl ?? `${repository}/commit/${vcs.commit}`) : null,
    vcs_pull_request_url: vcs?.pullRequest?.url ?? null,
    vcs_repo_url: repository ?? null,
    workspace_app_url: links?.workspace ?? '',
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
    task_app_url: links?.run ?? null,
    workspace_workdir: pin.workdir,
    workspace_terraform_version: engineVersion,
    workspace_execution_mode: pin.executionMode,
    timeout_seconds: task.timeoutSeconds,
    ...(task.payloadFormat === 'iac_platform' && platformFields(request, { pin, engineVersion }, createdAt)),
  });
}

const platformFields = (
  { planJsonUrl, resourceChangesUrl }: TaskRequestFacts,
  { pin, engineVersion }: Pick<RunFacts, 'pin' | 'engineVersion'>,
  createdAt: string | undefined,
): Record<string, unknown> => ({
  task: {
    id: pin.run,
    type: pin.type,
    status: 'running',
    created_by: pin.about?.requester ?? null,
    created_at: createdAt,
  },
  workspace: {
    id: pin.workspace,
    name: pin.workspaceName,
    terraform_version: engineVersion,
    execution_mode: pin.executionMode,
  },
  plan_data_url: planJsonUrl,
  resource_changes_url: resourceChangesUrl,
});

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

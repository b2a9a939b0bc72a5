/** Builds a Workspace spec from the responses for a workspace and its variables, tasks, targets and remote data. */
import type { ImportContext } from './conversion.js';
import {
  readBooleanField,
  omitUndefinedFields,
  toKubernetesName,
  readNumberField,
  readTextField,
  readListField,
  type ResponseFields,
} from './fields.js';

const PLACEHOLDER = '# The configuration was not in the imported files.\n';

/** @param name the workspace's Kubernetes name */
export function buildImportedWorkspaceSpec(
  conversion: ImportContext,
  name: string,
  fields: ResponseFields,
): Record<string, unknown> {
  const { serviceAccount, find } = conversion;
  const about = `workspace ${name}`;
  const wasLocked = readBooleanField(fields, 'is_locked') === true;
  const drift = readBooleanField(fields, 'drift_check_enabled');
  if (drift === true && readTextField(fields, 'drift_check_time_zone') === undefined)
    find({ effect: 'note', about, message: 'its drift window had no time zone, so UTC is assumed' });
  if (wasLocked)
    find({
      effect: 'note',
      about,
      message: `was locked: ${readTextField(fields, 'lock_reason') ?? 'no reason'}`,
    });
  if (readBooleanField(fields, 'auto_apply') === true)
    find({
      effect: 'note',
      about,
      message: 'had auto-apply enabled; set autoApply when you remove planOnly',
    });
  if (readBooleanField(fields, 'plan_only') === true)
    find({ effect: 'note', about, message: 'was already plan-only; keep planOnly set' });
  return {
    engine: 'terraform',
    terraformVersion: convertVersion(conversion, about, fields),
    configuration: convertConfiguration(conversion, name),
    workdir: workdirOf(fields),
    variables: nonEmpty(convertVariables(conversion, name, fields)),
    serviceAccountName: serviceAccount,
    ...convertExecutionMode(conversion, about, fields),
    // Without the configuration and the state, an apply would destroy or recreate every resource.
    planOnly: true,
    outputsSharing: readTextField(fields, 'outputs_sharing'),
    outputsAllowed: nonEmpty(
      readListField(fields, 'outputs_allowed').map(
        (id) => conversion.named('workspace', id) ?? toKubernetesName(id),
      ),
    ),
    remoteData: nonEmpty(convertRemoteData(conversion, name, fields)),
    runTasks: nonEmpty(convertRunTasks(conversion, about, fields)),
    notifications: nonEmpty(convertNotifications(conversion, about, fields)),
    driftCheckEnabled: drift,
    driftCheckStartTime: readTextField(fields, 'drift_check_start_time'),
    driftCheckEndTime: readTextField(fields, 'drift_check_end_time'),
    driftCheckInterval: convertDriftInterval(fields),
  };
}

const nonEmpty = <T>(list: T[]): T[] | undefined => (list.length === 0 ? undefined : list);

const belongsTo = (fields: ResponseFields, workspace: ResponseFields): boolean => {
  const id = readTextField(fields, 'workspace_id');
  return (
    id !== undefined &&
    (id === readTextField(workspace, 'workspace_id') || id === readTextField(workspace, 'id'))
  );
};

function convertConfiguration(
  { configurations, find }: ImportContext,
  name: string,
): Record<string, unknown> {
  const files = configurations.get(name);
  if (files !== undefined) return { files };
  find({
    effect: 'missing',
    about: `workspace ${name}`,
    message:
      'its configuration is not in the input files; pass --configurations DIR with a subdirectory named after the workspace, or use a git or archive source. Nothing is applied until then',
  });
  return { files: { 'main.tf': PLACEHOLDER } };
}

function convertVersion({ find }: ImportContext, about: string, fields: ResponseFields): string | undefined {
  const version = readTextField(fields, 'terraform_version');
  if (version === undefined || version === 'latest' || /^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/.test(version))
    return version;
  find({
    effect: 'note',
    about,
    message: `its version ${JSON.stringify(version)} is not an exact version, so the latest is used`,
  });
  return undefined;
}

function workdirOf(fields: ResponseFields): string | undefined {
  const dir = (readTextField(fields, 'workdir') ?? '').replaceAll(/^[./]+|\/+$/g, '');
  return dir === '' ? undefined : dir;
}

function convertExecutionMode(
  { find, jobImage }: ImportContext,
  about: string,
  fields: ResponseFields,
): Record<string, unknown> {
  const mode = readTextField(fields, 'execution_mode');
  switch (mode) {
    case 'agent': {
      const pool = readTextField(fields, 'agent_pool_name', 'agent_pool_id', 'pool_id');
      if (pool === undefined)
        find({
          effect: 'missing',
          about,
          message: 'its agent pool is not in the input files; set agentPool',
        });
      return { executionMode: mode, agentPool: toKubernetesName(pool ?? 'pool') };
    }
    case 'k8s':
      if (jobImage === undefined)
        find({
          effect: 'missing',
          about,
          message: 'an image with the engine and the runner is required; pass --job-image',
        });
      return { executionMode: mode, job: { image: jobImage ?? 'example.invalid/drover-runner' } };
    default:
      return { executionMode: mode === 'local' ? mode : undefined };
  }
}

function convertVariables(
  conversion: ImportContext,
  name: string,
  workspace: ResponseFields,
): Record<string, unknown>[] {
  return conversion
    .of('variable')
    .filter(({ fields }) => belongsTo(fields, workspace))
    .map(({ fields }) => {
      const key = readTextField(fields, 'key') ?? '';
      const isSensitive = readBooleanField(fields, 'sensitive') === true;
      const secret = `${name}-variables`;
      if (isSensitive)
        conversion.find({
          effect: 'missing',
          about: `workspace ${name}`,
          message: `variable ${key} is sensitive; store its value in Secret ${secret}, key ${toKubernetesName(key)}`,
        });
      return omitUndefinedFields({
        key,
        ...(isSensitive
          ? { valueFrom: { secretKeyRef: { name: secret, key: toKubernetesName(key) } } }
          : { value: readTextField(fields, 'value') ?? '' }),
        variableType: readTextField(fields, 'variable_type'),
        valueFormat:
          readTextField(fields, 'variable_type') === 'environment'
            ? undefined
            : readTextField(fields, 'value_format'),
        sensitive: isSensitive ? true : undefined,
      });
    });
}

function convertRemoteData(
  conversion: ImportContext,
  name: string,
  workspace: ResponseFields,
): Record<string, unknown>[] {
  return conversion
    .of('remoteData')
    .filter(({ fields }) => belongsTo(fields, workspace))
    .flatMap(({ fields }) => {
      const source = conversion.named('workspace', readTextField(fields, 'source_workspace_id'));
      const dataName = readTextField(fields, 'data_name') ?? '';
      if (source !== undefined) return [{ dataName, sourceWorkspace: source }];
      conversion.find({
        effect: 'left',
        about: `workspace ${name}`,
        message: `remote data ${dataName} comes from a workspace that is not in the input files`,
      });
      return [];
    });
}

/** Returns one entry per task with all of its stages. The strictest enforcement level wins. */
function convertRunTasks(
  conversion: ImportContext,
  about: string,
  workspace: ResponseFields,
): Record<string, unknown>[] {
  const entries = new Map<string, { stages: string[]; level: string; enabled: boolean }>();
  for (const { fields } of conversion.of('workspaceTask')) {
    if (!belongsTo(fields, workspace)) continue;
    const task = conversion.named('runTask', readTextField(fields, 'run_task_id'));
    if (task === undefined) {
      conversion.find({
        effect: 'left',
        about,
        message: 'it uses a run task that is not in the input files',
      });
      continue;
    }
    const before = entries.get(task);
    const level = readTextField(fields, 'enforcement_level') ?? 'advisory';
    if (before !== undefined && before.level !== level)
      conversion.find({
        effect: 'note',
        about,
        message: `run task ${task} had different enforcement levels per stage; mandatory is used`,
      });
    entries.set(task, {
      stages: [...new Set([...(before?.stages ?? []), ...readListField(fields, 'stage')])],
      level: before?.level === 'mandatory' ? 'mandatory' : level,
      enabled: (before?.enabled ?? false) || readBooleanField(fields, 'enabled') !== false,
    });
  }
  return [...entries].map(([name, { stages, level, enabled }]) => ({
    name,
    stages,
    enforcementLevel: level,
    ...(!enabled && { enabled }),
  }));
}

function convertNotifications(
  conversion: ImportContext,
  about: string,
  workspace: ResponseFields,
): Record<string, unknown>[] {
  return conversion
    .of('workspaceNotification')
    .filter(({ fields }) => belongsTo(fields, workspace))
    .flatMap(({ fields }) => {
      const name = conversion.named('notification', readTextField(fields, 'notification_id'));
      if (name === undefined) {
        conversion.find({
          effect: 'left',
          about,
          message: 'it notifies a target that is not in the input files',
        });
        return [];
      }
      return [
        omitUndefinedFields({
          name,
          events: nonEmpty(readListField(fields, 'events')),
          enabled: readBooleanField(fields, 'enabled'),
        }),
      ];
    });
}

/** Returns the interval in minutes, at least 15. */
function convertDriftInterval(fields: ResponseFields): number | undefined {
  const minutes = readNumberField(fields, 'drift_check_interval');
  return minutes === undefined ? undefined : Math.max(15, minutes);
}

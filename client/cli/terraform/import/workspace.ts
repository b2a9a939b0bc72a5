/** Builds a Workspace spec from the responses for a workspace and its variables, tasks, targets and remote data. */
import type { Conversion } from './conversion.js';
import { flagOf, known, nameFrom, numberOf, textOf, wordsOf, type Fields } from './fields.js';

const PLACEHOLDER = '# The configuration was not in the imported files.\n';

/** @param name the workspace's Kubernetes name */
export function workspaceSpec(conversion: Conversion, name: string, fields: Fields): Record<string, unknown> {
  const { serviceAccount, find } = conversion;
  const about = `workspace ${name}`;
  const wasLocked = flagOf(fields, 'is_locked') === true;
  const drift = flagOf(fields, 'drift_check_enabled');
  if (drift === true && textOf(fields, 'drift_check_time_zone') === undefined)
    find({ effect: 'note', about, message: 'its drift window had no time zone, so UTC is assumed' });
  if (wasLocked)
    find({ effect: 'note', about, message: `was locked: ${textOf(fields, 'lock_reason') ?? 'no reason'}` });
  if (flagOf(fields, 'auto_apply') === true)
    find({
      effect: 'note',
      about,
      message: 'had auto-apply enabled; set autoApply when you remove planOnly',
    });
  if (flagOf(fields, 'plan_only') === true)
    find({ effect: 'note', about, message: 'was already plan-only; keep planOnly set' });
  return {
    engine: 'terraform',
    terraformVersion: versionOf(conversion, about, fields),
    configuration: configurationOf(conversion, name),
    workdir: workdirOf(fields),
    variables: filled(variablesOf(conversion, name, fields)),
    serviceAccountName: serviceAccount,
    ...placeOf(conversion, about, fields),
    // Without the configuration and the state, an apply would destroy or recreate every resource.
    planOnly: true,
    outputsSharing: textOf(fields, 'outputs_sharing'),
    outputsAllowed: filled(
      wordsOf(fields, 'outputs_allowed').map((id) => conversion.named('workspace', id) ?? nameFrom(id)),
    ),
    remoteData: filled(remoteDataOf(conversion, name, fields)),
    runTasks: filled(runTasksOf(conversion, about, fields)),
    notifications: filled(notificationsOf(conversion, about, fields)),
    driftCheckEnabled: drift,
    driftCheckStartTime: textOf(fields, 'drift_check_start_time'),
    driftCheckEndTime: textOf(fields, 'drift_check_end_time'),
    driftCheckInterval: intervalOf(fields),
  };
}

const filled = <T>(list: T[]): T[] | undefined => (list.length === 0 ? undefined : list);

const belongsTo = (fields: Fields, workspace: Fields): boolean => {
  const id = textOf(fields, 'workspace_id');
  return id !== undefined && (id === textOf(workspace, 'workspace_id') || id === textOf(workspace, 'id'));
};

function configurationOf({ configurations, find }: Conversion, name: string): Record<string, unknown> {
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

function versionOf({ find }: Conversion, about: string, fields: Fields): string | undefined {
  const version = textOf(fields, 'terraform_version');
  if (version === undefined || version === 'latest' || /^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/.test(version))
    return version;
  find({
    effect: 'note',
    about,
    message: `its version ${JSON.stringify(version)} is not an exact version, so the latest is used`,
  });
  return undefined;
}

function workdirOf(fields: Fields): string | undefined {
  const dir = (textOf(fields, 'workdir') ?? '').replaceAll(/^[./]+|\/+$/g, '');
  return dir === '' ? undefined : dir;
}

function placeOf({ find, jobImage }: Conversion, about: string, fields: Fields): Record<string, unknown> {
  const mode = textOf(fields, 'execution_mode');
  switch (mode) {
    case 'agent': {
      const pool = textOf(fields, 'agent_pool_name', 'agent_pool_id', 'pool_id');
      if (pool === undefined)
        find({
          effect: 'missing',
          about,
          message: 'its agent pool is not in the input files; set agentPool',
        });
      return { executionMode: mode, agentPool: nameFrom(pool ?? 'pool') };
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

function variablesOf(conversion: Conversion, name: string, workspace: Fields): Record<string, unknown>[] {
  return conversion
    .of('variable')
    .filter(({ fields }) => belongsTo(fields, workspace))
    .map(({ fields }) => {
      const key = textOf(fields, 'key') ?? '';
      const isSensitive = flagOf(fields, 'sensitive') === true;
      const secret = `${name}-variables`;
      if (isSensitive)
        conversion.find({
          effect: 'missing',
          about: `workspace ${name}`,
          message: `variable ${key} is sensitive; store its value in Secret ${secret}, key ${nameFrom(key)}`,
        });
      return known({
        key,
        ...(isSensitive
          ? { valueFrom: { secretKeyRef: { name: secret, key: nameFrom(key) } } }
          : { value: textOf(fields, 'value') ?? '' }),
        variableType: textOf(fields, 'variable_type'),
        valueFormat:
          textOf(fields, 'variable_type') === 'environment' ? undefined : textOf(fields, 'value_format'),
        sensitive: isSensitive ? true : undefined,
      });
    });
}

function remoteDataOf(conversion: Conversion, name: string, workspace: Fields): Record<string, unknown>[] {
  return conversion
    .of('remoteData')
    .filter(({ fields }) => belongsTo(fields, workspace))
    .flatMap(({ fields }) => {
      const source = conversion.named('workspace', textOf(fields, 'source_workspace_id'));
      const dataName = textOf(fields, 'data_name') ?? '';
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
function runTasksOf(conversion: Conversion, about: string, workspace: Fields): Record<string, unknown>[] {
  const entries = new Map<string, { stages: string[]; level: string; enabled: boolean }>();
  for (const { fields } of conversion.of('workspaceTask')) {
    if (!belongsTo(fields, workspace)) continue;
    const task = conversion.named('runTask', textOf(fields, 'run_task_id'));
    if (task === undefined) {
      conversion.find({
        effect: 'left',
        about,
        message: 'it uses a run task that is not in the input files',
      });
      continue;
    }
    const before = entries.get(task);
    const level = textOf(fields, 'enforcement_level') ?? 'advisory';
    if (before !== undefined && before.level !== level)
      conversion.find({
        effect: 'note',
        about,
        message: `run task ${task} had different enforcement levels per stage; mandatory is used`,
      });
    entries.set(task, {
      stages: [...new Set([...(before?.stages ?? []), ...wordsOf(fields, 'stage')])],
      level: before?.level === 'mandatory' ? 'mandatory' : level,
      enabled: (before?.enabled ?? false) || flagOf(fields, 'enabled') !== false,
    });
  }
  return [...entries].map(([name, { stages, level, enabled }]) => ({
    name,
    stages,
    enforcementLevel: level,
    ...(!enabled && { enabled }),
  }));
}

function notificationsOf(
  conversion: Conversion,
  about: string,
  workspace: Fields,
): Record<string, unknown>[] {
  return conversion
    .of('workspaceNotification')
    .filter(({ fields }) => belongsTo(fields, workspace))
    .flatMap(({ fields }) => {
      const name = conversion.named('notification', textOf(fields, 'notification_id'));
      if (name === undefined) {
        conversion.find({
          effect: 'left',
          about,
          message: 'it notifies a target that is not in the input files',
        });
        return [];
      }
      return [known({ name, events: filled(wordsOf(fields, 'events')), enabled: flagOf(fields, 'enabled') })];
    });
}

/** Returns the interval in minutes, at least 15. */
function intervalOf(fields: Fields): number | undefined {
  const minutes = numberOf(fields, 'drift_check_interval');
  return minutes === undefined ? undefined : Math.max(15, minutes);
}

/**
 * Validates the parts of workspace and run specs that the CRD schema cannot express. Each problem gives the path, the
 * value and what is allowed.
 */
import { parseDuration } from '../../core/duration.js';
import { error, formatFieldValue } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { validateConfigFiles } from '../source/config-scan.js';
import type { ConfigurationSpec, VariableSpec } from '../schema/common.js';
import type { TerraformRunSpec } from '../schema/run.js';
import type { WorkspaceSpec } from '../schema/workspace.js';
import { validateVariableName } from '../variables.js';
import { normalizeWorkdir } from '../source/workdir.js';
import { varFileProblems } from './var-files.js';
import type { GeneratedSpec } from '../schema/generated.js';

/** The total size of inline files, in bytes (T1.2a). */
const MAX_FILES_BYTES = 256 * 1024;
const HOUR_MS = 3_600_000;

/** The maximum timeouts that a workspace may set, in milliseconds. */
const MAX_TIMEOUTS_MS = {
  planTimeout: 24 * HOUR_MS,
  applyTimeout: 7 * 24 * HOUR_MS,
  lockTimeout: 24 * HOUR_MS,
} as const;

/** Returns the problems in a workspace spec that the CRD schema does not catch. */
export function workspaceProblems(spec: WorkspaceSpec): Problem[] {
  return [
    ...configurationProblems(spec.configuration, 'spec.configuration', spec),
    ...varFileProblems(spec),
    ...variableProblems(spec.variables ?? [], 'spec.variables'),
    ...timeProblems(spec),
    ...quorumProblems(spec.approval),
    ...duplicateProblems(spec.runTasks ?? [], 'spec.runTasks'),
    ...duplicateProblems(spec.notifications ?? [], 'spec.notifications'),
    ...duplicateProblems(
      (spec.remoteData ?? []).map(({ dataName }) => ({ name: dataName })),
      'spec.remoteData',
      'dataName',
    ),
    ...zoneProblems(spec.driftCheckTimeZone),
  ];
}

/** The workspace settings that determine which blocks a configuration may contain, and where. */
type RootModule = Pick<WorkspaceSpec, 'workdir' | 'overrideBackend'>;

/** Returns the problems in a run spec that the CRD schema does not catch. */
export function runProblems(spec: TerraformRunSpec, workspace: RootModule = {}): Problem[] {
  return [
    ...(spec.configuration === undefined
      ? []
      : configurationProblems(spec.configuration, 'spec.configuration', workspace)),
    ...variableProblems(spec.variables ?? [], 'spec.variables'),
  ];
}

function configurationProblems(
  { files, generated }: ConfigurationSpec,
  path: string,
  { workdir = '', overrideBackend }: RootModule,
): Problem[] {
  if (generated !== undefined) return generatedProblems(generated, `${path}.generated`);
  if (files === undefined) return [];
  const entries = Object.entries(files);
  if (entries.length === 0)
    return [error(`${path}.files`, 'InvalidField', 'is empty; at least one file is needed, such as main.tf')];
  const bytes = entries.reduce((sum, [, text]) => sum + Buffer.byteLength(text), 0);
  if (bytes > MAX_FILES_BYTES) {
    return [
      error(
        `${path}.files`,
        'TooLarge',
        `totals ${bytes} bytes; the limit is ${MAX_FILES_BYTES}: use a ConfigMap, git or an archive`,
      ),
    ];
  }
  const names = entries.flatMap(([name]) => nameProblem(name, `${path}.files`));
  if (names.length > 0) return names;
  // Only the root module's directory is checked. Child modules may contain such blocks.
  const folder = normalizeWorkdir(workdir) === '' ? '' : `${normalizeWorkdir(workdir)}/`;
  const read = entries
    .filter(([name]) => name.startsWith(folder) && !name.slice(folder.length).includes('/'))
    .map(([name, text]) => ({ name: name.slice(folder.length), text }));
  const refusal = validateConfigFiles(read, { overrideBackend });
  return refusal === undefined ? [] : [error(`${path}.files`, refusal.reason, refusal.message)];
}

function generatedProblems(spec: GeneratedSpec, path: string): Problem[] {
  const { providers = [], resources = [], data = [], modules = [], outputs = [] } = spec;
  const toAddress = ({ type, name }: { type: string; name: string }) => ({ name: `${type}.${name}` });
  const requirements = providers.map(({ name, source, version }, index) => ({
    name: (source ?? version) === undefined ? String(index) : `${name} with a source or version`,
  }));
  const lists = {
    providers: requirements,
    resources: resources.map(toAddress),
    data: data.map(toAddress),
    modules,
    outputs,
  };
  return Object.entries(lists).flatMap(([field, entries]) => duplicateProblems(entries, `${path}.${field}`));
}

function nameProblem(name: string, path: string): Problem[] {
  const parts = name.split('/');
  const isValid =
    name.length <= 255 &&
    !name.includes('\0') &&
    !name.includes('\\') &&
    parts.every((part) => !/^\.{0,2}$/.test(part));
  return isValid
    ? []
    : [
        error(
          path,
          'InvalidField',
          `has an invalid file name ${formatFieldValue(name)}; use a relative path such as modules/net/main.tf, without "..", of at most 255 characters`,
        ),
      ];
}

/** Reports invalid and duplicate variable names. */
export function variableProblems(
  variables: readonly Pick<VariableSpec, 'key' | 'variableType'>[],
  path: string,
): Problem[] {
  const seen = new Map<string, number>();
  return variables.flatMap(({ key, variableType = 'terraform' }, index) => {
    const at = `${path}[${index}].key`;
    const refusal = validateVariableName({ key, variableType });
    if (refusal !== undefined)
      return [error(at, refusal.reason, `is ${formatFieldValue(key)}: ${refusal.message}`)];
    const id = `${variableType} ${key}`;
    const first = seen.get(id);
    if (first === undefined) seen.set(id, index);
    return first === undefined
      ? []
      : [
          error(
            at,
            'InvalidVariable',
            `is ${formatFieldValue(key)}, which duplicates ${path}[${first}].key of the same type; must be unique`,
          ),
        ];
  });
}

function timeProblems(spec: WorkspaceSpec): Problem[] {
  return Object.entries(MAX_TIMEOUTS_MS).flatMap(([field, longest]) => {
    const text = spec[field as keyof typeof MAX_TIMEOUTS_MS];
    const ms = text === undefined ? undefined : parseDuration(text);
    if (ms === undefined || (ms > 0 && ms <= longest)) return [];
    return [
      error(
        `spec.${field}`,
        'InvalidField',
        `is ${formatFieldValue(text)}; must be more than 0s and at most ${longest / HOUR_MS}h`,
      ),
    ];
  });
}

function quorumProblems({ approvers, quorum = 1 }: WorkspaceSpec['approval'] = {}): Problem[] {
  const userCount = new Set(approvers?.users).size;
  if (approvers === undefined || (approvers.groups ?? []).length > 0 || quorum <= userCount) return [];
  const message = `is ${quorum}; must be at most ${userCount}, the number of users in spec.approval.approvers`;
  return [error('spec.approval.quorum', 'InvalidField', message)];
}

function duplicateProblems(entries: readonly { name: string }[], path: string, field = 'name'): Problem[] {
  return entries.flatMap(({ name }, index) => {
    const first = entries.findIndex((entry) => entry.name === name);
    return first === index
      ? []
      : [
          error(
            `${path}[${index}].${field}`,
            'Duplicate',
            `is ${formatFieldValue(name)}, which duplicates ${path}[${first}].${field}; must be unique`,
          ),
        ];
  });
}

function zoneProblems(zone: string | undefined): Problem[] {
  if (zone === undefined) return [];
  try {
    new Intl.DateTimeFormat('en', { timeZone: zone });
    return [];
  } catch {
    return [
      error(
        'spec.driftCheckTimeZone',
        'InvalidField',
        `is ${formatFieldValue(zone)}; must be a known time zone, such as UTC or Europe/Berlin`,
      ),
    ];
  }
}

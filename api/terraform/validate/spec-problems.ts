/** What a definition cannot say about the spec of a workspace or a run: its messages have path, value and what is allowed. */
import { parseDuration } from '../../core/duration.js';
import { error, show } from '../../core/fields.js';
import type { Problem } from '../../core/problem.js';
import { refuseConfig } from '../config-scan.js';
import type { ConfigurationSpec, VariableSpec } from '../schema/common.js';
import type { TerraformRunSpec } from '../schema/run.js';
import type { WorkspaceSpec } from '../schema/workspace.js';
import { refuseVariableName } from '../variables.js';

/** Of the text of inline files, in bytes (T1.2a). */
const MAX_FILES_BYTES = 256 * 1024;
const HOUR_MS = 3_600_000;

/** Longest times that a workspace may set, in milliseconds. */
const LONGEST = {
  planTimeout: 24 * HOUR_MS,
  applyTimeout: 7 * 24 * HOUR_MS,
  lockTimeout: 24 * HOUR_MS,
} as const;

/** Problems of a workspace's spec that its definition lets through. */
export function workspaceProblems(spec: WorkspaceSpec): Problem[] {
  return [
    ...configurationProblems(spec.configuration, 'spec.configuration', spec.workdir ?? ''),
    ...variableProblems(spec.variables ?? [], 'spec.variables'),
    ...timeProblems(spec),
    ...quorumProblems(spec.approval),
    ...repeated(spec.runTasks ?? [], 'spec.runTasks'),
    ...repeated(spec.notifications ?? [], 'spec.notifications'),
    ...repeated(
      (spec.remoteData ?? []).map(({ dataName }) => ({ name: dataName })),
      'spec.remoteData',
      'dataName',
    ),
    ...zoneProblems(spec.driftCheckTimeZone),
  ];
}

/** Problems of a run's spec that its definition lets through. */
export function runProblems(spec: TerraformRunSpec): Problem[] {
  return [
    ...(spec.configuration === undefined
      ? []
      : configurationProblems(spec.configuration, 'spec.configuration', '')),
    ...variableProblems(spec.variables ?? [], 'spec.variables'),
  ];
}

function configurationProblems({ files }: ConfigurationSpec, path: string, workdir: string): Problem[] {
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
        `has ${bytes} bytes in all; allowed are ${MAX_FILES_BYTES}: use a ConfigMap, git or an archive`,
      ),
    ];
  }
  const names = entries.flatMap(([name]) => nameProblem(name, `${path}.files`));
  if (names.length > 0) return names;
  // Engines read the files of one folder; modules that it calls may have such blocks.
  const folder = workdir === '' ? '' : `${workdir}/`;
  const read = entries
    .filter(([name]) => name.startsWith(folder) && !name.slice(folder.length).includes('/'))
    .map(([name, text]) => ({ name: name.slice(folder.length), text }));
  const refusal = refuseConfig(read);
  return refusal === undefined ? [] : [error(`${path}.files`, refusal.reason, refusal.message)];
}

function nameProblem(name: string, path: string): Problem[] {
  const parts = name.split('/');
  const isGood =
    name.length <= 255 &&
    !name.includes('\0') &&
    !name.includes('\\') &&
    parts.every((part) => !/^\.{0,2}$/.test(part));
  return isGood
    ? []
    : [
        error(
          path,
          'InvalidField',
          `has a file ${show(name)}; a name is a relative path such as modules/net/main.tf, without "..", of at most 255 characters`,
        ),
      ];
}

/** Names that a variable must not have, and those that two have. */
export function variableProblems(
  variables: readonly Pick<VariableSpec, 'key' | 'variableType'>[],
  path: string,
): Problem[] {
  const seen = new Map<string, number>();
  return variables.flatMap(({ key, variableType = 'terraform' }, index) => {
    const at = `${path}[${index}].key`;
    const refusal = refuseVariableName({ key, variableType });
    if (refusal !== undefined) return [error(at, refusal.reason, `is ${show(key)}: ${refusal.message}`)];
    const id = `${variableType} ${key}`;
    const first = seen.get(id);
    if (first === undefined) seen.set(id, index);
    return first === undefined
      ? []
      : [
          error(
            at,
            'InvalidVariable',
            `is ${show(key)}, as ${path}[${first}].key of the same type is; allowed is one`,
          ),
        ];
  });
}

function timeProblems(spec: WorkspaceSpec): Problem[] {
  return Object.entries(LONGEST).flatMap(([field, longest]) => {
    const text = spec[field as keyof typeof LONGEST];
    const ms = text === undefined ? undefined : parseDuration(text);
    if (ms === undefined || (ms > 0 && ms <= longest)) return [];
    return [
      error(
        `spec.${field}`,
        'InvalidField',
        `is ${show(text)}; must be more than 0s and at most ${longest / HOUR_MS}h`,
      ),
    ];
  });
}

function quorumProblems({ approvers, quorum = 1 }: WorkspaceSpec['approval'] = {}): Problem[] {
  const people = new Set(approvers?.users).size;
  if (approvers === undefined || (approvers.groups ?? []).length > 0 || quorum <= people) return [];
  const message = `is ${quorum}; allowed are at most ${people}, the users that spec.approval.approvers names`;
  return [error('spec.approval.quorum', 'InvalidField', message)];
}

function repeated(entries: readonly { name: string }[], path: string, field = 'name'): Problem[] {
  return entries.flatMap(({ name }, index) => {
    const first = entries.findIndex((entry) => entry.name === name);
    return first === index
      ? []
      : [
          error(
            `${path}[${index}].${field}`,
            'Duplicate',
            `is ${show(name)}, as ${path}[${first}].${field} is; allowed is one`,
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
        `is ${show(zone)}; must be a time zone that this program knows, such as UTC or Europe/Berlin`,
      ),
    ];
  }
}

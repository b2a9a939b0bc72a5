/** The tables of a Terraform run. */
import { parseRequestRecords } from '../../core/request-records.js';
import type { ObjectMeta } from '../../core/schema.js';
import { countOf } from '../../core/text.js';
import type { Tone, ViewTable } from '../../core/view/model.js';
import { toTables } from '../../core/view/parts.js';
import { IAC_ANNOTATIONS } from '../annotations.js';
import { formatChangeCounts, listChangeRows, type ChangeRow } from '../run-summary.js';
import type { TerraformRun, TerraformRunStatus } from '../schema/run.js';
import { toneOfTask } from './steps.js';

export function listTfRunTables(run: TerraformRun): ViewTable[] {
  const { metadata, status = {} } = run;
  return [
    buildChangesTable(run),
    ...toInDoubtTables(status.inDoubt),
    ...toTaskTables(status),
    ...toOutputTables(status),
    ...toTriggerTables(run),
    ...toRequestTables(metadata),
  ];
}

const APPLY_TONES = new Map<string | undefined, Tone>([
  ['applying', 'running'],
  ['completed', 'success'],
  ['failed', 'failure'],
  ['unknown', 'failure'],
]);

/** Before the apply, the tone marks the changes that destroy something. */
const toneOfChange = ({ action, applyStatus }: ChangeRow): Tone | undefined =>
  APPLY_TONES.get(applyStatus) ?? (action === 'delete' || action === 'replace' ? 'warning' : undefined);

function buildChangesTable(run: TerraformRun): ViewTable {
  const { rows, leftOut } = listChangeRows(run);
  const hasIds = rows.some(({ resourceId }) => resourceId !== undefined);
  const whenEmpty =
    formatChangeCounts(run.status) === undefined ? 'The run has no plan.' : 'The plan changes no resource.';
  return {
    id: 'changes',
    title: 'Changes',
    columns: ['Action', 'Address', 'Apply', ...(hasIds ? ['ID'] : [])],
    rows: rows.map((row) => ({
      cells: [row.action, row.address, row.applyStatus ?? '', ...(hasIds ? [row.resourceId ?? ''] : [])],
      tone: toneOfChange(row),
    })),
    note:
      leftOut > 0
        ? `The status has no room for ${countOf(leftOut, 'further change')}. The full plan lists all of them.`
        : rows.length === 0
          ? whenEmpty
          : undefined,
  };
}

export const toInDoubtTables = (inDoubt: TerraformRunStatus['inDoubt'] = []): ViewTable[] =>
  toTables({
    id: 'doubts',
    title: 'Resources in doubt',
    columns: ['Address', 'Action', 'ID'],
    rows: inDoubt.map(({ address, action, id = '' }) => ({ cells: [address, action, id], tone: 'failure' })),
  });

const toTaskTables = ({ taskResults = [] }: TerraformRunStatus): ViewTable[] =>
  toTables({
    id: 'tasks',
    title: 'Run tasks',
    columns: ['Task', 'Stage', 'Level', 'Result', 'Message'],
    rows: taskResults.map((task) => ({
      cells: [
        task.name,
        task.stage,
        task.enforcementLevel,
        task.overrideBy === undefined ? task.status : `overridden by ${task.overrideBy}`,
        task.message ?? '',
      ],
      tone: toneOfTask(task),
      url: task.url,
    })),
  });

const toOutputTables = ({ outputs = {}, withheldOutputs = [] }: TerraformRunStatus): ViewTable[] =>
  toTables({
    id: 'outputs',
    title: 'Outputs',
    columns: ['Name', 'Value'],
    rows: [
      ...Object.entries(outputs).map((cells) => ({ cells })),
      ...withheldOutputs.map(({ name, reason }) => ({ cells: [name, `(not shown: ${reason})`] })),
    ],
  });

const toTriggerTables = ({ status }: TerraformRun): ViewTable[] =>
  toTables({
    id: 'triggers',
    title: 'Run triggers',
    columns: ['Trigger', 'Workspace', 'Result', 'Message'],
    rows: (status?.triggers ?? []).map((one) => ({
      cells: [
        one.name,
        one.target,
        one.temporarilyDisabled === true ? `${one.status}, disabled` : one.status,
        one.targetRun ?? one.errorMessage ?? '',
      ],
      tone: one.status === 'failed' ? 'failure' : one.status === 'triggered' ? 'success' : 'idle',
    })),
  });

/** Status has no result for most requests, so they are not part of the audit trail. */
export function toRequestTables({ annotations }: ObjectMeta): ViewTable[] {
  const records = parseRequestRecords(annotations?.[IAC_ANNOTATIONS.requests]);
  if (records.length === 0) return [];
  return [
    {
      id: 'requests',
      title: 'Requests',
      columns: ['Request', 'User', 'Time', 'Value'],
      rows: records.map(({ verb, user, at, text }) => ({ cells: [verb, user, at, text] })),
      note: 'The Events show the result of each request.',
    },
  ];
}

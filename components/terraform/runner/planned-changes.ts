/** Reads every resource instance of a plan's JSON. Unlike the facts of a plan, the result never leaves the runner. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import type { Redactor } from '../../../api/core/redact.js';
import { readJsonValues } from '../../../api/terraform/json/values.js';
import { actionOf } from '../../../api/terraform/plans/changes.js';
import type { PlannedChange, PlannedChanges } from '../../../api/terraform/plans/destroy-guard.js';
import { redactAddress } from '../../../api/terraform/plans/facts.js';

interface Entry {
  address: string;
  mode?: string;
  type?: string;
  previous_address?: string;
  action_reason?: string;
  change: { actions: string[]; after_unknown?: Record<string, unknown> };
}

const PATHS = {
  resource: ['resource_changes', '[]'],
  block: ['configuration', 'root_module', 'resources', '[]'],
  outputs: ['output_changes'],
} as const;

/** The resource types that only run provisioners, and the attribute that runs them again. */
const TRIGGERS: Readonly<Record<string, string>> = {
  terraform_data: 'triggers_replace',
  null_resource: 'triggers',
};

export async function readPlannedChanges(file: string, redact: Redactor): Promise<PlannedChanges> {
  const plan: PlannedChanges = { resources: [], dataSources: [], outputs: new Map() };
  await readJsonValues(createReadStream(file), PATHS, ({ name, json }) => {
    if (name === 'outputs') {
      for (const [output, change] of Object.entries(JSON.parse(json) as Record<string, Entry['change']>))
        if (change.actions[0] !== 'no-op') plan.outputs.set(output, digestOf(change));
      return;
    }
    const entry = JSON.parse(json) as Entry;
    if (name === 'resource') plan.resources.push(toPlannedChange(entry, redact));
    else if (entry.mode === 'data') plan.dataSources.push(entry.address);
  });
  return plan;
}

function toPlannedChange(entry: Entry, redact: Redactor): PlannedChange {
  const { address, mode, type = '', change } = entry;
  const action = mode === 'data' ? undefined : actionOf(change.actions);
  const unknownTrigger = Object.hasOwn(TRIGGERS, type) && change.after_unknown?.[TRIGGERS[type] ?? ''];
  return {
    address,
    shown: redactAddress(address, redact),
    previousAddress: entry.previous_address,
    action,
    reason: entry.action_reason,
    isRepeatedCommand: action === 'replace' && hasUnknownPart(unknownTrigger),
    digest: digestOf([address, change]),
  };
}

const digestOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex');

const hasUnknownPart = (marks: unknown): boolean =>
  marks === true ||
  (typeof marks === 'object' && marks !== null && Object.values(marks).some(hasUnknownPart));

/** A streaming reader for the `show -json` output of a saved plan (T4.4, T6.1). */
import type { Refusal } from '../core/refusal.js';
import { MAX_RESOURCE_ROWS } from './bounds.js';
import type { RefreshedResource } from './drift.js';
import { createJsonPathReader, type FoundValue } from './json-paths.js';
import type { Redactor } from '../core/redact.js';
import {
  shortenAddress,
  redactAddress,
  type PlanFacts,
  type PlannedResource,
  type ResourceAction,
} from './plan-facts.js';

/** Omits what depends on the engine's exit code, and what `findDrift` derives from `refreshed`. */
type PlannedChanges = Omit<PlanFacts, 'hasChanges' | 'drifted' | 'driftedCount'>;

export type PlanReading = { plan: PlannedChanges; refreshed: RefreshedResource[] } | Refusal;

/** Reads plan JSON chunk by chunk. */
export interface PlanReader {
  push(chunk: Uint8Array): boolean;
  /** Returns an `UnknownPlanFormat` refusal if the input is not a supported plan. */
  end(): PlanReading;
}

/** The supported major version of the format. Minor versions only add fields. */
const FORMAT = /^1\.\d+$/;
const MAX_OUTPUTS = 200;

const PATHS = {
  format: ['format_version'],
  resource: ['resource_changes', '[]'],
  address: ['resource_changes', '[]', 'address'],
  module: ['resource_changes', '[]', 'module_address'],
  mode: ['resource_changes', '[]', 'mode'],
  type: ['resource_changes', '[]', 'type'],
  resourceName: ['resource_changes', '[]', 'name'],
  action: ['resource_changes', '[]', 'change', 'actions', '[]'],
  outputAction: ['output_changes', '{}', 'actions', '[]'],
  refreshed: ['resource_drift', '[]'],
  refreshedAddress: ['resource_drift', '[]', 'address'],
  before: ['resource_drift', '[]', 'change', 'before'],
  after: ['resource_drift', '[]', 'change', 'after'],
} as const;

/** @param redact applied to the instance keys in addresses */
export function createPlanReader(redact: Redactor): PlanReader {
  const plan: PlannedChanges = {
    add: 0,
    change: 0,
    destroy: 0,
    resources: [],
    resourceCount: 0,
    outputs: [],
  };
  const refreshed: RefreshedResource[] = [];
  let entry: RefreshedResource = { address: '' };
  let format: unknown;
  let resource: Partial<Record<'address' | 'module' | 'mode' | 'type' | 'resourceName', string>> = {};
  let actions: string[] = [];
  const outputs = new Set<string>();
  const reader = createJsonPathReader(PATHS, (found) => {
    const value = textOf(found);
    switch (found.name) {
      case 'format':
        format = value;
        return;
      case 'action':
        actions.push(value ?? '');
        return;
      case 'resource':
        countChange(plan, resource, actions);
        resource = {};
        actions = [];
        return;
      case 'outputAction':
        if (value !== 'no-op' && outputs.size < MAX_OUTPUTS) outputs.add(shortenAddress(String(found.at[0])));
        return;
      case 'refreshed':
        refreshed.push(entry);
        entry = { address: '' };
        return;
      case 'refreshedAddress':
        entry.address = value ?? '';
        return;
      case 'before':
      case 'after':
        entry[found.name] = { start: found.start, end: found.end };
        return;
      case 'address':
      case 'module':
        if (value !== undefined) resource[found.name] = redactAddress(value, redact);
        return;
      case 'mode':
      case 'type':
      case 'resourceName':
        if (value !== undefined) resource[found.name] = value;
    }
  });
  return {
    push: (chunk) => reader.push(chunk),
    end() {
      const problem = reader.end();
      if (problem !== undefined) return unknownFormat(`it is not valid JSON: ${problem}`);
      if (typeof format !== 'string' || !FORMAT.test(format)) {
        return unknownFormat(`its format_version is ${JSON.stringify(format) ?? 'missing'}`);
      }
      return { plan: { ...plan, outputs: [...outputs] }, refreshed };
    },
  };
}

const unknownFormat = (what: string): Refusal => ({
  reason: 'UnknownPlanFormat',
  message: `cannot read the engine's plan JSON: ${what}; only format_version 1.x is supported`,
});

const textOf = ({ text }: FoundValue<string>): string | undefined => {
  const value: unknown = text === undefined ? undefined : JSON.parse(text);
  return typeof value === 'string' ? value : undefined;
};

function countChange(
  plan: PlannedChanges,
  resource: Partial<Record<'address' | 'module' | 'mode' | 'type' | 'resourceName', string>>,
  actions: readonly string[],
): void {
  const action = actionOf(actions);
  if (action === undefined || resource.mode === 'data') return;
  if (action === 'create' || action === 'replace') plan.add += 1;
  if (action === 'update') plan.change += 1;
  if (action === 'delete' || action === 'replace') plan.destroy += 1;
  plan.resourceCount += 1;
  if (plan.resources.length >= MAX_RESOURCE_ROWS) return;
  const row: PlannedResource = {
    address: resource.address ?? '',
    type: resource.type ?? '',
    name: resource.resourceName ?? '',
    ...(resource.module !== undefined && { module: resource.module }),
    action,
  };
  plan.resources.push(row);
}

/** Returns undefined for actions that change no real infrastructure: no-op, read and forget. */
function actionOf(actions: readonly string[]): ResourceAction | undefined {
  const isCreated = actions.includes('create');
  const isDeleted = actions.includes('delete');
  if (isCreated && isDeleted) return 'replace';
  if (isCreated) return 'create';
  if (isDeleted) return 'delete';
  return actions.includes('update') ? 'update' : undefined;
}

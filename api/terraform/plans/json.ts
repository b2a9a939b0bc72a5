/** A streaming reader for the `show -json` output of a saved plan (T4.4, T6.1). */
import type { Refusal } from '../../core/refusal.js';
import type { RefreshedResource } from './drift.js';
import { createJsonPathReader, type FoundValue } from '../json/paths.js';
import type { Redactor } from '../../core/redact.js';
import { createChangeCollector, type ResourceChange } from './changes.js';
import { shortenAddress, redactAddress, type PlanFacts } from './facts.js';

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
  previousAddress: ['resource_changes', '[]', 'previous_address'],
  importing: ['resource_changes', '[]', 'change', 'importing'],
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
  const changes = createChangeCollector();
  const refreshed: RefreshedResource[] = [];
  let entry: RefreshedResource = { address: '' };
  let format: unknown;
  let resource: ResourceChange = { actions: [] };
  const outputs = new Set<string>();
  const reader = createJsonPathReader(PATHS, (found) => {
    const value = textOf(found);
    switch (found.name) {
      case 'format':
        format = value;
        return;
      case 'action':
        resource.actions.push(value ?? '');
        return;
      case 'importing':
        resource.isImported = found.text !== 'null';
        return;
      case 'resource':
        changes.add(resource);
        resource = { actions: [] };
        return;
      case 'outputAction':
        if (value !== 'no-op') outputs.add(String(found.at[0]));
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
      case 'previousAddress':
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
      const plan = {
        ...changes.finish(),
        outputs: [...outputs].slice(0, MAX_OUTPUTS).map(shortenAddress),
        ...(outputs.size > MAX_OUTPUTS && { outputCount: outputs.size }),
      };
      return { plan, refreshed };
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

/**
 * Validates states before they are stored (T8.4): a state must be complete, have the same lineage, and not have a lower
 * serial. States are opaque bytes that are read as a stream and never serialized again (T8.5).
 */
import { textOf } from '../../core/json.js';
import type { Refusal } from '../../core/refusal.js';
import { MAX_STATE_BYTES } from '../bounds.js';
import { createJsonPathReader, type FoundValue } from '../json/paths.js';

/** The metadata of a state. */
export interface StateFacts {
  lineage: string;
  serial: number;
  /** The version of the engine that wrote the state, as recorded in it. */
  engineVersion: string;
  bytes: number;
}

/** A byte range within a state. `end` is exclusive. */
export interface ByteRange {
  start: number;
  end: number;
}

/** A complete state, or the reason why the content is not one. */
export type StateReading =
  | { kind: 'whole'; facts: StateFacts; serial: ByteRange; outputs?: ByteRange }
  | { kind: 'notWhole'; problem: string };

/** Reads a state chunk by chunk. */
export interface StateReader {
  /** Returns false once the content is known not to be a valid state. */
  push(chunk: Uint8Array): boolean;
  end(): StateReading;
}

/** A resource instance in a state. */
export interface StateInstance {
  /** Identifies the instance. See {@link instanceKey}. */
  key: string;
  /** The instance was replaced and has not been deleted yet. */
  isDeposed: boolean;
  /** The `id` attribute, which distinguishes the instance from its replacement. */
  id?: string;
}

/** Identifies a resource instance independently of the quoting and escaping in its address. */
export interface InstanceName {
  /** Absent or empty in the root module. */
  module?: string;
  type: string;
  name: string;
  /** The `for_each` key or `count` index, if any. */
  index?: string | number;
}

/** Returns a string that is equal only for the same resource instance. */
export const instanceKey = ({ module, type, name, index }: InstanceName): string =>
  JSON.stringify([module ?? '', type, name, index ?? null]);

const PATHS = {
  version: ['version'],
  serial: ['serial'],
  lineage: ['lineage'],
  engineVersion: ['terraform_version'],
  outputs: ['outputs'],
} as const;

const INSTANCE_PATHS = {
  ...PATHS,
  resource: ['resources', '[]'],
  module: ['resources', '[]', 'module'],
  mode: ['resources', '[]', 'mode'],
  type: ['resources', '[]', 'type'],
  name: ['resources', '[]', 'name'],
  instance: ['resources', '[]', 'instances', '[]'],
  index: ['resources', '[]', 'instances', '[]', 'index_key'],
  deposed: ['resources', '[]', 'instances', '[]', 'deposed'],
  id: ['resources', '[]', 'instances', '[]', 'attributes', 'id'],
} as const;

/**
 * Creates a reader for a single state.
 *
 * @param onInstance called for each managed resource instance; slows down reading large states
 */
export function createStateReader(onInstance?: (instance: StateInstance) => void): StateReader {
  const found = new Map<string, FoundValue<string>>();
  const duplicates = new Set<string>();
  let bytes = 0;
  const instances = onInstance === undefined ? undefined : collectInstances(onInstance);
  const reader = createJsonPathReader<string>(instances === undefined ? PATHS : INSTANCE_PATHS, (value) => {
    if (!(value.name in PATHS)) return instances?.(value);
    if (found.has(value.name)) duplicates.add(value.name);
    found.set(value.name, value);
  });
  return {
    push(chunk) {
      bytes += chunk.length;
      return bytes <= MAX_STATE_BYTES && reader.push(chunk);
    },
    end() {
      if (bytes > MAX_STATE_BYTES) {
        return { kind: 'notWhole', problem: `it is larger than ${MAX_STATE_BYTES} bytes` };
      }
      const problem = reader.end() ?? [...duplicates].map((name) => `it has two values of ${name}`)[0];
      return problem === undefined ? validateStateFields(found, bytes) : { kind: 'notWhole', problem };
    },
  };
}

function validateStateFields(found: ReadonlyMap<string, FoundValue<string>>, bytes: number): StateReading {
  const version = valueOf(found.get('version'));
  const serial = valueOf(found.get('serial'));
  const lineage = valueOf(found.get('lineage'));
  const engineVersion = valueOf(found.get('engineVersion'));
  if (version !== 4) {
    return { kind: 'notWhole', problem: `its version is ${JSON.stringify(version) ?? 'missing'}, not 4` };
  }
  if (typeof serial !== 'number' || !Number.isSafeInteger(serial) || serial < 0) {
    return { kind: 'notWhole', problem: 'its serial is not an integer from 0 to 2^53 - 1' };
  }
  if (typeof lineage !== 'string' || lineage === '')
    return { kind: 'notWhole', problem: 'it has no lineage' };
  const outputs = found.get('outputs');
  return {
    kind: 'whole',
    facts: { lineage, serial, engineVersion: typeof engineVersion === 'string' ? engineVersion : '', bytes },
    serial: rangeOf(found.get('serial')!),
    ...(outputs !== undefined && { outputs: rangeOf(outputs) }),
  };
}

const rangeOf = ({ start, end }: FoundValue<string>): ByteRange => ({ start, end });

const valueOf = (found: FoundValue<string> | undefined): unknown =>
  found?.text === undefined ? undefined : JSON.parse(found.text);

/**
 * Collects the fields of each resource before reporting it, because instances may appear before the resource's type.
 */
function collectInstances(
  onInstance: (instance: StateInstance) => void,
): (value: FoundValue<string>) => void {
  let resource: Record<string, unknown> = {};
  let instances: { index?: string | number; isDeposed: boolean; id?: string }[] = [];
  let instance: Record<string, unknown> = {};
  return (value) => {
    switch (value.name) {
      case 'id':
      case 'index':
      case 'deposed':
        instance[value.name] = valueOf(value);
        return;
      case 'instance':
        instances.push({
          ...(isIndex(instance.index) && { index: instance.index }),
          ...(typeof instance.id === 'string' && { id: instance.id }),
          isDeposed: typeof instance.deposed === 'string' && instance.deposed !== '',
        });
        instance = {};
        return;
      case 'resource':
        if (resource.mode === 'managed') {
          const { module, type, name } = resource;
          for (const { index, ...facts } of instances) {
            const key = instanceKey({
              module: textOf(module),
              type: textOf(type),
              name: textOf(name),
              index,
            });
            onInstance({ key, ...facts });
          }
        }
        resource = {};
        instances = [];
        return;
      default:
        resource[value.name] = valueOf(value);
    }
  };
}

const isIndex = (value: unknown): value is string | number =>
  typeof value === 'string' || typeof value === 'number';
/**
 * Returns a refusal if a complete state must not replace the stored one.
 *
 * @param stored undefined if no state is stored, in which case any lineage is accepted
 */
export function validateStateUpdate(
  { lineage, serial }: Pick<StateFacts, 'lineage' | 'serial'>,
  stored: Pick<StateFacts, 'lineage' | 'serial'> | undefined,
): Refusal | undefined {
  if (stored === undefined) return undefined;
  if (lineage !== stored.lineage) {
    return {
      reason: 'StateRefused',
      message: `the state has lineage ${lineage}; the stored one has ${stored.lineage}`,
    };
  }
  return serial < stored.serial
    ? {
        reason: 'StateRefused',
        message: `the state has serial ${serial}; the stored one already has ${stored.serial}`,
      }
    : undefined;
}

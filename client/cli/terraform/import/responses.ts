/** Parses saved REST API responses from the source IaC platform and classifies each object by its model. */
import { isObject, parseJson } from '../../../../api/core/json.js';
import { createJsonPathReader } from '../../../../api/terraform/json/paths.js';

/** The models that can be imported. */
export type ImportModel =
  | 'workspace'
  | 'variable'
  | 'runTask'
  | 'workspaceTask'
  | 'notification'
  | 'workspaceNotification'
  | 'trigger'
  | 'remoteData'
  | 'state';

/** One object from a saved API response. */
export interface ResponseObject {
  file: string;
  /** The keys and indexes that lead to the object in its file. */
  path: readonly (string | number)[];
  /** Undefined if the object matches no model. */
  model: ImportModel | undefined;
  fields: Record<string, unknown>;
  /** The raw bytes of the object's state, which preserve numbers that JavaScript cannot represent. */
  stateBytes?: Buffer;
}

export interface ResponseFile {
  file: string;
  bytes: Buffer;
}

/** The fields of an object that may contain a state. */
const STATE_FIELDS = ['content', 'state', 'state_data', 'tf_state'] as const;
/** Objects appear at the root, in lists, or under a field such as `data`. */
const CONTAINERS = [[], ['[]'], ['{}'], ['{}', '[]'], ['{}', '{}'], ['{}', '{}', '[]']] as const;

const QUOTE = 0x22;
const BRACE = 0x7b;

/** An object has the first model for which it has all of the listed fields. */
const IDENTIFYING_FIELDS: readonly (readonly [ImportModel, readonly string[]])[] = [
  ['state', ['lineage', 'serial']],
  ['workspaceTask', ['run_task_id', 'workspace_id', 'stage']],
  ['workspaceNotification', ['notification_id', 'workspace_id']],
  ['trigger', ['source_workspace_id', 'target_workspace_id']],
  ['remoteData', ['data_name', 'source_workspace_id']],
  ['variable', ['key', 'variable_type']],
  ['notification', ['notification_type', 'name']],
  ['runTask', ['endpoint_url', 'name']],
  ['workspace', ['execution_mode', 'name']],
];

/** Returns all objects in a file, or undefined if the file is not JSON. */
export function parseResponseFile({ file, bytes }: ResponseFile): ResponseObject[] | undefined {
  const value = parseJson(bytes.toString('utf8'));
  if (value === undefined) return undefined;
  const states = extractStateBytes(bytes);
  return findObjects(value, []).map(({ path, fields }): ResponseObject => {
    // For a downloaded state, the whole file is the state.
    const state = path.length === 0 && fields.version === 4 ? bytes : states.get(path.join('\n'));
    return {
      file,
      path,
      fields,
      model: detectModel(fields),
      ...(state !== undefined && { stateBytes: state }),
    };
  });
}

const detectModel = (fields: Record<string, unknown>): ImportModel | undefined =>
  IDENTIFYING_FIELDS.find(([, required]) => required.every((field) => fields[field] !== undefined))?.[0];

/** Finds the records in a response, excluding their envelopes and the objects nested inside them. */
function findObjects(
  value: unknown,
  path: readonly (string | number)[],
): { path: readonly (string | number)[]; fields: Record<string, unknown> }[] {
  if (Array.isArray(value))
    return (value as unknown[]).flatMap((each, index) => findObjects(each, [...path, index]));
  if (!isObject(value)) return [];
  if (
    detectModel(value) !== undefined ||
    !Object.values(value).some((each) => isContainer(each, path.length))
  )
    return [{ path, fields: value }];
  return Object.entries(value).flatMap(([key, each]) =>
    isContainer(each, path.length) ? findObjects(each, [...path, key]) : [],
  );
}

const isContainer = (value: unknown, depth: number): boolean =>
  depth < 2 && (isObject(value) || (Array.isArray(value) && (value as unknown[]).some(isObject)));

/** Returns the raw bytes of each state, keyed by the path of the object that contains it. */
function extractStateBytes(bytes: Buffer): Map<string, Buffer> {
  const found = new Map<string, Buffer>();
  const places = Object.fromEntries(
    CONTAINERS.flatMap((container, index) =>
      STATE_FIELDS.map((field) => [`${index}/${field}`, [...container, field]]),
    ),
  );
  const reader = createJsonPathReader(places, ({ at, start, end }) => {
    const raw = bytes.subarray(start, end);
    // A state may also be embedded as a JSON string.
    const content = raw[0] === QUOTE ? Buffer.from(JSON.parse(raw.toString('utf8')) as string) : raw;
    if (content[0] === BRACE) found.set(at.join('\n'), content);
  });
  reader.push(bytes);
  reader.end();
  return found;
}

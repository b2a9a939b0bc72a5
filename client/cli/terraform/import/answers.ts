/** Saved answers of the REST API that Terraform runs come from: what is in them, by the model of each object. */
import { isObject, parseJson } from '../../../../api/core/json.js';
import { createPlaceReader } from '../../../../api/terraform/json-paths.js';

/** Models that are carried over. */
export type Model =
  | 'workspace'
  | 'variable'
  | 'runTask'
  | 'workspaceTask'
  | 'notification'
  | 'workspaceNotification'
  | 'trigger'
  | 'remoteData'
  | 'state';

/** An object of an answer. */
export interface Answer {
  file: string;
  /** Keys and indexes that lead to it. */
  path: readonly (string | number)[];
  /** undefined: it is none of the models. */
  model: Model | undefined;
  fields: Record<string, unknown>;
  /** Bytes of a state in it, as they stand in the file: numbers that JavaScript cannot hold stay what they are. */
  stateBytes?: Buffer;
}

/** A file. */
export interface AnswerFile {
  file: string;
  bytes: Buffer;
}

/** Where a state stands in an object. */
const STATE_FIELDS = ['content', 'state', 'state_data', 'tf_state'] as const;
/** Objects stand at the root, in lists, or below a field such as `data`. */
const CONTAINERS = [[], ['[]'], ['{}'], ['{}', '[]'], ['{}', '{}'], ['{}', '{}', '[]']] as const;

const QUOTE = 0x22;
const BRACE = 0x7b;

/** Fields by which a model is known, all of them; the first that fits counts. */
const MARKS: readonly (readonly [Model, readonly string[]])[] = [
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

/** All objects of a file; undefined where it is no JSON. */
export function readAnswers({ file, bytes }: AnswerFile): Answer[] | undefined {
  const value = parseJson(bytes.toString('utf8'));
  if (value === undefined) return undefined;
  const states = stateBytesOf(bytes);
  return objectsIn(value, []).map(({ path, fields }): Answer => {
    // A state that was downloaded is the whole file.
    const state = path.length === 0 && fields.version === 4 ? bytes : states.get(path.join('\n'));
    return {
      file,
      path,
      fields,
      model: modelOf(fields),
      ...(state !== undefined && { stateBytes: state }),
    };
  });
}

const modelOf = (fields: Record<string, unknown>): Model | undefined =>
  MARKS.find(([, marks]) => marks.every((mark) => fields[mark] !== undefined))?.[0];

/** Objects that stand for themselves: not those around them, and not those that they hold. */
function objectsIn(
  value: unknown,
  path: readonly (string | number)[],
): { path: readonly (string | number)[]; fields: Record<string, unknown> }[] {
  if (Array.isArray(value))
    return (value as unknown[]).flatMap((each, index) => objectsIn(each, [...path, index]));
  if (!isObject(value)) return [];
  if (modelOf(value) !== undefined || !Object.values(value).some((each) => isContainer(each, path.length)))
    return [{ path, fields: value }];
  return Object.entries(value).flatMap(([key, each]) =>
    isContainer(each, path.length) ? objectsIn(each, [...path, key]) : [],
  );
}

const isContainer = (value: unknown, depth: number): boolean =>
  depth < 2 && (isObject(value) || (Array.isArray(value) && (value as unknown[]).some(isObject)));

/** By the path of the object that holds it. */
function stateBytesOf(bytes: Buffer): Map<string, Buffer> {
  const found = new Map<string, Buffer>();
  const places = Object.fromEntries(
    CONTAINERS.flatMap((container, index) =>
      STATE_FIELDS.map((field) => [`${index}/${field}`, [...container, field]]),
    ),
  );
  const reader = createPlaceReader(places, ({ at, start, end }) => {
    const raw = bytes.subarray(start, end);
    // A state may stand there as a text, too.
    const content = raw[0] === QUOTE ? Buffer.from(JSON.parse(raw.toString('utf8')) as string) : raw;
    if (content[0] === BRACE) found.set(at.join('\n'), content);
  });
  reader.push(bytes);
  reader.end();
  return found;
}

/** Implements `checkEdits` (F1.12). */
import { pino } from 'pino';
import { createLiveReader, createReadContext } from '../../../activities/task-flow/contexts.js';
import { decideNextStep } from '../../../activities/task-flow/decide.js';
import { errorToFlowReply } from '../../../activities/task-flow/errors.js';
import { canonicalJson } from '../../../api/core/json.js';
import type { Definition } from '../../../api/task-flow/definition.js';
import type { EditRecord } from '../../../api/task-flow/edit-record.js';
import {
  findEditRule,
  listRuledAnnotations,
  type DetailedEditRule,
} from '../../../api/task-flow/edit-rules.js';
import {
  ANNOTATION_PATH,
  isWithinField,
  listLeafFields,
  specSchemaOf,
  type FieldSchema,
} from '../../../api/task-flow/fields.js';
import type { FlowObject, Kind } from '../../../api/task-flow/kind.js';
import { definitionOf, ownerLabelOf, type Operator } from '../../../api/task-flow/operator.js';
import { parseFlowSpec } from '../../../api/task-flow/read-spec.js';
import { reviewFlowUpdate } from '../../../crd-bridge/task-flow/review.js';
import { loadKubeConfig } from '../../../kube/config.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { READ_TIMEOUT_MS, type FlowReply } from '../../../workflows/task-flow/contract.js';
import { listOtherValues, readField, stepsOf, withField } from './edit-samples.js';
import { createPeers } from './peers.js';

export interface EditCheckOptions {
  kind: Kind;
  namespace: string;
  /** An object that is idle and Ready. */
  name: string;
  /** The path of a kubeconfig file. */
  kubeconfig: string;
  /** The environment of the operator's peers. Default: that of this process. */
  env?: Readonly<Record<string, string | undefined>>;
  /**
   * New values by path, for fields where no made-up one is valid. For a parent such as `spec.source`, a valid value to
   * start from if the object lacks it.
   */
  values?: Readonly<Record<string, unknown>>;
}

/** `notChecked`: the field's rule says that a task reads it later. */
export type EditOutcome = 'applied' | 'refused' | 'reported' | 'notChecked';

interface Trial {
  definition: Definition;
  object: FlowObject;
  decide: (object: FlowObject) => Promise<FlowReply>;
}

type Values = NonNullable<EditCheckOptions['values']>;
type Field = [path: string, schema: FieldSchema];

/** What the operator does about an edit. `ignored`: admission warns, and a condition names the field. */
type Reaction = 'flow' | 'refused' | 'unready' | 'ignored' | 'nothing' | 'crash';

const ALLOWED_REACTIONS: Record<DetailedEditRule['rule'], Reaction[]> = {
  applied: ['flow', 'unready', 'refused'],
  refused: ['refused'],
  atCreation: ['ignored', 'flow', 'unready', 'refused'],
};
const DESCRIPTIONS: Record<Reaction, string> = {
  flow: 'starts a flow',
  refused: 'is refused',
  unready: 'only makes the object unready',
  ignored: 'is reported as ignored',
  crash: 'makes observe or select throw',
  nothing: 'is not applied, refused or reported',
};

export async function tryEveryEdit(
  operator: Operator,
  options: EditCheckOptions,
): Promise<Record<string, EditOutcome>> {
  const trial = await prepareTrial(operator, options);
  const { definition } = trial;
  const fields: Field[] = [
    ...listLeafFields(specSchemaOf(definition.kind)),
    ...listRuledAnnotations(definition).map((name): Field => [ANNOTATION_PATH + name, { type: 'string' }]),
  ];
  const outcomes: Record<string, EditOutcome> = {};
  const problems = Object.keys(options.values ?? {})
    .filter((given) => !fields.some(([path]) => isWithinField(path, given)))
    .map((path) => `values has ${path}, which is not a field`);
  for (const field of fields) {
    const result = await checkField(trial, field, options.values ?? {});
    if (typeof result === 'string') outcomes[field[0]] = result;
    else problems.push(`${field[0]}: ${result.problem}`);
  }
  if (problems.length > 0)
    throw new Error(
      [`${definition.kind.kind} "${options.name}" fails the check of edits:`, ...problems].join('\n- '),
    );
  return outcomes;
}

async function prepareTrial(operator: Operator, options: EditCheckOptions): Promise<Trial> {
  const { kind, namespace, name, kubeconfig, env = process.env } = options;
  const definition = definitionOf(operator, kind.kind);
  if (definition === undefined) throw new Error(`operator "${operator.name}" does not define ${kind.kind}`);
  const kube = createKubeClient(loadKubeConfig({ file: kubeconfig }));
  const use = createPeers(operator.peers ?? [], env);
  const dependencies = { kube, use, log: pino({ enabled: false }), ownerLabel: ownerLabelOf(operator) };
  const object = await createLiveReader(kube, namespace, AbortSignal.timeout(READ_TIMEOUT_MS)).get(
    kind,
    name,
  );
  if (object === undefined) throw new Error(`${kind.kind} "${name}" not found in namespace ${namespace}`);
  const status = object.status?.status ?? '';
  const decide = (edited: FlowObject): Promise<FlowReply> => {
    const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
    return observeAndSelect(dependencies, definition, { object: edited, status, signal, inherited: false });
  };
  const reply = definition.run === undefined ? await decide(object) : undefined;
  if (
    reply !== undefined &&
    (classifyReply(definition, reply) !== 'nothing' || !definition.idle.includes(status))
  )
    throw new Error(
      `${kind.kind} "${name}" must be idle and Ready, without ignored edits: ${JSON.stringify(reply)}`,
    );
  return { definition, object, decide };
}

function observeAndSelect(
  dependencies: Parameters<typeof createReadContext>[0],
  definition: Definition,
  own: Omit<Parameters<typeof createReadContext>[2], 'definition' | 'spec'>,
): Promise<FlowReply> {
  const { object, signal } = own;
  const live = createLiveReader(dependencies.kube, object.metadata.namespace ?? '', signal);
  const reader: typeof live = {
    ...live,
    get: (type, name) =>
      type.kind === definition.kind.kind && name === object.metadata.name
        ? Promise.resolve(object as never)
        : live.get(type, name),
  };
  const { spec } = parseFlowSpec(definition, object);
  const context = createReadContext(dependencies, reader, { ...own, definition, spec });
  return decideNextStep(definition, context, { backoffMs: 0, quietMs: 0, now: Date.now }).catch(
    errorToFlowReply,
  );
}

function classifyReply({ terminal = [] }: Definition, reply: FlowReply): Reaction {
  // `Error` is the reason of an exception that the operator did not mean as a report.
  if (reply.kind !== 'decided')
    return reply.kind === 'failed' && reply.reason === 'Error' ? 'crash' : 'unready';
  const { decision, shown } = reply;
  if (decision.next === 'status' && terminal.includes(decision.status)) return 'unready';
  // A status that is neither idle nor terminal does nothing without a flow.
  if (decision.next !== 'idle') return decision.next === 'flow' ? 'flow' : 'nothing';
  const { edits }: { edits?: EditRecord } = shown ?? {};
  if (edits?.ignored !== undefined) return 'ignored';
  return decision.unready === undefined ? 'nothing' : 'unready';
}

async function checkField(
  trial: Trial,
  field: Field,
  values: Values,
): Promise<EditOutcome | { problem: string }> {
  const { definition, object } = trial;
  const [path] = field;
  const rule = findEditRule(definition, path);
  if (rule?.rule === 'applied' && rule.at !== undefined) return 'notChecked';
  // The refusal of a made-up value that is invalid says nothing about the valid ones.
  const copies = listEditedCopies(trial, field, values).filter(
    (copy) => path in values || parseFlowSpec(definition, copy).problems.length === 0,
  );
  if (copies.length === 0) return { problem: 'no made-up value is valid; give one in values' };
  for (const edited of copies) {
    const response = reviewFlowUpdate(definition, { ...edited }, { ...object });
    const reaction = response.allowed ? classifyReply(definition, await trial.decide(edited)) : 'refused';
    // This value may mean the same as the old one.
    if (reaction === 'nothing') continue;
    if (reaction === 'crash') return { problem: `an edit ${DESCRIPTIONS.crash}` };
    if (rule !== undefined && !ALLOWED_REACTIONS[rule.rule].includes(reaction))
      return { problem: `the rule is ${rule.rule}, but an edit ${DESCRIPTIONS[reaction]}` };
    return reaction === 'flow' ? 'applied' : reaction === 'refused' ? 'refused' : 'reported';
  }
  return { problem: `an edit ${DESCRIPTIONS.nothing}` };
}

function listEditedCopies(
  { definition: { kind }, object }: Trial,
  [path, schema]: Field,
  values: Values,
): FlowObject[] {
  const { metadata } = object;
  const valuesFor = (current: unknown): unknown[] =>
    (path in values ? [values[path]] : listOtherValues(schema, current)).filter(
      (value) => canonicalJson(value) !== canonicalJson(current),
    );
  if (path.startsWith(ANNOTATION_PATH)) {
    const key = `${kind.group}/${path.slice(ANNOTATION_PATH.length)}`;
    return valuesFor(metadata.annotations?.[key]).map((value) => ({
      ...object,
      metadata: { ...metadata, annotations: { ...metadata.annotations, [key]: String(value) } },
    }));
  }
  const root = specSchemaOf(kind);
  const steps = stepsOf(path);
  const spec = Object.entries(values)
    .filter(([parent]) => parent !== path && isWithinField(path, parent))
    .filter(([parent]) => readField(object.spec, stepsOf(parent)) === undefined)
    .reduce((filled, [parent, value]) => withField(root, filled, stepsOf(parent), value), object.spec);
  // The field may exclude its siblings.
  const alone = withField(root, spec, steps.slice(0, -1), undefined);
  return [spec, ...(steps.length > 2 ? [alone] : [])].flatMap((base) =>
    valuesFor(readField(spec, steps)).map((value) => ({
      ...object,
      spec: withField(root, base, steps, value),
    })),
  );
}

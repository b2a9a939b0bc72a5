/** Validates the objects that actions write against the cluster's schemas, where those are known. */
import { blockOf, rollbackOf } from '../actions/action-defaults.js';
import type { WrittenObject } from '../actions/descriptor.js';
import { findDescriptor } from '../actions/table.js';
import { isObject } from '../../core/json.js';
import { findSimilarNames } from '../../core/similar-names.js';
import type { Problem } from '../../core/problem.js';
import { findShapeMismatches } from '../../core/schemas/shape.js';
import type { ShapeLookup, ShapeMismatch } from '../../core/schemas/shape.js';
import type { Action, DRWorkflow } from '../types.js';
import { error, childPath, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { isSample } from './sample.js';
import { QUOTE_STRING_HINT } from '../../core/documents/yaml-hints.js';

/** The kinds of the objects that a workflow writes to its own cluster. */
export function listWrittenKinds(workflow: DRWorkflow): { apiVersion: string; kind: string }[] {
  const kinds = new Map(
    listWrittenObjects(workflow).map(({ object: { apiVersion, kind } }) => [
      `${String(apiVersion)} ${String(kind)}`,
      { apiVersion: String(apiVersion), kind: String(kind) },
    ]),
  );
  return [...kinds.values()];
}

/**
 * Reports unknown fields and values of the wrong type, which the API server would reject when the action runs. Unknown
 * fields are only warnings if the action allows them to be dropped. Skips unknown kinds, actions on other clusters, and
 * kinds whose CRD the workflow itself writes, because that CRD may change before it is used.
 *
 * @param workflow a workflow that has passed `validateWorkflow`
 */
export function checkDefinitions(workflow: DRWorkflow, definitions: ShapeLookup): Problem[] {
  const written = listWrittenObjects(workflow);
  const defined = new Set(written.map(({ object }) => definedBy(object)));
  return written.flatMap(({ path, which, object, isLenient, isStrategic }) => {
    const { apiVersion, kind } = object;
    const shape = definitions(String(apiVersion), String(kind));
    if (shape === undefined || defined.has(groupKind(String(apiVersion).split('/')[0], kind))) return [];
    return findShapeMismatches(object, shape, { isOpen: isSample, isStrategic }).map((fault) => {
      const message = `${which}${describeShapeFault(fault, object)}`;
      return fault.kind === 'unknown' && isLenient
        ? warning(path, 'UnknownField.lenient', `${message}; the API server drops it`)
        : error(path, fault.kind === 'unknown' ? 'UnknownField' : 'InvalidManifest', message);
    });
  });
}

const groupKind = (group: unknown, kind: unknown): string => `${String(group)} ${String(kind)}`;

/** The kind that a CRD defines, or undefined if the object is not a CRD. */
function definedBy({ kind, spec }: Record<string, unknown>): string | undefined {
  if (kind !== 'CustomResourceDefinition' || !isObject(spec) || !isObject(spec.names)) return undefined;
  return groupKind(spec.group, spec.names.kind);
}

function describeShapeFault(fault: ShapeMismatch, { kind, apiVersion }: Record<string, unknown>): string {
  const where = fault.path.reduce<string>(childPath, '');
  if (fault.kind === 'unknown') {
    const near = findSimilarNames(String(fault.path.at(-1)), fault.known, 1);
    const hint = near[0] === undefined ? '' : `; did you mean ${near[0]}?`;
    return `${where} is not a field of ${String(kind)} (${String(apiVersion)})${hint}`;
  }
  const found = kind === 'Secret' ? 'something else' : formatFieldValue(fault.value);
  const hint = fault.wanted === 'string' ? `: ${QUOTE_STRING_HINT}` : '';
  return `${where} is ${found}; must be ${TYPE_NAMES[fault.wanted]}${hint}`;
}

const TYPE_NAMES = {
  map: 'a map',
  list: 'a list',
  string: 'a string',
  boolean: 'true or false',
  integer: 'an integer',
  number: 'a number',
} as const;

function listWrittenObjects({ spec }: DRWorkflow): WrittenObject[] {
  return spec.actions.flatMap((action, index) => {
    const path = `spec.actions[${index}]`;
    const rollback = rollbackOf(action);
    return [
      ...writtenBy(action, path),
      ...(rollback === undefined ? [] : writtenBy(rollback, `${path}.rollback`)),
    ];
  });
}

function writtenBy(action: Action, path: string): WrittenObject[] {
  const descriptor = findDescriptor(action.type);
  const block = blockOf(action);
  // Another cluster may have different schemas.
  if (action.target !== undefined || descriptor === undefined || block === undefined) return [];
  return descriptor.objects?.(block, `${path}.${descriptor.field}`) ?? [];
}

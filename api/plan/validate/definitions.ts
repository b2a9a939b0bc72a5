/** Validates the objects that actions write against the cluster's schemas, where those are known. */
import { blockOf, rollbackOf } from '../actions/action-defaults.js';
import type { WrittenObject } from '../actions/descriptor.js';
import { findDescriptor } from '../actions/table.js';
import { isObject } from '../../core/json.js';
import { nearNames } from '../../core/near.js';
import type { Problem } from '../../core/problem.js';
import { faultsIn } from '../../core/shape.js';
import type { Definitions, ShapeFault } from '../../core/shape.js';
import type { Action, DRWorkflow } from '../types.js';
import { error, member, show, warning } from '../../core/fields.js';
import { isSample } from './sample.js';
import { NO_TEXT_HINT } from '../../core/yaml-hints.js';

/** The kinds of the objects that a workflow writes to its own cluster. */
export function kindsWritten(workflow: DRWorkflow): { apiVersion: string; kind: string }[] {
  const kinds = new Map(
    objectsOf(workflow).map(({ object: { apiVersion, kind } }) => [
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
export function checkDefinitions(workflow: DRWorkflow, definitions: Definitions): Problem[] {
  const written = objectsOf(workflow);
  const defined = new Set(written.map(({ object }) => definedBy(object)));
  return written.flatMap(({ path, which, object, isLenient, isStrategic }) => {
    const { apiVersion, kind } = object;
    const shape = definitions(String(apiVersion), String(kind));
    if (shape === undefined || defined.has(groupKind(String(apiVersion).split('/')[0], kind))) return [];
    return faultsIn(object, shape, { isOpen: isSample, isStrategic }).map((fault) => {
      const message = `${which}${describe(fault, object)}`;
      return fault.kind === 'unknown' && isLenient
        ? warning(path, 'UnknownField', `${message}; the API server drops it`)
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

function describe(fault: ShapeFault, { kind, apiVersion }: Record<string, unknown>): string {
  const where = fault.path.reduce<string>(member, '');
  if (fault.kind === 'unknown') {
    const near = nearNames(String(fault.path.at(-1)), fault.known, 1);
    const hint = near[0] === undefined ? '' : `; did you mean ${near[0]}?`;
    return `${where} is not a field of ${String(kind)} (${String(apiVersion)})${hint}`;
  }
  const found = kind === 'Secret' ? 'something else' : show(fault.value);
  const hint = fault.wanted === 'string' ? `: ${NO_TEXT_HINT}` : '';
  return `${where} is ${found}; must be ${WORDS[fault.wanted]}${hint}`;
}

const WORDS = {
  map: 'a map',
  list: 'a list',
  string: 'a string',
  boolean: 'true or false',
  integer: 'an integer',
  number: 'a number',
} as const;

function objectsOf({ spec }: DRWorkflow): WrittenObject[] {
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

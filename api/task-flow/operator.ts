import type { Peer } from './context.js';
import type { Definition } from './definition.js';
import type { RescueKind } from './rescue.js';

/** The kinds of one API group, and what they share. */
export interface Operator {
  /** Part of the names of its task queues, roles and webhooks: lower-case letters, digits and `-`. */
  name: string;
  definitions: readonly Definition[];
  rescue: RescueKind;
  /** Made when the worker starts, so that a wrong setting is found then. */
  peers?: readonly Peer<unknown>[];
  /** For an operator that takes over the objects of another one. */
  replaces?: {
    /** Nothing is done while somebody renews this Lease. `--lease-namespace` names another namespace. */
    lease?: { namespace: string; name: string };
    /** The label in which children carry the uid of their owner. */
    ownerLabel?: string;
    /** The finalizer of protected objects. */
    protectionFinalizer?: string;
  };
}

/**
 * Puts definitions together. Export the result as the default of a module: `drover generate operator` reads it from there.
 *
 * @throws Error when they do not fit together
 */
export function defineOperator(operator: Operator): Operator {
  const { name, definitions, rescue } = operator;
  const kinds = [...definitions.map(({ kind }) => kind), rescue];
  const problems = kinds.flatMap(({ kind, apiVersion }, index) => [
    ...(apiVersion === rescue.apiVersion
      ? []
      : [`${kind} is of ${apiVersion}; all kinds have to be of ${rescue.apiVersion}`]),
    ...(kinds.findIndex((other) => other.kind === kind) < index ? [`${kind} is defined twice`] : []),
  ]);
  if (!/^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$/.test(name))
    problems.push('its name has to be 1 to 40 lower-case letters, digits and "-"');
  if (problems.length > 0) throw new Error([`operator "${name}" cannot be used:`, ...problems].join('\n- '));
  return operator;
}

/** The definition of a kind, if the operator has one. */
export const definitionOf = ({ definitions }: Operator, kind: string): Definition | undefined =>
  definitions.find((definition) => definition.kind.kind === kind);

/** The label in which children carry the uid of their owner. */
export const ownerLabelOf = ({ replaces, rescue }: Operator): string =>
  replaces?.ownerLabel ?? `${rescue.group}/owner-uid`;

/** The finalizer of protected objects. */
export const protectionFinalizerOf = ({ replaces, rescue }: Operator): string =>
  replaces?.protectionFinalizer ?? `${rescue.group}/ignore-deletion`;

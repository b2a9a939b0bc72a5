import type { Peer } from './context.js';
import type { Definition } from './definition.js';
import type { ResourceType } from './kind.js';
import type { RescueKind } from './rescue.js';

/** A kind that users may expect an operator to act on, although it does not. */
export interface UnservedKind {
  type: ResourceType;
  /** What to do instead. It ends the message of the Event. */
  advice?: string;
}

/** The kinds of one API group and their shared settings. */
export interface Operator {
  /** Used in the names of task queues, roles and webhooks. Lowercase letters, digits and `-`. */
  name: string;
  definitions: readonly Definition[];
  rescue: RescueKind;
  /** Their clients are created when the worker starts, so that configuration errors surface at startup. */
  peers?: readonly Peer<unknown>[];
  /** Each object of these kinds gets the Warning Event `KindNotServed`. Their CRDs need not be installed. */
  unserved?: readonly UnservedKind[];
  /** For an operator that takes over the objects of another one. */
  replaces?: {
    /**
     * The operator does nothing while another controller renews this Lease. `--lease-namespace` overrides the
     * namespace.
     */
    lease?: { namespace: string; name: string };
    /** The label on children that holds their owner's uid. */
    ownerLabel?: string;
    /** The finalizer of protected objects. */
    protectionFinalizer?: string;
  };
}

/**
 * Combines definitions into an operator. Make the result a module's default export, where `drover generate operator`
 * reads it.
 *
 * @throws Error if the definitions are inconsistent with each other
 */
export function defineOperator(operator: Operator): Operator {
  const { name, definitions, rescue, unserved = [] } = operator;
  const kinds = [...definitions.map(({ kind }) => kind), rescue];
  const problems = kinds.flatMap(({ kind, apiVersion }, index) => [
    ...(apiVersion === rescue.apiVersion
      ? []
      : [`${kind} is in ${apiVersion}; all kinds must be in ${rescue.apiVersion}`]),
    ...(kinds.findIndex((other) => other.kind === kind) < index ? [`${kind} is defined twice`] : []),
  ]);
  for (const { type } of unserved) {
    if (kinds.some(({ kind, apiVersion }) => kind === type.kind && apiVersion === type.apiVersion))
      problems.push(`${type.kind} is served, so it cannot be listed in unserved`);
  }
  if (!/^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$/.test(name))
    problems.push('its name must be 1 to 40 lowercase letters, digits and "-"');
  if (problems.length > 0) throw new Error([`operator "${name}" is invalid:`, ...problems].join('\n- '));
  return operator;
}

/** The definition of a kind, if the operator has one. */
export const definitionOf = ({ definitions }: Operator, kind: string): Definition | undefined =>
  definitions.find((definition) => definition.kind.kind === kind);

/** The label on children that holds their owner's uid. */
export const ownerLabelOf = ({ replaces, rescue }: Operator): string =>
  replaces?.ownerLabel ?? `${rescue.group}/owner-uid`;

/** The finalizer of protected objects. */
export const protectionFinalizerOf = ({ replaces, rescue }: Operator): string =>
  replaces?.protectionFinalizer ?? `${rescue.group}/ignore-deletion`;

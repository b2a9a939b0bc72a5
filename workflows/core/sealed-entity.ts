/**
 * Defines what an entity's seals cover, for both the signer and the verifier. This file has no access to keys and is
 * not workflow code.
 */
import type { Desired, EntityIdentity, Retirement } from './contract-entity.js';

/** The seal of an identity covers all its other fields. */
export const sealedEntity = ({ seal: _, ...entity }: EntityIdentity): Omit<EntityIdentity, 'seal'> => entity;

/** The seal of a desired state is bound to one object and is valid in any epoch. */
export const sealedDesired = (
  { cluster, kind, namespace, name, uid }: Omit<EntityIdentity, 'seal'>,
  { seal: _, ...desired }: Omit<Desired, 'seal'> & { seal?: string },
): unknown => ({ cluster, kind, namespace, name, uid, desired });

/** The seal of a retirement is bound to one object and is valid in any epoch. */
export const sealedRetirement = (
  {
    cluster,
    kind,
    namespace,
    name,
    uid,
  }: Pick<EntityIdentity, 'cluster' | 'kind' | 'namespace' | 'name' | 'uid'>,
  { seal: _, ...retire }: Omit<Retirement, 'seal'> & { seal?: string },
): unknown => ({ cluster, kind, namespace, name, uid, retire });

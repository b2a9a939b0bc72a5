import type { Problem } from '../../core/problem.js';
import { findUnknownFields } from '../../core/schemas/unknown-fields.js';
import { getDrKindDescriptor } from '../kinds.js';
import type { DrKind } from '../kind-names.js';
import { rollbackSchema } from '../schema/actions/action.js';

/**
 * Reports a spec's unknown fields, using {@link findUnknownFields}. Also checks custom rollbacks, which are stored
 * without schema validation.
 *
 * @param spec a validated spec, or any other value
 */
export const unknownFields = (kind: DrKind, spec: unknown): Problem[] =>
  findUnknownFields(getDrKindDescriptor(kind).spec, spec, 'spec', (field) =>
    field === 'rollback' ? rollbackSchema : undefined,
  );

import type { Problem } from '../../core/problem.js';
import { unknownFieldsIn } from '../../core/unknown-fields.js';
import { drKind } from '../kinds.js';
import type { DrKind } from '../kind-names.js';
import { rollbackSchema } from '../schema/actions/action.js';

/**
 * Reports a spec's unknown fields, using {@link unknownFieldsIn}. Also checks custom rollbacks, which are stored
 * without schema validation.
 *
 * @param spec a validated spec, or any other value
 */
export const unknownFields = (kind: DrKind, spec: unknown): Problem[] =>
  unknownFieldsIn(drKind(kind).spec, spec, 'spec', (field) =>
    field === 'rollback' ? rollbackSchema : undefined,
  );

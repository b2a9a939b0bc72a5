import type { Redactor } from '../../../api/core/redact.js';
import type { OperationResult } from '../../../api/terraform/operation/result.js';

/**
 * Redacts secrets from the free-text fields of a result (T5.5). Other fields are left alone, because a secret may be a
 * word such as `create`.
 */
export function redactOperationResult(result: OperationResult, redact: Redactor): OperationResult {
  const { end, diagnostics, moves, inDoubt } = result;
  const withId = <T extends { id?: string }>(item: T): T =>
    item.id === undefined ? item : { ...item, id: redact(item.id) };
  return {
    ...result,
    end: end.kind === 'refused' ? { ...end, message: redact(end.message) } : end,
    diagnostics: diagnostics.map(({ summary, detail, ...place }) => ({
      ...place,
      summary: redact(summary),
      ...(detail !== undefined && { detail: redact(detail) }),
    })),
    moves: moves.map(withId),
    inDoubt: inDoubt.map(withId),
  };
}

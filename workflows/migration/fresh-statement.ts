import type { SignedStatement, StatementContents } from '../../api/migration/signed-token.js';
import type { StepCall, MigrationPorts } from './ports.js';

/** Agents accept a statement from the global hub only while it is recent, so it is renewed after this long. */
const RENEW_AFTER_MS = 5 * 60_000;

/** Calls a step with a statement, and renews the statement first if it is too old. */
export function withFreshStatement<K extends keyof StatementContents, T>(
  ports: Pick<MigrationPorts, 'now'>,
  { statement, renew }: { statement: SignedStatement<K>; renew: StepCall<SignedStatement<K>> },
  step: (statement: SignedStatement<K>) => StepCall<T>,
): StepCall<T> {
  return async (bounds) => {
    const fresh =
      ports.now() - statement.value.at < RENEW_AFTER_MS
        ? { ok: true as const, value: statement }
        : await renew(bounds);
    return fresh.ok
      ? step(fresh.value)({ ...bounds, withinMs: Math.min(bounds.withinMs, RENEW_AFTER_MS) })
      : fresh;
  };
}

import type { Statement, Statements } from '../../api/migration/voucher.js';
import type { Call, Ports } from './ports.js';

/** Agents accept a statement from the global hub only while it is recent, so it is renewed after this long. */
const YOUNG_MS = 5 * 60_000;

/** Calls a step with a statement, and renews the statement first if it is too old. */
export function withYoung<K extends keyof Statements, T>(
  ports: Pick<Ports, 'now'>,
  { statement, renew }: { statement: Statement<K>; renew: Call<Statement<K>> },
  step: (statement: Statement<K>) => Call<T>,
): Call<T> {
  return async (bounds) => {
    const young =
      ports.now() - statement.value.at < YOUNG_MS
        ? { ok: true as const, value: statement }
        : await renew(bounds);
    return young.ok ? step(young.value)({ ...bounds, withinMs: Math.min(bounds.withinMs, YOUNG_MS) }) : young;
  };
}

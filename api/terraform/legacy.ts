/** Reads what releases up to 0.2.0 stored only in sentences. The patterns match their wording, so they never change. */
import type { Condition } from '../core/schema.js';
import type { WaitRecord } from '../core/wait.js';

export function parseLegacyWaits({ reason, message: whole }: Condition): WaitRecord[] {
  const [own = '', failure] = whole.split('; meanwhile, ');
  const [, message = own, since] = /^([^]*) \(since (\d[^\s()]*)\)$/.exec(own) ?? [];
  return [
    withLegacyFields({ reason, message, since }),
    ...(failure === undefined ? [] : [{ reason: 'ActivityFailing', message: failure }]),
  ];
}

/** Also for the status updates that those releases have left scheduled in Temporal. */
export const withLegacyFields = (wait: WaitRecord): WaitRecord => ({
  until: /may override this until (\d\S*)$/.exec(wait.message ?? '')?.[1],
  cause: /despite autoApply: ([^]*) \(plan \w+\)$/.exec(wait.message ?? '')?.[1],
  ...wait,
});

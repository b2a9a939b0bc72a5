/** Payloads stay well below the server's limit of 2 MiB. */
const MAX_BATCH_CHARACTERS = 700_000;

/** The latest update for each part of a run, kept until it is known to be in status. */
export interface Outbox<Update extends { index: number }> {
  put: (update: Update) => void;
  /** Returns as many unsent updates as fit in one payload. They stay in the outbox until they are acknowledged. */
  take: () => Update[];
  /** Records that a batch from `take` is in status. */
  acknowledge: (batch: readonly Update[]) => void;
  hasUnsent: () => boolean;
  /** Returns all unacknowledged updates, because one in flight can be dropped once the terminal status is written. */
  rest: () => Update[];
  /** Whether the unacknowledged updates exceed one payload. */
  isTooLarge: () => boolean;
}

export function createOutbox<Update extends { index: number }>(): Outbox<Update> {
  const waiting = new Map<number, { update: Update; sent: boolean }>();
  const rest = (): Update[] => [...waiting.values()].map((entry) => entry.update);
  return {
    put: (update) => {
      waiting.set(update.index, { update, sent: false });
    },
    take: () => {
      const batch: Update[] = [];
      let size = 0;
      for (const entry of waiting.values()) {
        if (entry.sent) continue;
        size += JSON.stringify(entry.update).length;
        if (batch.length > 0 && size > MAX_BATCH_CHARACTERS) break;
        entry.sent = true;
        batch.push(entry.update);
      }
      return batch;
    },
    acknowledge: (batch) => {
      for (const update of batch)
        if (waiting.get(update.index)?.update === update) waiting.delete(update.index);
    },
    hasUnsent: () => [...waiting.values()].some((entry) => !entry.sent),
    rest,
    isTooLarge: () => waiting.size > 1 && JSON.stringify(rest()).length > MAX_BATCH_CHARACTERS,
  };
}

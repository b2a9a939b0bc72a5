import type { IncomingMessage, ServerResponse } from 'node:http';

/** The faults that can be injected into a watch. */
export type WatchFault =
  /** The connection breaks. */
  | { kind: 'drop' }
  /** The connection breaks while the next event is in transit. */
  | { kind: 'lose' }
  /** The next event is silently dropped, and later events arrive. */
  | { kind: 'swallow' }
  /** The server reports that the resourceVersion is too old, so the client must relist. */
  | { kind: 'expire' }
  /** Events are delayed by `ms` milliseconds, so the client's cache is stale. */
  | { kind: 'lag'; ms: number };

/**
 * Forwards a watch line by line.
 *
 * @returns a function that injects a fault into it
 */
export function forwardWatch(
  from: IncomingMessage,
  to: ServerResponse,
  path: string,
): (fault: WatchFault) => void {
  let lagUntil = 0;
  let lagMs = 0;
  let isLosing = false;
  let isSwallowing = false;
  let rest = '';
  let order: Promise<void> = Promise.resolve();

  const send = (line: string): void => {
    if (isLosing && !line.includes('"BOOKMARK"')) {
      isLosing = false;
      to.destroy();
      return;
    }
    if (isSwallowing && !line.includes('"BOOKMARK"')) {
      isSwallowing = false;
      return;
    }
    const wait = Date.now() < lagUntil ? lagMs : 0;
    // Delayed events stay in order.
    order = order
      .then(() => (wait === 0 ? undefined : sleep(wait)))
      .then(() => {
        if (!to.destroyed) to.write(`${line}\n`);
      });
  };
  from.on('data', (chunk: Buffer) => {
    const lines = (rest + chunk.toString()).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line !== '') send(line);
  });
  const end = (): void => {
    void order.then(() => to.destroy());
  };
  from.on('end', () => {
    void order.then(() => to.end());
  });
  from.on('error', end);
  from.on('close', () => {
    if (!from.complete) end();
  });

  return (fault) => {
    switch (fault.kind) {
      case 'drop':
        to.destroy();
        return;
      case 'lose':
        isLosing = true;
        return;
      case 'swallow':
        isSwallowing = true;
        return;
      case 'expire':
        to.write(
          `${JSON.stringify({
            type: 'ERROR',
            object: {
              apiVersion: 'v1',
              kind: 'Status',
              status: 'Failure',
              code: 410,
              reason: 'Expired',
              message: `too old resource version of ${path} (a fault was injected)`,
            },
          })}\n`,
        );
        to.end();
        return;
      case 'lag':
        lagMs = fault.ms;
        lagUntil = Date.now() + fault.ms * 3;
    }
  };
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

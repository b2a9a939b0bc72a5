import type { WatchHandler } from '../core/controller.js';

const RELEASE_EVERY_MS = 500;

/**
 * Delays a handler's refresh signals while they must yield, and then sends them one by one (P11.6). A workflow that gets
 * no signal still polls, which limits the delay and covers a restart of the bridge.
 */
export const holdRefreshes = (handler: WatchHandler, mustYield: (key: string) => boolean): WatchHandler => ({
  connect(queue) {
    const held = new Set<string>();
    const releaseOne = (): void => {
      const [key = ''] = held;
      if (!mustYield(key)) {
        held.delete(key);
        queue.add(key);
      }
      if (held.size > 0) setTimeout(releaseOne, RELEASE_EVERY_MS).unref();
    };
    handler.connect({
      addAfter: (key, ms) => queue.addAfter(key, ms),
      add(key) {
        if (!mustYield(key)) return queue.add(key);
        if (held.size === 0) setTimeout(releaseOne, RELEASE_EVERY_MS).unref();
        held.add(key);
      },
    });
  },
});

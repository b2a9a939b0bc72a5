import { describe, expect, it } from 'vitest';
import { KubeError } from './error.js';
import { listAndWatch } from './list-and-watch.js';
import type { ListAndWatchOptions, ListOrEvent } from './list-and-watch.js';
import type { WatchEvent } from './watch.js';

interface Item {
  metadata: { name: string; resourceVersion: string };
}
interface State {
  version: string;
}

const event = (version: string): WatchEvent<Item> => ({
  type: 'MODIFIED',
  object: { metadata: { name: 'one', resourceVersion: version } },
});
const broken = new KubeError('disconnected', { code: 0, reason: 'Unreachable' });
const expired = new KubeError('too old', { code: 410, reason: 'Expired' });
const forbidden = new KubeError('forbidden', { code: 403, reason: 'Forbidden' });

/** Scripts a server's responses and records its requests. Aborts the loop when the script runs out. */
function script(
  reads: (string | KubeError)[],
  watches: (WatchEvent<Item> | KubeError)[][],
  more: Partial<ListAndWatchOptions<Item, State>> = {},
) {
  const requests: string[] = [];
  const controller = new AbortController();
  const options: ListAndWatchOptions<Item, State> = {
    read: () => {
      requests.push('read');
      const answer = reads.shift();
      if (answer === undefined) controller.abort();
      return typeof answer === 'string'
        ? Promise.resolve({ version: answer })
        : Promise.reject(answer ?? new Error('aborted'));
    },
    // oxlint-disable-next-line typescript/require-await -- matches the client's signature
    async *watch(version) {
      requests.push(version);
      const events = watches.shift();
      if (events === undefined) controller.abort();
      for (const one of events ?? []) {
        if (one instanceof KubeError) throw one;
        yield one;
      }
    },
    backoff: { minMs: 1, maxMs: 4 },
    signal: controller.signal,
    ...more,
  };
  return { asked: requests, options };
}

async function all(options: ListAndWatchOptions<Item, State>): Promise<string[]> {
  const steps: string[] = [];
  for await (const step of listAndWatch(options)) steps.push(describeStep(step));
  return steps;
}

function describeStep(step: ListOrEvent<Item, State>): string {
  switch (step.kind) {
    case 'read':
      return `read ${step.state.version}`;
    case 'event':
      return `event ${step.event.object.metadata.resourceVersion}`;
    case 'failed':
      return `failed ${step.during}: ${(step.error as Error).message}`;
  }
}

describe('listAndWatch', () => {
  it('yields the state, then its changes, and reads again after each watch', async () => {
    const { asked: requests, options } = script(['1', '5'], [[event('2'), event('3')]]);
    expect(await all(options)).toEqual(['read 1', 'event 2', 'event 3', 'read 5']);
    expect(requests).toEqual(['read', '1', 'read', '5']);
  });

  it('resumes from the last version if the resume check passes', async () => {
    const resumed: string[] = [];
    const { asked: requests, options } = script(['1'], [[event('2')], [event('3'), broken]], {
      resume: (version) => {
        resumed.push(version);
        return Promise.resolve();
      },
    });
    expect(await all(options)).toEqual(['read 1', 'event 2', 'event 3', 'failed watch: disconnected']);
    expect(requests).toEqual(['read', '1', '2', '3']);
    expect(resumed).toEqual(['2', '3']);
  });

  it('reads again if the version has expired or the resume check fails', async () => {
    const { asked: requests, options } = script(['1', '7', '9'], [[expired], []], {
      resume: () => Promise.reject(expired),
    });
    expect(await all(options)).toEqual([
      'read 1',
      'failed watch: too old',
      'read 7',
      'failed watch: too old',
      'read 9',
    ]);
    expect(requests).toEqual(['read', '1', 'read', '7', 'read', '9']);
  });

  it('starts from a known version without a read', async () => {
    const { asked: requests, options } = script([], [[event('6')]], { known: '5' });
    expect(await all(options)).toEqual(['event 6']);
    expect(requests).toEqual(['5', 'read']);
  });

  it('yields transient failures and throws permanent ones', async () => {
    const { options } = script([broken, '1'], [[forbidden]]);
    const steps: string[] = [];
    const seen = (async () => {
      for await (const step of listAndWatch(options)) steps.push(describeStep(step));
    })();
    await expect(seen).rejects.toBe(forbidden);
    expect(steps).toEqual(['failed read: disconnected', 'read 1']);
  });

  it('continues after any error that the caller accepts', async () => {
    const { options } = script(['1'], [[forbidden]], { shouldRetry: () => true });
    expect(await all(options)).toEqual(['read 1', 'failed watch: forbidden']);
  });

  it('closes the watch when the caller stops iterating', async () => {
    let closed = false;
    const { options } = script(['1'], [], {
      async *watch() {
        try {
          await Promise.resolve();
          yield event('2');
          yield event('3');
        } finally {
          closed = true;
        }
      },
    });
    for await (const step of listAndWatch(options)) if (step.kind === 'event') break;
    expect(closed).toBe(true);
  });

  it('returns without an error when aborted during a backoff', async () => {
    const controller = new AbortController();
    const { options } = script([broken], [], {
      backoff: { minMs: 60_000, maxMs: 60_000 },
      signal: controller.signal,
    });
    const steps: string[] = [];
    for await (const step of listAndWatch(options)) {
      steps.push(describeStep(step));
      setTimeout(() => controller.abort(), 5);
    }
    expect(steps).toEqual(['failed read: disconnected']);
  });
});

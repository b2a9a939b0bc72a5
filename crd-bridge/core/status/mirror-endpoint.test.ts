import { describe, expect, it } from 'vitest';
import type { MirrorEnvelope } from '../../../workflows/core/contract.js';
import { createWriteBatcher } from './batches.js';
import { createMirrorEndpoint } from './mirror-endpoint.js';
import { createKeyedMutex } from '../queue/mutex.js';

const envelope = (kind: string, more: Partial<MirrorEnvelope> = {}): MirrorEnvelope => ({
  kind,
  object: { namespace: 'ns', name: 'o', uid: 'u' },
  epoch: 1,
  speaker: 'run',
  sequence: 1,
  update: { text: 'hello' },
  ...more,
});

function setup(options: { isVerified?: boolean } = {}) {
  const calls: string[] = [];
  const recordCall =
    (what: string) =>
    ({ object, update }: MirrorEnvelope) => {
      calls.push(`${what} ${object.name} ${JSON.stringify(update)}`);
      return Promise.resolve(undefined);
    };
  const endpoint = createMirrorEndpoint({
    handlers: [
      {
        kind: 'Run',
        fromLegacy: (payload) => ('old' in payload ? envelope('Run', { update: payload }) : undefined),
        verify: () =>
          options.isVerified === false ? Promise.reject(new Error('a stranger')) : Promise.resolve(),
        noteUpdate: ({ object }) => calls.push(`received ${object.uid}`),
        mirror: recordCall('mirror'),
      },
      {
        kind: 'Entity',
        verify: () => Promise.resolve(),
        noteUpdate: () => undefined,
        mirror: recordCall('entity'),
        record: recordCall('record'),
      },
    ],
    onUpdate: (verb) => calls.push(`counted ${verb}`),
  });
  return { calls, endpoint };
}

describe('an update', () => {
  it('is passed to the controller of its kind, which is first notified that the run is active', async () => {
    const { calls, endpoint } = setup();
    await endpoint.mirror(envelope('Run'));
    await endpoint.record(envelope('Entity'));
    expect(calls).toEqual([
      'received u',
      'counted mirror',
      'mirror o {"text":"hello"}',
      'counted record',
      'record o {"text":"hello"}',
    ]);
  });

  it('in the format of an earlier release goes to the controller that recognizes it', async () => {
    const { calls, endpoint } = setup();
    await endpoint.mirror({ old: true });
    expect(calls).toContain('mirror o {"old":true}');
  });

  it('from an unverified sender is neither handled nor counted', async () => {
    const { calls, endpoint } = setup({ isVerified: false });
    await expect(endpoint.mirror(envelope('Run'))).rejects.toThrow('a stranger');
    expect(calls).toEqual([]);
  });

  it('is retried for an unknown kind, but not if it is malformed or its kind does not support it', async () => {
    const { endpoint } = setup();
    await expect(endpoint.mirror(envelope('Other'))).rejects.toMatchObject({ nonRetryable: false });
    await expect(endpoint.mirror({ nonsense: true })).rejects.toMatchObject({ nonRetryable: true });
    await expect(endpoint.release(envelope('Entity'))).rejects.toMatchObject({ nonRetryable: true });
  });
});

describe('updates to one object', () => {
  it('are batched while a write is in flight, and fail together', async () => {
    const written: number[][] = [];
    let open: () => void = () => undefined;
    const latch = new Promise<void>((resolve) => {
      open = resolve;
    });
    const send = createWriteBatcher<number>({
      mutex: createKeyedMutex(),
      write: async (updates) => {
        written.push([...updates]);
        await latch;
        if (updates.includes(3)) throw new Error('refused');
      },
    });
    const first = send('a', 1);
    await new Promise(setImmediate);
    const sent = [first, send('a', 2), send('a', 3), send('b', 4)];
    await new Promise(setImmediate);
    open();
    const results = await Promise.allSettled(sent);
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected', 'fulfilled']);
    expect(written).toEqual([[1], [4], [2, 3]]);
  });
});

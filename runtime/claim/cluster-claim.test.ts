import { expect, it } from 'vitest';
import { createClusterClaim, REMEMBERED_CLAIM_TOKENS } from './cluster-claim.js';
import type { ClaimNote, ClaimState, ClaimTokenStore, ClusterClaim } from './cluster-claim.js';

/** A fake clock and a fake claim record in Temporal. */
function createWorld() {
  const world = { now: 0, place: 'a', note: undefined as string | undefined };
  const note: ClaimNote = {
    read: () => Promise.resolve({ place: world.place, word: world.note }),
    write: (word, isFirst) => {
      if (isFirst && world.note !== undefined) return Promise.resolve(false);
      world.note = word;
      return Promise.resolve(true);
    },
  };
  return { world, note };
}

interface ClusterState {
  words: readonly string[];
  version: number;
}

/** Gives one process access to the claim tokens stored in its cluster. */
function createTokenStore(stored: ClusterState): ClaimTokenStore {
  let seen = -1;
  return {
    read: () => {
      seen = stored.version;
      return Promise.resolve(stored.words);
    },
    write: (words) => {
      if (seen !== stored.version) return Promise.resolve(false);
      stored.words = words;
      seen = stored.version += 1;
      return Promise.resolve(true);
    },
  };
}

const { world, note } = createWorld();
const createClaim = (stored: ClusterState, renews = true, over: Partial<ClaimNote> = {}): ClusterClaim =>
  createClusterClaim({
    tokens: createTokenStore(stored),
    note: { ...note, ...over },
    renews,
    now: () => world.now,
  });
const fresh = (): ClusterState => {
  world.note = undefined;
  return { words: [], version: 0 };
};
const copyOf = (stored: ClusterState): ClusterState => ({ ...stored });
const kinds = (states: readonly ClaimState[]): string[] => states.map(({ kind }) => kind);
/** Polls each claim in turn every 5 simulated seconds for `ms`, and returns the final states. */
async function pollFor(ms: number, ...claims: readonly ClusterClaim[]): Promise<string[]> {
  let last: ClaimState[] = [];
  for (const end = world.now + ms; world.now < end; world.now += 5000) {
    last = [];
    for (const one of claims) last.push(await one.check());
  }
  return kinds(last);
}

it('is held by all replicas of one installation, and one of them rotates the token [S6.18]', async () => {
  const stored = fresh();
  const [one, two] = [createClaim(stored), createClaim(stored)];
  expect(await pollFor(10_000, one, two)).toEqual(['held', 'held']);
  const first = world.note;
  expect(await pollFor(300_000, one, two)).toEqual(['held', 'held']);
  expect(world.note).not.toBe(first);
  expect(stored.words).toContain(`a/${world.note}`);
  // A replica that starts while the others are down recognizes the token as its own.
  world.now += 3_600_000;
  expect(await createClaim(stored).check()).toEqual({ kind: 'held' });
});

it('is reported as taken to an installation restored from the same etcd while the first one runs [S6.18]', async () => {
  const stored = fresh();
  const first = createClaim(stored);
  await pollFor(60_000, first);
  const copy = copyOf(stored);
  // The backup is now several tokens old.
  await pollFor(120_000, first);
  const second = createClaim(copy);
  expect(await pollFor(600_000, first, second)).toEqual(['held', 'taken']);
  expect(await pollFor(20_000, first, createClaim(copy, false))).toEqual(['held', 'taken']);
});

it('passes to a remaining installation a minute after the last rotation, and never passes back', async () => {
  const stored = fresh();
  const first = createClaim(stored);
  await pollFor(60_000, first);
  const copy = copyOf(stored);
  await pollFor(120_000, first);
  const second = createClaim(copy);
  const third = createClaim(copyOf(copy));
  expect(await pollFor(60_000, second, third)).toEqual(['taken', 'taken']);
  // Both see that the token is unchanged, and only one of them wins.
  const after = await pollFor(60_000, second, third);
  expect(after.toSorted()).toEqual(['held', 'taken']);
  expect(await pollFor(300_000, first, second, third)).toEqual(['taken', ...after]);
});

it('stays held when the cluster state is restored under a running process', async () => {
  const stored = fresh();
  const first = createClaim(stored);
  await pollFor(60_000, first);
  const backup = copyOf(stored);
  await pollFor(200_000, first);
  Object.assign(stored, backup);
  expect(await pollFor(120_000, first)).toEqual(['held']);
  expect(stored.words).toContain(`a/${world.note}`);
});

it('survives a crash between the two writes', async () => {
  const stored = fresh();
  await pollFor(60_000, createClaim(stored));
  for (let crashes = 0; crashes < REMEMBERED_CLAIM_TOKENS - 1; crashes += 1) {
    const crashing = createClaim(stored, true, { write: () => Promise.reject(new Error('killed')) });
    await crashing.check();
    world.now += 30_000;
    await expect(crashing.check()).rejects.toThrow('killed');
    expect(await createClaim(stored).check()).toEqual({ kind: 'held' });
  }
});

it('stays held, including by new workers, while Temporal rejects new tokens', async () => {
  const stored = fresh();
  await pollFor(60_000, createClaim(stored));
  const first = createClaim(stored, true, { write: () => Promise.reject(new Error('not allowed')) });
  for (let polls = 0; polls < 3 * REMEMBERED_CLAIM_TOKENS; polls += 1, world.now += 20_000)
    await first.check().catch(() => undefined);
  expect(stored.words).toHaveLength(REMEMBERED_CLAIM_TOKENS);
  expect(await createClaim(stored, false).check()).toEqual({ kind: 'held' });
});

it('is not held by the slower of two installations that claim a new ID', async () => {
  const stored = fresh();
  const slow = createClaim({ words: [], version: 0 }, true, {
    read: () => Promise.resolve({ place: world.place, word: undefined }),
  });
  expect(await createClaim(stored).check()).toEqual({ kind: 'held' });
  expect((await slow.check()).kind).toBe('taken');
});

it('is still held after the same address temporarily served a different Temporal [S6.18]', async () => {
  const stored = fresh();
  const first = createClaim(stored);
  expect(await pollFor(60_000, first)).toEqual(['held']);
  const original = world.note;
  for (const place of ['b', 'c']) {
    Object.assign(world, { place, note: undefined });
    expect(await pollFor(300_000, first)).toEqual(['held']);
  }
  Object.assign(world, { place: 'a', note: original });
  // A restarted process recognizes the token too, but does not accept a token from one Temporal in another.
  expect(await createClaim(stored).check()).toEqual({ kind: 'held' });
  Object.assign(world, { place: 'd', note: original });
  expect(kinds([await createClaim(stored).check()])).toEqual(['taken']);
  Object.assign(world, { place: 'a' });
  expect(stored.words.length).toBeLessThanOrEqual(4 * REMEMBERED_CLAIM_TOKENS);
});

import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { type StoreTestEnv } from './store-test-env.js';

/** Tests of reused workspace names for every store backend. */
export function describeNamesakes(env: StoreTestEnv): void {
  describe('names', () => {
    it('map to the earlier workspaces with that name, newest first, after the store is reopened [T9.6]', async () => {
      const name = { namespace: 'iac', name: 'network' };
      const [first, second] = [randomUUID(), randomUUID()];
      for (const uid of [first, second, first, env.workspace]) await env.store.namesakes.note(uid, name);
      await env.store.namesakes.note(randomUUID(), { ...name, namespace: 'other' });
      await env.reopen();
      await env.store.sweep();
      expect(await env.store.namesakes.before(env.workspace, name)).toEqual([second, first]);
      expect(await env.store.namesakes.before(first, name)).toEqual([]);
    });
  });
}

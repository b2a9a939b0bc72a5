import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { type StoreRig } from './store-rig.js';

/** Tests of reused workspace names for every store backend. */
export function describeNamesakes(rig: StoreRig): void {
  describe('names', () => {
    it('map to the earlier workspaces with that name, newest first, after the store is reopened [T9.6]', async () => {
      const name = { namespace: 'iac', name: 'network' };
      const [first, second] = [randomUUID(), randomUUID()];
      for (const uid of [first, second, first, rig.workspace]) await rig.store.namesakes.note(uid, name);
      await rig.store.namesakes.note(randomUUID(), { ...name, namespace: 'other' });
      await rig.reopen();
      await rig.store.sweep();
      expect(await rig.store.namesakes.before(rig.workspace, name)).toEqual([second, first]);
      expect(await rig.store.namesakes.before(first, name)).toEqual([]);
    });
  });
}

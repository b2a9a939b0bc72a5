import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { type StoreRig } from './store-rig.js';

/** What a store does with namesakes, wherever it is. */
export function describeNamesakes(rig: StoreRig): void {
  describe('names', () => {
    it('lead to the workspaces that had them before, the newest first, after it was opened anew [T9.6]', async () => {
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

/** The recipes that promote a replica. The tests read roles and data from the servers themselves. */
import { it } from 'vitest';
import { MARIADB, PASSWORD, VALKEY } from './database-servers.js';
import { createSecret, drover, EMERGENCY, installRecipe, runIn, waitIn, whileDown } from './recipe.js';

const READ_ONLY = /read.only/;

export function testDatabases(): void {
  it.for([VALKEY, MARIADB])(
    '$name switches over, fails over and reverts without losing a write',
    async (database, { expect }) => {
      const { name, write, count } = database;
      const [a, b] = [`${name}-a`, `${name}-b`];
      const run = `run ${name} ${database.params}`;
      let orders = 0;
      async function expectRoles(primary: string, replica: string): Promise<void> {
        await expect(runIn(replica, write)).rejects.toThrow(READ_ONLY);
        await runIn(primary, write);
        orders += 1;
        for (const server of [primary, replica]) await waitIn(server, count, String(orders));
      }
      /** Writes until the server refuses, and counts the writes that it has confirmed. */
      async function whileWriting<T>(server: string, work: Promise<T>): Promise<T> {
        const loop = `n=0; while ${write} > /dev/null; do n=$((n + 1)); sleep 0.2; done; echo $n`;
        const [confirmed, result] = await Promise.all([runIn(server, loop), work]);
        orders += Number(confirmed);
        return result;
      }
      await createSecret(name, { username: 'dr', password: PASSWORD });
      await Promise.all([database.start(a, 1), database.start(b, 2), installRecipe(name)]);
      await waitIn(b, `exec > /dev/null; ${database.follow(a)}`, '');
      await expectRoles(a, b);

      const refused = await drover(`${run} ${database.missingData}`, 'Failed');
      expect(refused.failure).toMatch(/^has-data/);
      await expectRoles(a, b);

      const runInBoth = ([first, second]: [string, string]) =>
        Promise.all([runIn(a, first), runIn(b, second)]);
      await runInBoth(database.fault.begin);
      const unfenced = await drover(run, 'Failed');
      expect(unfenced.failure).toMatch(/^fence/);
      await drover(`revert ${unfenced.name}`);
      await runInBoth(database.fault.end);
      await expectRoles(a, b);

      const planned = await whileWriting(a, drover(run));
      await expectRoles(b, a);
      expect(await whileWriting(b, drover(`revert ${planned.name}`))).toMatchObject({
        isFullyReverted: true,
      });
      await expectRoles(a, b);

      if (database.needReplica !== undefined) await runIn(b, database.needReplica);
      const emergency = await whileDown(a, () => drover(`${run} ${EMERGENCY}`));
      expect(emergency.skipped).toEqual(expect.arrayContaining(['fence', 'follow']));
      await waitIn(a, count, String(orders));
      await runIn(b, write);
      orders += 1;
      expect((await drover(`revert ${emergency.name}`, 'Failed')).failure).toContain('is not a replica of');
      await runIn(a, database.follow(b));
      await expectRoles(b, a);
      expect(await drover(`revert ${emergency.name}`)).toMatchObject({ isFullyReverted: true });
      await expectRoles(a, b);
    },
  );
}

/** The Valkey recipe beside servers whose offsets look right, although their data differs. */
import { it } from 'vitest';
import { site } from '../site.js';
import {
  type AtEnd,
  deleteAtEnd,
  drover,
  installRecipeCopy,
  KUBECTL,
  restart,
  runIn,
  waitIn,
} from './recipe.js';
import { VALKEY } from './database-servers.js';

const pointService = (name: string, app: string) =>
  site.admin.shell(`${KUBECTL} patch service ${name} -p '{"spec":{"selector":{"app":"${app}"}}}'`);

/** Starts a primary, its replica and an unrelated third server, whose offset is ahead of theirs. */
async function startThreeValkeys(name: string, atEnd: AtEnd): Promise<string[]> {
  const [a, b, c] = [`${name}-a`, `${name}-b`, `${name}-c`];
  deleteAtEnd([a, b, c], atEnd);
  await Promise.all([...[a, b, c].map((one) => VALKEY.start(one, 0)), installRecipeCopy('valkey', name)]);
  await runIn(a, VALKEY.write);
  await runIn(b, VALKEY.follow(a));
  await waitIn(b, VALKEY.count, '1');
  await runIn(c, 'valkey-cli -e SET orders 7');
  return [a, b, c];
}

/** Leaves a replica connected to a third server under the name of its primary, as after a change of a Service. */
async function divertReplica(replica: string, primary: string, third: string): Promise<void> {
  await pointService(primary, third);
  await waitIn(replica, `valkey-cli -h ${primary} GET orders`, '7');
  await runIn(replica, 'valkey-cli -e CLIENT KILL TYPE primary');
  await waitIn(replica, VALKEY.count, '7');
  await runIn(third, 'valkey-cli -e -r 500 SET filler x');
  await pointService(primary, primary);
}

export function testValkeyHistories(): void {
  it('valkey promotes no replica that has the data of another server', async ({ expect, onTestFinished }) => {
    const [a, b, c] = await startThreeValkeys('forth', onTestFinished);
    await divertReplica(b, a, c);
    expect((await drover('run forth', 'Failed')).failure).toMatch(/^caught-up/);
    expect(await runIn(a, VALKEY.count)).toBe('1');
  });

  it('valkey does not revert to a replica that has the data of another server', async ({
    expect,
    onTestFinished,
  }) => {
    const [a, b, c] = await startThreeValkeys('back', onTestFinished);
    const { name } = await drover('run back');
    await divertReplica(a, b, c);
    expect((await drover(`revert ${name}`, 'Failed')).failure).toContain('data of another server');
    expect(await runIn(b, VALKEY.write)).toBe('2');
  });

  it('valkey keeps the old primary from following another server than the promoted one', async ({
    expect,
    onTestFinished,
  }) => {
    const [a, b, c] = await startThreeValkeys('host', onTestFinished);
    await pointService(b, c);
    await waitIn(a, `valkey-cli -h ${b} GET orders`, '7');
    expect((await drover('run host', 'Failed')).failure).toContain('is not the replica that was promoted');
    expect(await runIn(a, VALKEY.count)).toBe('1');
  });
}

/** Starts a pair with one order, whose roles and options survive a restart. The replica refuses its promotion. */
async function startValkeysBeforePromotion(name: string, atEnd: AtEnd, options: string): Promise<string[]> {
  const [a, b] = [`${name}-a`, `${name}-b`];
  deleteAtEnd([a, b], atEnd);
  await Promise.all([
    VALKEY.start(a, 0, options),
    VALKEY.start(b, 0, `${options} --replicaof ${a} 6379`),
    installRecipeCopy('valkey', name),
  ]);
  await waitIn(a, 'valkey-cli -e SET orders 1', 'OK');
  await waitIn(b, VALKEY.count, '1');
  await runIn(b, 'valkey-cli -e ACL SETUSER default -replicaof');
  return [a, b];
}

export function testValkeyRestarts(): void {
  it('valkey keeps the old primary from following a replica that restarted from a snapshot', async ({
    expect,
    onTestFinished,
  }) => {
    const [a, b] = await startValkeysBeforePromotion('stale', onTestFinished, '--appendonly no');
    await runIn(b, 'valkey-cli -e SAVE');
    // The backlog no longer reaches back to the snapshot, and a full sync is slow to start.
    await runIn(
      a,
      `valkey-cli -e CONFIG SET repl-backlog-size 16384 repl-diskless-sync-delay 400
      valkey-cli -e -r 5000 SET filler ${'x'.repeat(100)} > /dev/null
      valkey-cli -e -r 99 INCR orders`,
    );
    await waitIn(b, VALKEY.count, '100');
    const { name } = await drover('run stale', 'Failed');
    await restart(b);
    await waitIn(b, VALKEY.count, '1');
    const { failure } = await drover(`continue ${name} --repeat promote --reason test`, 'Failed');
    expect(failure).toContain('has restarted and lost writes');
    expect(await runIn(a, VALKEY.count)).toBe('100');
  });

  it('valkey discards no write that the primary accepted after a restart had lifted its fence', async ({
    expect,
    onTestFinished,
  }) => {
    const options = '--appendonly yes --min-replicas-to-write 1 --min-replicas-max-lag 600';
    const [a, b] = await startValkeysBeforePromotion('lifted', onTestFinished, options);
    const { name } = await drover('run lifted -p minReplicas=1', 'Failed');
    await restart(a);
    await waitIn(a, 'valkey-cli -e SET orders 2', 'OK');
    await waitIn(b, VALKEY.count, '2');
    // The replica applies no further write until it is promoted.
    await runIn(
      b,
      `valkey-cli -e ACL SETUSER default +replicaof
      valkey-cli -e CLIENT PAUSE 300000 WRITE
      (until valkey-cli ROLE | grep -qx master; do sleep 0.5; done; valkey-cli CLIENT UNPAUSE) > /dev/null 2>&1 &`,
    );
    await runIn(a, VALKEY.write);
    const { failure } = await drover(`continue ${name} --repeat promote --reason test`, 'Failed');
    expect(failure).toContain('has lost its fence');
    expect(await runIn(a, VALKEY.count)).toBe('3');
  });
}

/** A DR plan switches a real PostgreSQL cluster over and back while a client writes to it. */
import { isDeepStrictEqual } from 'node:util';
import type { ObjectAddress } from '../../api/core/console-path.js';
import { generateExecutionName } from '../../client/shared/execution-name.js';
import { displayPath } from '../../runtime/shipped-path.js';
import { buildCheck, executionAddress, waitUntil, type DemoTools } from '../tools.js';
import { countLostWrites, measureDowntimeMs, startWriter, watchPrimaries, type Writer } from './clients.js';
import { assertMemberAddresses, FIRST, RECORD, SECOND, type Layout, type Member } from './layout.js';
import { patroniUrl, readCluster } from './patroni.js';
import { buildParams, installPlan, NAMESPACE, PLAN } from './plan.js';
import { resolveRecord } from './powerdns.js';
import { findDatabasePrograms } from './programs.js';
import { serversFile, startDatabaseServers } from './servers.js';

/** @throws Error that explains what this machine lacks */
export async function preparePostgres(): Promise<void> {
  await findDatabasePrograms();
  await assertMemberAddresses();
}

/** Runs the example and its revert. */
export async function demoPostgres(tools: DemoTools): Promise<ObjectAddress> {
  const { paths, out, heading, report } = tools;
  const execution = generateExecutionName(PLAN, 'Execute');
  heading('2. Start PostgreSQL under Patroni, and PowerDNS');
  const layout = await startDatabaseServers(paths, tools);
  await installPlan(tools, layout);
  const writer = await startWriter(layout);
  const watch = watchPrimaries(layout);
  out(`  a client is writing to ${RECORD}`);
  try {
    await switchOverAndBack(tools, { layout, writer, execution });
  } finally {
    await Promise.all([writer.stop(), watch.stop()]);
  }
  const { first, second, neither, both } = watch.samples;
  const what = `never two primaries in ${first + second + neither + both} samples of both servers`;
  report([buildCheck(what, both === 0 && first > 0 && second > 0, watch.samples)]);
  if (tools.keep) printHowToConnect(tools, layout);
  return executionAddress(NAMESPACE, execution);
}

function printHowToConnect({ paths, out, heading }: DemoTools, layout: Layout): void {
  heading('Explore the database');
  out(`  members     curl ${patroniUrl(layout, FIRST)}/cluster`);
  out(`  DNS         dig @127.0.0.1 -p ${layout.ports.dns} ${RECORD}`);
  out(`  SQL         psql -h ${FIRST.address} -p ${layout.ports.postgres} -U postgres`);
  out(`  passwords   ${displayPath(serversFile(paths))}`);
}

async function switchOverAndBack(
  tools: DemoTools,
  { layout, writer, execution }: { layout: Layout; writer: Writer; execution: string },
): Promise<void> {
  const { heading, report } = tools;
  const before = await resolveRecord(layout);
  const params = Object.entries(buildParams(layout)).flatMap(([name, value]) => ['-p', `${name}=${value}`]);

  heading(`3. Switch over to ${SECOND.name}`);
  await runSwitch(tools, { layout, writer, to: SECOND }, ['run', PLAN, ...params, '--name', execution]);
  const moved = await resolveRecord(layout);
  report([buildCheck(`${RECORD} points at ${SECOND.address}`, moved.address === SECOND.address, moved)]);

  heading(`4. Revert: switch back to ${FIRST.name}`);
  await runSwitch(tools, { layout, writer, to: FIRST }, ['revert', execution]);
  const after = await resolveRecord(layout);
  const what = `${RECORD} has its prior address ${before.address} and TTL of ${before.ttl} s`;
  report([buildCheck(what, isDeepStrictEqual(after, before), after)]);
}

/** Runs a command that moves the primary, and reports what that meant for the client. */
async function runSwitch(
  { out, heading, report, expectExit, signal }: DemoTools,
  { layout, writer, to }: { layout: Layout; writer: Writer; to: Member },
  command: string[],
): Promise<void> {
  const { timeline = Number.NaN } = await readCluster(layout);
  const lastWriteBefore = writer.acknowledged.length - 1;
  await expectExit(0, ...command, '-n', NAMESPACE, '--watch', '--yes');
  heading('   Verify the database, the record and the writes');
  const { cluster } = await waitUntil(
    `the client to write to ${to.name}, and the other member to be its synchronous standby`,
    async () => {
      signal.throwIfAborted();
      return { cluster: await readCluster(layout), writesTo: writer.acknowledged.at(-1)?.address };
    },
    (now) => now.writesTo === to.address && Object.values(now.cluster.roles).includes('sync_standby'),
  );
  const { acknowledged, lost } = await countLostWrites(layout, writer, to);
  const downtimeMs = measureDowntimeMs(writer.acknowledged.slice(lastWriteBefore));
  out(`  Downtime: ${(downtimeMs / 1000).toFixed(1)} s (the longest pause between two acknowledged writes)`);
  out(`  Acknowledged writes lost: ${lost} of ${acknowledged}`);
  report([
    buildCheck(
      `${to.name} leads and has a synchronous standby`,
      cluster.roles[to.name] === 'leader',
      cluster,
    ),
    buildCheck(
      `exactly one promotion: timeline ${timeline} to ${timeline + 1}`,
      cluster.timeline === timeline + 1,
      cluster,
    ),
    buildCheck(`${to.name} has every acknowledged write`, lost === 0, { lost }),
  ]);
}

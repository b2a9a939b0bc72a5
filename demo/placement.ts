/**
 * The lifecycle of a protected application: deployment, failover, relocation, a test failover, a DRPlan, and the
 * removal of protection. Each step is verified.
 */
import type { ObjectAddress } from '../api/core/console-path.js';
import { findRamenCondition } from '../api/placement/control.js';
import { PLACEMENT_KIND_NAMES } from '../api/placement/kind-names.js';
import { findLostLines } from '../local/placement/cluster-handle.js';
import { NAMESPACE, openRetail, type Retail } from './placement-objects.js';
import { applyExample, buildCheck, waitUntil, type DemoTools } from './tools.js';

/** One minute of simulated storage time takes three seconds. */
const SITE_SETTINGS = { timeScale: 1 / 20 };
const APPLICATIONS = ['db', 'shop', 'mail'];

type Demo = DemoTools & { retail: Retail };

/** Runs the demo on a hub with simulated clusters. */
export async function demoPlacement(tools: DemoTools): Promise<ObjectAddress> {
  const demo = { ...tools, retail: await openRetail(tools) };
  await deploy(demo);
  await failOverToWest(demo);
  await relocateToEast(demo);
  await testFailover(demo);
  await failOverWithPlan(demo);
  await unprotect(demo);
  return { ...PLACEMENT_KIND_NAMES.DRPlacementControl, namespace: NAMESPACE, name: 'db' };
}

const placement = ({ expectExit }: Demo, ...args: string[]): Promise<void> =>
  expectExit(0, 'placement', ...args, '-n', NAMESPACE);

function stopwatch(): () => string {
  const began = Date.now();
  return () => `${((Date.now() - began) / 1000).toFixed(1)} s`;
}

async function deploy(demo: Demo): Promise<void> {
  const { retail, heading, report } = demo;
  heading(
    '2. Protect shop and deploy it to east. It writes ten lines per second, which are synced every three seconds',
  );
  for (const site of [retail.east, retail.west]) await site.updateSettings(SITE_SETTINGS);
  for (const file of ['00-policy.yaml', '10-shop.yaml']) await applyExample(demo, `placement/${file}`);
  await placement(demo, 'watch', 'shop');
  report(await retail.verifyProtectedOn('shop', 'east'));
}

async function failOverToWest(demo: Demo): Promise<void> {
  const { retail, heading, report, out } = demo;
  heading('3. East is killed. Fail over to west');
  await retail.east.kill();
  const [written, replicated] = [await retail.written('shop', 'east'), await retail.lines('shop', 'west')];
  const since = stopwatch();
  await placement(demo, 'failover', 'shop', 'west', '--watch', '--yes');
  const available = since();
  await retail.waitForWrite('shop', 'west');
  const peer = findRamenCondition(await retail.control('shop'), 'PeerReady');
  report([
    buildCheck('shop writes on west and reports that its peer is not ready', peer?.status === 'False', peer),
  ]);
  await placement(demo, 'describe', 'shop');

  heading('4. East recovers and is cleaned up');
  await demo.expectExit(0, 'up', '--ephemeral', '--placement');
  await retail.east.updateSettings(SITE_SETTINGS);
  await placement(demo, 'watch', 'shop', '--until', 'Completed');
  report(await retail.verifyProtectedOn('shop', 'west'));
  const now = await retail.lines('shop', 'west');
  const missing = findLostLines(replicated, now);
  report([buildCheck('every replicated line is present', missing.length === 0, missing)]);
  out(`  failover: available after ${available}, protected after ${since()}`);
  out(
    `  lines: ${written.length} written until east died, ${replicated.length} replicated, ${findLostLines(written, now).length} lost`,
  );
}

async function relocateToEast(demo: Demo): Promise<void> {
  const { retail, heading, report, out } = demo;
  heading('5. Relocate back to east');
  const since = stopwatch();
  await placement(demo, 'relocate', 'shop', 'east', '--watch', '--until', 'Available', '--yes');
  const available = since();
  report(await retail.verifyProtectedOn('shop', 'east'));
  const written = await retail.written('shop', 'west');
  const missing = findLostLines(written, await retail.lines('shop', 'east'));
  report([buildCheck('every line written on west is on east', missing.length === 0, missing)]);
  const whole = since();
  await placement(demo, 'describe', 'shop');
  out(`  relocate: available after ${available}, protected after ${whole}`);
  out(
    `  lines: ${written.length} written on west, ${written.length - missing.length} replicated, ${missing.length} lost`,
  );
}

async function testFailover(demo: Demo): Promise<void> {
  const { retail, heading, report } = demo;
  heading('6. Test a failover while shop keeps running, and revert the test');
  const before = await retail.written('shop', 'west');
  await placement(demo, 'test', 'shop', 'west', '--watch', '--yes');
  await Promise.all([retail.waitForWrite('shop', 'east'), retail.waitForWrite('shop', 'west')]);
  const eastLines = await retail.lines('shop', 'east');
  await placement(demo, 'revert-test', 'shop', '--watch', '--yes');
  report(await retail.verifyProtectedOn('shop', 'east'));
  const testLines = (await retail.written('shop', 'west')).slice(before.length);
  const copy = await retail.lines('shop', 'west');
  report([
    buildCheck(
      `the ${testLines.length} lines written by the test are discarded`,
      findLostLines(testLines, copy).length === testLines.length,
      testLines,
    ),
    buildCheck(
      'the lines written on east during the test are kept and replicated',
      findLostLines(eastLines, copy).length === 0,
      findLostLines(eastLines, copy),
    ),
  ]);
}

async function failOverWithPlan(demo: Demo): Promise<void> {
  const { retail, heading, report } = demo;
  heading('7. A DRPlan fails over three applications, the database first');
  for (const file of ['20-more.yaml', '30-plan.yaml']) await applyExample(demo, `placement/${file}`);
  await Promise.all(APPLICATIONS.map((name) => retail.verifyProtectedOn(name, 'east')));
  await demo.expectExit(0, 'run', 'leave-east', '-n', NAMESPACE, '--watch', '--yes');
  report((await Promise.all(APPLICATIONS.map((name) => retail.verifyProtectedOn(name, 'west')))).flat());
  const [db, ...others] = await Promise.all(APPLICATIONS.map((name) => retail.control(name)));
  const ready = Date.parse(findRamenCondition(db, 'Available')?.lastTransitionTime ?? '');
  const starts = others.map((control) => control?.status?.actionStartTime ?? '');
  report([
    buildCheck(
      'shop and mail started after db was available',
      starts.every((start) => Date.parse(start) >= ready),
      starts,
    ),
  ]);
  await placement(demo, 'get');
}

async function unprotect({ retail, heading, report }: Demo): Promise<void> {
  heading('8. Delete the DRPlacementControl of shop: protection ends and the application keeps running');
  const before = await retail.lines('shop', 'west');
  await retail.remove('shop');
  await waitUntil(
    'shop to be deleted',
    () => retail.control('shop'),
    (control) => control === undefined,
  );
  await retail.waitForWrite('shop', 'west');
  const manifests = await retail.manifests('shop');
  const missing = findLostLines(before, await retail.lines('shop', 'west'));
  report([
    buildCheck('no cluster has a manifest', manifests === 'east none, west none', manifests),
    buildCheck('shop still writes on west, and has all its lines', missing.length === 0, missing),
  ]);
}

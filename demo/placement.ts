/**
 * The lifecycle of a protected application: deployment, failover, relocation, a test failover, a DRPlan, and the
 * removal of protection. Each step is verified.
 */
import { conditionOf } from '../api/placement/control.js';
import { lost } from '../local/placement/site-handle.js';
import { NAMESPACE, openRetail, type Retail } from './placement-objects.js';
import { applyExample, check, until, type DemoTools } from './tools.js';

/** One minute of simulated storage time takes three seconds. */
const KNOBS = { timeScale: 1 / 20 };
const APPLICATIONS = ['db', 'shop', 'mail'];

type Demo = DemoTools & { retail: Retail };

/** Runs the demo on a hub with simulated clusters. */
export async function demoPlacement(tools: DemoTools): Promise<void> {
  const demo = { ...tools, retail: await openRetail(tools) };
  await deploy(demo);
  await loseEast(demo);
  await goBack(demo);
  await rehearse(demo);
  await moveThree(demo);
  await unprotect(demo);
}

const placement = ({ mustEnd }: Demo, ...args: string[]): Promise<void> =>
  mustEnd(0, 'placement', ...args, '-n', NAMESPACE);

function stopwatch(): () => string {
  const began = Date.now();
  return () => `${((Date.now() - began) / 1000).toFixed(1)} s`;
}

async function deploy(demo: Demo): Promise<void> {
  const { retail, heading, report } = demo;
  heading(
    '2. Protect shop and deploy it to east. It writes ten lines per second, which are synced every three seconds',
  );
  for (const site of [retail.east, retail.west]) await site.knobs(KNOBS);
  for (const file of ['00-policy.yaml', '10-shop.yaml']) await applyExample(demo, `placement/${file}`);
  await placement(demo, 'watch', 'shop');
  report(await retail.restsOn('shop', 'east'));
}

async function loseEast(demo: Demo): Promise<void> {
  const { retail, heading, report, out } = demo;
  heading('3. East is killed. Fail over to west');
  await retail.east.kill();
  const [written, replicated] = [await retail.written('shop', 'east'), await retail.lines('shop', 'west')];
  const since = stopwatch();
  await placement(demo, 'failover', 'shop', 'west', '--watch', '--yes');
  const available = since();
  await retail.writesOn('shop', 'west');
  const peer = conditionOf(await retail.control('shop'), 'PeerReady');
  report([
    check('shop writes on west and reports that its peer is not ready', peer?.status === 'False', peer),
  ]);
  await placement(demo, 'describe', 'shop');

  heading('4. East recovers and is cleaned up');
  await demo.mustEnd(0, 'up', '--ephemeral', '--placement');
  await retail.east.knobs(KNOBS);
  await placement(demo, 'watch', 'shop', '--until', 'Completed');
  report(await retail.restsOn('shop', 'west'));
  const now = await retail.lines('shop', 'west');
  const missing = lost(replicated, now);
  report([check('every replicated line is present', missing.length === 0, missing)]);
  out(`  failover: available after ${available}, protected after ${since()}`);
  out(
    `  lines: ${written.length} written until east died, ${replicated.length} replicated, ${lost(written, now).length} lost`,
  );
}

async function goBack(demo: Demo): Promise<void> {
  const { retail, heading, report, out } = demo;
  heading('5. Relocate back to east');
  const since = stopwatch();
  await placement(demo, 'relocate', 'shop', 'east', '--watch', '--until', 'Available', '--yes');
  const available = since();
  report(await retail.restsOn('shop', 'east'));
  const written = await retail.written('shop', 'west');
  const missing = lost(written, await retail.lines('shop', 'east'));
  report([check('every line written on west is on east', missing.length === 0, missing)]);
  const whole = since();
  await placement(demo, 'describe', 'shop');
  out(`  relocate: available after ${available}, protected after ${whole}`);
  out(
    `  lines: ${written.length} written on west, ${written.length - missing.length} replicated, ${missing.length} lost`,
  );
}

async function rehearse(demo: Demo): Promise<void> {
  const { retail, heading, report } = demo;
  heading('6. Test a failover while shop keeps running, and revert the test');
  const before = await retail.written('shop', 'west');
  await placement(demo, 'test', 'shop', 'west', '--watch', '--yes');
  await Promise.all([retail.writesOn('shop', 'east'), retail.writesOn('shop', 'west')]);
  const atHome = await retail.lines('shop', 'east');
  await placement(demo, 'revert-test', 'shop', '--watch', '--yes');
  report(await retail.restsOn('shop', 'east'));
  const ofTest = (await retail.written('shop', 'west')).slice(before.length);
  const copy = await retail.lines('shop', 'west');
  report([
    check(
      `the ${ofTest.length} lines written by the test are discarded`,
      lost(ofTest, copy).length === ofTest.length,
      ofTest,
    ),
    check(
      'the lines written on east during the test are kept and replicated',
      lost(atHome, copy).length === 0,
      lost(atHome, copy),
    ),
  ]);
}

async function moveThree(demo: Demo): Promise<void> {
  const { retail, heading, report } = demo;
  heading('7. A DRPlan fails over three applications, the database first');
  for (const file of ['20-more.yaml', '30-plan.yaml']) await applyExample(demo, `placement/${file}`);
  await Promise.all(APPLICATIONS.map((name) => retail.restsOn(name, 'east')));
  await demo.mustEnd(0, 'run', 'leave-east', '-n', NAMESPACE, '--watch', '--yes');
  report((await Promise.all(APPLICATIONS.map((name) => retail.restsOn(name, 'west')))).flat());
  const [db, ...others] = await Promise.all(APPLICATIONS.map((name) => retail.control(name)));
  const ready = Date.parse(conditionOf(db, 'Available')?.lastTransitionTime ?? '');
  const starts = others.map((control) => control?.status?.actionStartTime ?? '');
  report([
    check(
      'shop and mail started after db was available',
      starts.every((start) => Date.parse(start) >= ready),
      starts,
    ),
  ]);
  await placement(demo, 'list');
}

async function unprotect({ retail, heading, report }: Demo): Promise<void> {
  heading('8. Delete the DRPlacementControl of shop: protection ends and the application keeps running');
  const before = await retail.lines('shop', 'west');
  await retail.remove('shop');
  await until(
    'shop to be deleted',
    () => retail.control('shop'),
    (control) => control === undefined,
  );
  await retail.writesOn('shop', 'west');
  const manifests = await retail.manifests('shop');
  const missing = lost(before, await retail.lines('shop', 'west'));
  report([
    check('no cluster has a manifest', manifests === 'east none, west none', manifests),
    check('shop still writes on west, and has all its lines', missing.length === 0, missing),
  ]);
}

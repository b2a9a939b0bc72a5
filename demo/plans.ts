/** A DR plan moves a web shop to another site and is reverted. Every effect is verified. */
import type { ObjectAddress } from '../api/core/console-path.js';
import { generateExecutionName } from '../client/shared/execution-name.js';
import { readEndpoints } from '../local/endpoints.js';
import { checkRevert, checkSetUp, checkSwitchover, type CheckTargets } from './checks.js';
import { NAMESPACE, PLAN, readExecution, readPlan } from './shop.js';
import { applyExample, executionAddress, waitUntil, type DemoTools } from './tools.js';
import { startTrafficProcess } from './traffic-process.js';

/** Runs the switchover example and its revert. */
export async function demoPlans(tools: DemoTools): Promise<ObjectAddress> {
  const { kube, paths, out, heading, report, expectExit } = tools;
  const traffic = await startTrafficProcess(paths.root);
  const places: CheckTargets = { kube, trafficManager: traffic.url };
  out(`  a traffic manager is listening on ${traffic.url}`);

  heading('2. Set up the web shop on site-a, and the plan that moves it');
  for (const file of ['00-setup.yaml', '10-workflows.yaml', '20-plan.yaml'])
    await applyExample(tools, `switchover/${file}`);
  await waitUntil(
    `plan ${PLAN} to be Ready`,
    async () => (await readPlan(kube)).status ?? {},
    ({ phase }) => phase === 'Ready',
  );
  const setUp = await checkSetUp(places);
  report(setUp.checks);

  heading('3. Move it to site-b');
  const execution = generateExecutionName(PLAN, 'Execute');
  const common = ['-n', NAMESPACE, '--watch', '--yes'];
  await expectExit(0, 'run', PLAN, '-p', `trafficManager=${traffic.url}`, '--name', execution, ...common);
  heading('   Verify every effect');
  report(await checkSwitchover(places, execution));

  heading('4. Revert: move it back to site-a');
  const revert = generateExecutionName(PLAN, 'Revert');
  await expectExit(0, 'revert', execution, '--name', revert, ...common);
  heading('   Verify that everything is as it was before');
  report(await checkRevert(places, { execution, revert }, setUp.shop));

  if (tools.keep) await printLinks(tools, [execution, revert], traffic.url);
  return executionAddress(NAMESPACE, execution);
}

async function printLinks(tools: DemoTools, executions: string[], trafficManager: string): Promise<void> {
  const { kube, paths, out, heading } = tools;
  const endpoints = await readEndpoints(paths.endpoints);
  heading('Explore the runs');
  for (const name of executions) {
    const { status } = await readExecution(kube, name);
    const { workflowId = '', namespace = endpoints?.temporalNamespace ?? 'default' } = status?.temporal ?? {};
    const ui = `${endpoints?.temporalUi}/namespaces/${namespace}/workflows/${encodeURIComponent(workflowId)}`;
    out(`  ${name.padEnd(30)} ${ui}`);
  }
  out(`  ${'traffic manager'.padEnd(30)} ${trafficManager}/state, ${trafficManager}/effects`);
}

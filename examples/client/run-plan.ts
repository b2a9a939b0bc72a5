// Runs the plan that "drover init" writes, prints its progress, and reverts it.
// Usage: node run-plan.js [KUBECONFIG [NAMESPACE]]
import { createClient, DroverError, type Execution } from 'drover/client';

// Declared here so that the example compiles without @types/node.
declare const process: { argv: string[]; exitCode?: number };

const [kubeconfig = '.drover/kubeconfig', namespace] = process.argv.slice(2);
const timeoutMs = 5 * 60_000;

function requireSuccess({ name, phase, message = '', notReverted }: Execution): void {
  if (phase !== 'Succeeded') throw new Error(`${name} ended as ${phase}: ${message}`);
  if (notReverted !== undefined) throw new Error(`${name} is incomplete: ${notReverted}`);
  console.log(`${name} Succeeded`);
}

try {
  const client = createClient({ kubeconfig, namespace });

  const run = await client.create('failover', { params: { site: 'site-c' } });
  for await (const { phase, stages } of client.watch(run, { timeoutMs })) {
    const actions = stages.flatMap((stage) => stage.actions);
    console.log(phase, ...actions.map((action) => `${action.name}=${action.phase}`));
  }
  requireSuccess(await client.get(run));

  const revert = await client.revert(run);
  requireSuccess(await client.wait(revert, { timeoutMs }));
} catch (error) {
  console.error(error instanceof DroverError ? `${error.code}: ${error.message}` : String(error));
  process.exitCode = 1;
}

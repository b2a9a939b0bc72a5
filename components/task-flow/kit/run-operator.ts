import type { Operator } from '../../../api/task-flow/operator.js';

/**
 * Runs an operator as this process, until SIGTERM: its bridge and its worker, or one of them with `--only`. Settings come from
 * the command line and the environment; `--help` lists them.
 */
export async function runOperator(operator: Operator): Promise<void> {
  // Whoever only reads definitions, as tests and the generator do, does not load Temporal's SDK.
  const { runAsProgram } = await import('./program.js');
  await runAsProgram(operator);
}

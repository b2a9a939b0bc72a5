import type { Operator } from '../../../api/task-flow/operator.js';

/**
 * Runs an operator in this process until SIGTERM: both its bridge and its worker, or one of them with `--only`.
 * Settings come from flags and environment variables; `--help` lists them.
 */
export async function runOperator(operator: Operator): Promise<void> {
  // Imported lazily, so that code that only reads definitions, such as tests and the generator, does not load the
  // Temporal SDK.
  const { runOperatorProcess } = await import('./program.js');
  await runOperatorProcess(operator);
}

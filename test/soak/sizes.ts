/** Test sizes. The defaults are the sizes in the contract, and environment variables can change them. */
function size(name: string, fallback: number): number {
  const text = process.env[name];
  if (text === undefined || text === '') return fallback;
  const value = Number(text);
  if (Number.isInteger(value) && value > 0) return value;
  throw new Error(`${name} is "${text}"; it must be a positive integer`);
}

export const SIZES = {
  /** Executions that are created at once. */
  executions: size('DROVER_BIG_EXECUTIONS', 2000),
  /** Plans, in the test where executions share them. */
  plans: size('DROVER_BIG_PLANS', 200),
  /** Workflows that plans share. */
  workflows: size('DROVER_BIG_WORKFLOWS', 50),
  /** Stages of the longest run. */
  stages: size('DROVER_BIG_STAGES', 200),
  /** Actions per stage of the longest run. */
  actions: size('DROVER_BIG_ACTIONS', 10),
  /** Workspaces whose runs are all created at once. */
  workspaces: size('DROVER_BIG_WORKSPACES', 30),
  /** Runs per workspace. */
  workspaceRuns: size('DROVER_BIG_WORKSPACE_RUNS', 4),
};

export function logResult(text: string): void {
  process.stderr.write(`[big] ${text}\n`);
}

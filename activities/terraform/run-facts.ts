/** What run tasks and notifications report about a run. All of it comes from the state server's records and the worker's settings. */
import { consolePath } from '../../api/core/console-path.js';
import { TERRAFORM_KIND_NAMES } from '../../api/terraform/kind-names.js';
import type { OperationRecord } from '../../api/terraform/operation/operation.js';
import type { RunPin, RunSnapshot, StoredPlan } from '../../api/terraform/run-pin.js';
import { describeRunVcs } from '../../api/terraform/run-vcs.js';
import type { RunVcsStatus } from '../../api/terraform/schema/vcs.js';
import type { TaskServer } from './tasks/task-server.js';

export interface RunFacts {
  pin: RunPin;
  plan: StoredPlan | undefined;
  /** The latest plan operation, which may have failed. */
  planRecord: OperationRecord | undefined;
  vcs: RunVcsStatus | undefined;
  /** Empty if the workspace names no exact version, and no runner has reported one yet. */
  engineVersion: string;
  /** The pages of the run and its workspace. Undefined if the worker has no `--console-url`. */
  links: { run: string; workspace: string } | undefined;
}

export async function readRunFacts(
  server: TaskServer,
  pin: RunPin,
  consoleUrl: string | undefined,
): Promise<RunFacts> {
  const { run } = pin;
  const [plan, planRecord, snapshot] = await Promise.all([
    server.plan(run),
    server.lastPlan(run),
    server.snapshot(run),
  ]);
  return toRunFacts(pin, consoleUrl, { plan, planRecord, snapshot });
}

/** A queued run has none of the records. */
export function toRunFacts(
  pin: RunPin,
  consoleUrl: string | undefined,
  {
    plan,
    planRecord,
    snapshot,
  }: Partial<Pick<RunFacts, 'plan' | 'planRecord'> & { snapshot: RunSnapshot }> = {},
): RunFacts {
  const { specs, engine } = pin;
  const used = planRecord?.state === 'ended' ? planRecord.result.engine?.version : undefined;
  const engineVersion = used ?? (engine.version === 'latest' ? '' : engine.version);
  const links = buildConsoleLinks(consoleUrl, pin);
  return { pin, plan, planRecord, vcs: describeRunVcs(specs, snapshot), engineVersion, links };
}

export function buildConsoleLinks(
  consoleUrl: string | undefined,
  { namespace, runName, workspaceName }: Pick<RunPin, 'namespace' | 'runName' | 'workspaceName'>,
): RunFacts['links'] {
  if (consoleUrl === undefined) return undefined;
  const { TerraformRun, Workspace } = TERRAFORM_KIND_NAMES;
  return {
    run: consoleUrl + consolePath({ ...TerraformRun, namespace, name: runName }),
    workspace: consoleUrl + consolePath({ ...Workspace, namespace, name: workspaceName }),
  };
}

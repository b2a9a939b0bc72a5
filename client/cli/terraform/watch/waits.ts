/** Turns the wait in a run's view model into the commands that end it. */
import { joinParts } from '../../../../api/core/view/parts.js';
import type { WaitRecord } from '../../../../api/core/wait.js';
import { SHORT_DIGEST_LENGTH } from '../../../../api/terraform/run-summary.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { findRunObstacle, listTfRunWaits } from '../../../../api/terraform/view/waits.js';

/** Returns undefined if the run can continue without the user or has finished. `next` omits the CLI's name. */
export function findRequiredUserAction(run: TerraformRun): (WaitRecord & { next: string[] }) | undefined {
  const wait = findRunObstacle(run);
  if (wait?.requests === undefined) return undefined;
  const {
    metadata: { name },
    spec: { workspaceRef },
    status,
  } = run;
  const [task = 'TASK'] = listTfRunWaits(run)[0]?.subjects ?? [];
  const digest = status?.planDigest?.slice(0, SHORT_DIGEST_LENGTH);
  const acks = status?.acknowledge?.map(({ word }) => word).join(',');
  const commands: Partial<Record<string, string>> = {
    approve: joinParts(' ', `tf approve ${name}`, digest && `--digest ${digest}`, acks && `--ack ${acks}`),
    override: `tf override ${name} ${task} --reason "why it may continue"`,
    release: `tf release ${name} --reason "the host is permanently gone"`,
    cancel: `tf cancel ${name}`,
    unlock: `tf unlock ${workspaceRef.name}`,
    resolve: `tf describe workspace/${workspaceRef.name}`,
  };
  const next = wait.requests.map((request) => commands[request] ?? `tf ${request} ${name} --reason "why"`);
  const needsDiagnosis = wait.reason === 'HostSilent' || wait.reason === 'PodNotStarted';
  return { ...wait, subjects: [task], next: needsDiagnosis ? [`tf describe ${name}`, ...next] : next };
}

import { readClusterUid } from '../../../../kube/cluster-id.js';
import { taskQueues } from '../../../../workflows/core/contract.js';
import {
  PING_WORKFLOW,
  pingWorkflowId,
  type PingAnswer,
  type TfPingInput,
} from '../../../../workflows/terraform/contract/ping.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { nameSuffix } from '../../../shared/name-suffix.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { oneLine } from '../../core/render/text.js';
import { openClusterTemporal } from '../../core/temporal.js';
import { getTf, parseTfName } from '../objects.js';
import { shortenWorkflowId } from '../../../../workflows/core/contract-ids.js';

/** Covers the wait for a worker plus the task's response time. */
const TIMEOUT_MS = 120_000;

/** Has a worker send a test request to a run task. Exits with 1 if the task does not respond successfully. */
export async function testRunTask(
  context: CommandContext,
  text: string,
  format: OutputFormat | undefined,
): Promise<number> {
  const { name } = parseTfName(text, ['RunTask']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const task = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'RunTask', name);
  const { uid = '', generation = 0 } = task.metadata;
  const shortClusterUid = (await readClusterUid(kube)).slice(0, 8);
  const temporal = await openClusterTemporal(context, cluster, {
    recordedNamespace: undefined,
    whose: `run task "${name}"`,
  });
  try {
    const object = { namespace, name, uid };
    const input: TfPingInput = { cluster: shortClusterUid, object };
    const answer = (await temporal.client.workflow.execute(PING_WORKFLOW, {
      taskQueue: taskQueues(shortClusterUid).worker,
      // The bridge has already used the id without this suffix.
      workflowId: shortenWorkflowId(`${pingWorkflowId(shortClusterUid, object, generation)}/${nameSuffix()}`),
      workflowExecutionTimeout: TIMEOUT_MS,
      args: [input],
    })) as PingAnswer;
    if (format !== undefined) await printValue(context.terminal, answer, format);
    else if (answer.kind === 'answered') context.terminal.out(`run task ${name} responded`);
    else
      context.terminal.out(
        `run task ${name} failed the test: ${oneLine(`${answer.reason}: ${answer.message}`)}`,
      );
    return answer.kind === 'answered' ? EXIT.ok : EXIT.invalid;
  } finally {
    await temporal.close();
  }
}

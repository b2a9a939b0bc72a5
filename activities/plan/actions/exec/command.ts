/** Renders the command of an Exec, and runs it in each of its containers. */
import { setMaxListeners } from 'node:events';
import { createSecretRedactor } from '../../../../api/core/redact.js';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { Drain } from '../../../../kube/pods/drain.js';
import type { CommandEnd, ExecOptions } from '../../../../kube/pods/pod-exec.js';
import { execInPod } from '../../../../kube/pods/pod-exec.js';
import { execWithWholeInput } from '../../../../kube/pods/whole-input.js';
import type { KubeFailure } from '../../../core/kube-errors.js';
import { A_POD } from '../../../core/secrets.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt } from '../../attempt/handler.js';
import type { FoundContainer, FoundContainers } from '../../pods/containers.js';
import { findContainers } from '../../pods/containers.js';
import type { PodContext } from '../../pods/pod-access.js';
import { readActionSecrets } from '../../secrets/action-secrets.js';
import type { CommandContext, CommandResult, PodOutcome } from './command-result.js';
import { concludeCommand } from './command-result.js';
import { redactStreams } from './failure-output.js';
import type { RecordedPods } from './recorded-pods.js';
import { findRecordedPods, withMissedPods } from './recorded-pods.js';
import { combineOutcomes } from './several-pods.js';
import { readUndonePods, storeUndonePods } from './undone-pods.js';

export type CommandAttempt = Attempt & PodContext & { drain: Drain };

export interface PreparedCommand extends CommandContext {
  containers: FoundContainer[];
  /** The pods in which it cannot start. Empty unless `isConcurrent`. */
  unreached: FoundContainers['unreached'];
  /** The pods in which an earlier revert has run this rollback. */
  undone: PodOutcome[];
  /** It reaches every running container, whatever happens in the others. */
  isConcurrent: boolean;
  recorded: RecordedPods | undefined;
  command: string[];
}

const REPORT_AFTER_MS = 2000;

/** @throws RenderError, KubeError */
export async function prepareCommand(
  exec: ExecAction,
  attempt: Attempt & PodContext,
): Promise<PreparedCommand | KubeFailure> {
  const { task, scope } = attempt;
  const { add, redact, redactParts } = createSecretRedactor();
  const withSecrets = await readActionSecrets(exec.stdin, A_POD, attempt, { add });
  if ('kind' in withSecrets) return withSecrets;
  const recorded = findRecordedPods(exec, attempt);
  if (recorded !== undefined && 'kind' in recorded) return recorded;
  const found = await findContainers(exec, attempt, recorded?.preference);
  if ('kind' in found) return found;
  const isConcurrent = task.direction === 'undo' || task.run.runMode === 'Emergency';
  const finished = await readUndonePods(exec, attempt);
  const undone = finished.map((pod): PodOutcome => ({ pod, result: { kind: 'succeeded' } }));
  const containers = found.containers.filter(({ pod }) => !finished.includes(pod.name));
  const unreached = found.unreached.filter(({ pod }) => !finished.includes(pod));
  const [refused] = unreached;
  if (refused !== undefined && !isConcurrent) return refused.result;
  const command = exec.command.map((argument) => renderString(argument, scope));
  const broken = command.findIndex((argument) => argument.includes('\0'));
  if (broken >= 0)
    return refuseAction(
      'InvalidAction',
      `exec.command[${broken}] has a NUL character, which no argument can have; correct the value`,
    );
  const stdin = renderString(exec.stdin ?? '', withSecrets);
  return { exec, containers, unreached, undone, isConcurrent, recorded, command, stdin, redact, redactParts };
}

export interface RunOptions {
  /** The outcomes of the pods in which the command does not start again. */
  earlier?: readonly PodOutcome[];
  /** Ends the commands that have started. No further one starts once the attempt's own signal has aborted. */
  signal?: AbortSignal;
}

/** Unless it is concurrent, it stops at the first container in which the command does not succeed. */
export async function runCommand(
  prepared: PreparedCommand,
  attempt: CommandAttempt,
  { earlier = [], signal = attempt.signal }: RunOptions = {},
): Promise<PodOutcome[]> {
  const isNew = (name: string): boolean => !earlier.some(({ pod }) => pod === name);
  const containers = prepared.containers.filter(({ pod }) => isNew(pod.name));
  const run = (container: FoundContainer): Promise<PodOutcome> =>
    runInContainer(prepared, container, {
      ...attempt,
      signal: attempt.signal.aborted ? attempt.signal : signal,
    });
  // Each concurrent command listens to it.
  setMaxListeners(0, signal);
  const outcomes = [...earlier, ...prepared.undone.filter(({ pod }) => isNew(pod))];
  for (const batch of prepared.isConcurrent ? [containers] : containers.map((one) => [one])) {
    if (batch.length > 0 && !attempt.signal.aborted) attempt.beforeEffect();
    outcomes.push(...(await Promise.all(batch.map(run))));
    if (outcomes.at(-1)?.result.kind !== 'succeeded') break;
  }
  outcomes.push(...prepared.unreached.filter(({ pod }) => isNew(pod)));
  await storeUndonePods(prepared.exec, outcomes, attempt);
  return outcomes;
}

export const concludeOutcomes = (outcomes: readonly PodOutcome[], prepared: PreparedCommand): CommandResult =>
  withMissedPods(
    combineOutcomes(outcomes, prepared),
    outcomes.map(({ pod }) => pod),
    prepared.recorded,
  );

async function runInContainer(
  prepared: PreparedCommand,
  container: FoundContainer,
  attempt: CommandAttempt,
): Promise<PodOutcome> {
  const { namespace, name: pod } = container.pod;
  const shown = `${prepared.command[0]} in pod ${namespace}/${pod}`;
  const report = setTimeout(() => attempt.reportProgress(`waiting for ${shown}`), REPORT_AFTER_MS);
  const end = await startCommand(prepared, container, attempt);
  clearTimeout(report);
  const result = concludeCommand(end, { ...prepared, container, shown }, attempt);
  const isHidden = end.kind === 'notStarted' || attempt.action.secretOutputs !== undefined;
  return isHidden || result.kind === 'succeeded'
    ? { pod, result }
    : { pod, result, readStreams: () => redactStreams(pod, end, prepared.redactParts) };
}

function startCommand(
  { command, stdin, exec }: PreparedCommand,
  container: FoundContainer,
  { kube, signal, drain, log }: CommandAttempt,
): Promise<CommandEnd> {
  const request = { ...container, command };
  const onGivenUp: ExecOptions['onGivenUp'] = (channels) =>
    void drain(channels).then((end) =>
      log.info({ pod: container.pod.name, end }, 'stopped reading a command that was given up'),
    );
  if (stdin !== '' && exec.directStdin !== true)
    return execWithWholeInput(kube, request, stdin, { signal, onGivenUp });
  const input = stdin === '' ? undefined : { data: Buffer.from(stdin), ends: true };
  return execInPod(kube, { ...request, input }, { signal, onGivenUp });
}

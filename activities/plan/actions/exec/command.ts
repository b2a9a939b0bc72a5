/** Renders the command of an Exec, and runs it in each of its containers. */
import { createSecretRedactor } from '../../../../api/core/redact.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { isRepeatable } from '../../../../api/plan/actions/exec.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { guardInput } from '../../../../kube/pods/input-guard.js';
import { execInPod } from '../../../../kube/pods/pod-exec.js';
import type { KubeFailure } from '../../../core/kube-errors.js';
import { A_POD } from '../../../core/secrets.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt } from '../../attempt/handler.js';
import type { FoundContainer } from '../../pods/containers.js';
import { findContainers } from '../../pods/containers.js';
import type { PodContext } from '../../pods/pod-access.js';
import { readActionSecrets } from '../../secrets/action-secrets.js';
import type { CommandContext, CommandResult } from './command-result.js';
import { concludeCommand } from './command-result.js';

interface RenderedCommand extends CommandContext {
  containers: FoundContainer[];
  command: string[];
  stdin: string | undefined;
}

interface ContainerCommand {
  container: FoundContainer;
  command: readonly string[];
  shown: string;
}

export interface PreparedCommand extends RenderedCommand {
  commands: ContainerCommand[];
}

const REPORT_AFTER_MS = 2000;

export const hasEffect = (result: CommandResult): boolean =>
  result.kind === 'succeeded' || (result.effect ?? 'None') !== 'None';

/** @throws RenderError, KubeError */
export async function renderCommand(
  exec: ExecAction,
  context: Attempt & PodContext,
): Promise<RenderedCommand | KubeFailure> {
  const secrets = createSecretRedactor();
  const withSecrets = await readActionSecrets(exec.stdin, A_POD, context, secrets);
  if ('kind' in withSecrets) return withSecrets;
  const containers = await findContainers(exec, context);
  if (!Array.isArray(containers)) return containers;
  const command = exec.command.map((argument) => renderString(argument, context.scope));
  const broken = command.findIndex((argument) => argument.includes('\0'));
  if (broken >= 0)
    return refuseAction(
      'InvalidAction',
      `exec.command[${broken}] has a NUL character, which no argument can have; correct the value`,
    );
  const stdin = exec.stdin && renderString(exec.stdin, withSecrets);
  const hasParentShell = Boolean(stdin) && exec.directStdin !== true;
  return { exec, containers, command, stdin, hasParentShell, redact: secrets.redact };
}

/**
 * Checks every container first, so that a refusal leaves the command in none of them.
 *
 * @throws RenderError, KubeError
 */
export async function prepareCommand(
  exec: ExecAction,
  attempt: Attempt & PodContext,
): Promise<PreparedCommand | CommandResult> {
  const rendered = await renderCommand(exec, attempt);
  if ('kind' in rendered) return rendered;
  const { containers, command, hasParentShell } = rendered;
  const commands: ContainerCommand[] = [];
  for (const container of containers) {
    const shown = `${command[0]} in pod ${container.pod.namespace}/${container.pod.name}`;
    if (!hasParentShell) {
      commands.push({ container, command, shown });
      continue;
    }
    const search = guardInput(attempt.kube, { ...container, command }, attempt.signal);
    const guard = await withProgress(search, shown, attempt);
    if (guard.kind === 'notStarted')
      return concludeCommand(guard, { ...rendered, container, shown }, attempt);
    commands.push({ container, command: guard.command, shown });
  }
  return { ...rendered, commands };
}

/** Stops at the first container in which the command does not succeed. */
export async function runCommand(prepared: PreparedCommand, attempt: Attempt): Promise<CommandResult> {
  const { containers, commands, stdin, exec } = prepared;
  const done: string[] = [];
  let outputs: CommandResult['outputs'];
  for (const { container, command, shown } of commands) {
    attempt.beforeEffect();
    const running = execInPod(attempt.kube, { ...container, command, stdin }, attempt.signal);
    const end = await withProgress(running, shown, attempt);
    const result = concludeCommand(end, { ...prepared, container, shown }, attempt);
    // If a pod refuses the command, the outputs still show that it has run in another.
    outputs = result.outputs ?? outputs;
    if (result.kind !== 'succeeded' || container === containers.at(-1))
      return done.length === 0 ? result : afterOtherPods({ ...result, outputs }, done, exec);
    done.push(container.pod.name);
  }
  throw new Error('a command has no container');
}

async function withProgress<T>(work: Promise<T>, shown: string, attempt: Attempt): Promise<T> {
  const report = setTimeout(() => attempt.reportProgress(`waiting for ${shown}`), REPORT_AFTER_MS);
  try {
    return await work;
  } finally {
    clearTimeout(report);
  }
}

function afterOtherPods(result: CommandResult, done: readonly string[], exec: ExecAction): CommandResult {
  const message = `it succeeded in ${formatTruncatedList(done, 20)}; then ${result.message}`;
  if (result.kind === 'succeeded' || exec.readOnly === true) return { ...result, message };
  const effect = result.effect === 'Unknown' ? 'Unknown' : 'Done';
  return result.kind === 'retry' && !isRepeatable(exec)
    ? { kind: 'failed', reason: result.reason, message, effect, outputs: result.outputs }
    : { ...result, message, effect };
}

import { z } from 'zod';
import type { Problem } from '../../core/problem.js';
import { duration } from '../../core/schema.js';
import { checkExactlyOne, error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { printable, truncateWithEllipsis } from '../../core/text.js';
import { labelSelectorSchema } from '../schema/actions/label-selector.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { findPlaceholders } from '../template/placeholders.js';
import { checkName } from '../validate/names.js';
import { checkPodAccess } from '../validate/requests.js';
import { isTemplated } from '../validate/sample.js';
import { checkSelector, summarizeSelector } from '../validate/selector.js';
import type { ActionDescriptor } from './descriptor.js';
import { checkPollInterval } from './poll.js';
import { listShellCode } from './shell-code.js';
import { MAX_RECORDED_PODS, MAX_SAFE_DIRECT_STDIN_BYTES } from './exec-limits.js';

const condition = (text: string) => z.string().min(1).max(4096).optional().describe(text);

const execActionSchema = z
  .object({
    pod: z
      .object({
        namespace: z.string().max(1024).optional().describe("Namespace of the pod (default: the plan's)."),
        name: z
          .string()
          .min(1)
          .max(1024)
          .optional()
          .describe('Name of the pod, which need not be ready; not with selector.'),
        selector: labelSelectorSchema.optional().describe('Selects the pod by its labels.'),
        reselect: z
          .boolean()
          .optional()
          .describe(
            "For a rollback with its action's selector. False: it runs in the pods that the action reached. True: it selects again, and any pod counts as undone. Default: it returns to those pods, and the selector replaces one that is gone for good.",
          ),
      })
      .describe('The pod to run the command in. May contain placeholders.'),
    select: z
      .enum(['Single', 'Any', 'All'])
      .optional()
      .describe(
        'With a selector: the Single ready pod (default), Any ready pod, or All pods, ready or not. All runs in turn, but concurrently in an Emergency run and in an undo.',
      ),
    container: z
      .string()
      .min(1)
      .max(1024)
      .optional()
      .describe("Name of the container (default: the pod's only or default container)."),
    command: z
      .array(z.string().max(16_384))
      .min(1)
      .max(256)
      .describe(
        'The program and its arguments. No shell interprets them, and each entry stays one argument.',
      ),
    stdin: z.string().max(262_144).optional().describe('Standard input. May contain secrets.'),
    directStdin: z
      .boolean()
      .optional()
      .describe('Streams stdin to the command without a shell, so it may get only a part (default false).'),
    successCodes: z
      .array(z.int().min(0).max(255))
      .min(1)
      .max(256)
      .optional()
      .describe('Exit codes that count as success (default 0).'),
    failWhen: condition(
      'CEL condition on stdout, stderr, json and exitCode that fails the action without a retry.',
    ),
    idempotent: z
      .boolean()
      .optional()
      .describe('The command may run more than once (default false: it starts at most once).'),
    readOnly: z
      .boolean()
      .optional()
      .describe('The command changes nothing, so it is idempotent and needs no rollback (default false).'),
    until: condition(
      "CEL condition like failWhen. An idempotent command is repeated until it is true, within the action's timeout. An exit code other than 0 counts only if it tests exitCode or stderr.",
    ),
    interval: duration('With until: time between commands (default 2s, at least 200ms).').optional(),
  })
  .describe('A command in a running pod.');
export type ExecAction = z.infer<typeof execActionSchema>;

export const EXEC_VARIABLES: readonly string[] = ['stdout', 'stderr', 'json', 'exitCode'];

export const isRepeatable = ({ idempotent, readOnly }: ExecAction): boolean =>
  idempotent === true || readOnly === true;

/** Exec: runs a command in a pod (S11.1). */
export const exec = {
  field: 'exec',
  schema: execActionSchema,
  title: 'The command (type Exec).',
  preflight: 'inspect',
  traits: { noInverse: 'an Exec action' },
  targetable: true,
  outputs: {
    exec: z
      .object({
        pod: z.string().describe('Name of the pod. With select All, the last one.'),
        exitCode: z.int().describe('Exit code of the command.'),
      })
      .optional()
      .describe('Exec: how the command ended.'),
    execPods: z
      .array(z.string())
      .max(MAX_RECORDED_PODS)
      .optional()
      .describe('Exec with a selector: the pods in which the command has run, or may have.'),
  },
  conditions: ['until', 'failWhen'],
  secretFields: ['stdin'],
  hasSecretOutputs: true,
  resultVariables: () => EXEC_VARIABLES,
  polls: ({ until }) => until !== undefined,
  runsToEnd: (block) => !isRepeatable(block),
  changesNothing: ({ readOnly }) => readOnly === true,
  check: (block, step, path) => [
    ...checkPod(block, step, path),
    ...checkCommand(block, step, path),
    ...checkRepetition(block, step, path),
  ],
  refusals: ({ pod }, policy, planNamespace) =>
    checkPodAccess('exec', pod.namespace || planNamespace, policy, 'exec.pod.namespace'),
  carriesSecret: ({ stdin }) => stdin !== undefined,
  summary: summarizeExec,
} as const satisfies ActionDescriptor<ExecAction>;

function checkPod({ pod, select, container }: ExecAction, step: StepFields, path: string): Problem[] {
  const problems = [
    ...checkName(pod.namespace, `${path}.pod.namespace`, 'label'),
    ...checkName(pod.name, `${path}.pod.name`, 'subdomain'),
    ...checkSelector(pod.selector, `${path}.pod.selector`),
    ...checkName(container, `${path}.container`, 'label'),
    ...checkExactlyOne({ name: pod.name, selector: pod.selector }, `${path}.pod`),
  ];
  if (select !== undefined && pod.selector === undefined)
    problems.push(
      error(
        `${path}.select`,
        'InvalidField',
        `is ${select}, which applies only with pod.selector; remove it`,
      ),
    );
  if (pod.reselect !== undefined && pod.selector === undefined)
    problems.push(
      error(
        `${path}.pod.reselect`,
        'InvalidField',
        `is ${pod.reselect}, which applies only with pod.selector; remove it`,
      ),
    );
  if (select === 'All' && (step.outputs ?? step.secretOutputs) !== undefined)
    problems.push(
      error(
        `${path}.select`,
        'InvalidField',
        'is All, but outputs come from one pod; use Single or Any, or remove the outputs',
      ),
    );
  return problems;
}

function checkCommand(block: ExecAction, { secrets }: StepFields, path: string): Problem[] {
  const { command } = block;
  const problems: Problem[] = [];
  const [program = ''] = command;
  if (program === '' || (command.length === 1 && /\s/.test(program) && !isTemplated(program)))
    problems.push(
      error(
        `${path}.command[0]`,
        'InvalidField',
        `is ${formatFieldValue(program)}; must be a program, with each argument as an entry of its own`,
      ),
    );
  const [code] = listShellCode(command, block.stdin).flatMap(({ field, text }) =>
    findPlaceholders(text, secrets).placeholders.map((placeholder) => ({ field, placeholder })),
  );
  if (code !== undefined)
    problems.push(
      error(
        `${path}.${code.field}`,
        'InvalidField',
        `has the placeholder ${code.placeholder.text}, whose value the shell would run as code; pass it as an argument, as in [sh, -c, 'echo "$1"', sh, VALUE], or in stdin to a command without placeholders`,
      ),
    );
  if (
    block.directStdin === true &&
    new TextEncoder().encode(block.stdin).length > MAX_SAFE_DIRECT_STDIN_BYTES
  ) {
    const message = 'is true with more than 64 KiB of stdin, which a lost connection can cut; remove it';
    problems.push({ ...warning(`${path}.directStdin`, 'SuspectField.directStdin', message), isAdvice: true });
  }
  return problems;
}

function checkRepetition(block: ExecAction, step: StepFields, path: string): Problem[] {
  const problems = checkPollInterval(block, step, path);
  if (block.until !== undefined && block.successCodes !== undefined)
    problems.push(
      warning(
        `${path}.successCodes`,
        'IgnoredField',
        'has no effect with until; test exitCode in the condition',
      ),
    );
  if (isRepeatable(block)) return problems;
  const fix = 'set exec.idempotent or exec.readOnly if that is true of the command';
  if (block.until !== undefined)
    problems.push(error(`${path}.until`, 'InvalidField', `would repeat the command; ${fix}`));
  if (step.interruptible === true)
    problems.push(
      error(
        path.replace(/exec$/, 'interruptible'),
        'InvalidField',
        `is true, but a command cannot be stopped, and its result would be lost; remove it, or ${fix}`,
      ),
    );
  return problems;
}

/** A revert uses the run's snapshot, so it is then too late to add the field. */
export function checkRollbackInput(
  exec: ExecAction | undefined,
  undo: ExecAction | undefined,
  path: string,
): Problem[] {
  if (exec?.directStdin !== true || !undo?.stdin || undo.directStdin !== undefined) return [];
  return [
    warning(
      `${path}.exec.directStdin`,
      'InvalidField.rollbackStdin',
      'is not inherited from the action, so the rollback fails in a container without a shell; set it to true or false',
    ),
  ];
}

function summarizeExec(block: ExecAction): string {
  const { pod, select = 'Single', command, until, failWhen } = block;
  const which =
    pod.selector === undefined
      ? `pod ${pod.name}`
      : `${{ Single: 'the pod', Any: 'any pod', All: 'all pods' }[select]} with ${summarizeSelector(pod.selector)}`;
  return [
    `${truncateWithEllipsis(printable(command.join(' ')), 200)} in ${which}${pod.namespace ? ` of namespace ${pod.namespace}` : ''}`,
    ...(isRepeatable(block) ? [] : ['at most once']),
    ...(until === undefined ? [] : [`until ${until}`]),
    ...(failWhen === undefined ? [] : [`fails when ${failWhen}`]),
  ].join('; ');
}

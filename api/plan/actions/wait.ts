import { z } from 'zod';
import { parseDuration } from '../../core/duration.js';
import { readJsonPath } from '../../core/json-path.js';
import { checkObjectCondition } from '../../core/object-condition.js';
import type { Problem } from '../../core/problem.js';
import type { Scalar } from '../schema/common.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { findPlaceholders } from '../template/placeholders.js';
import { tryRenderWithParams } from '../template/render-known.js';
import { error, formatFieldValue, warning } from '../../core/fields.js';
import { checkName } from '../validate/names.js';
import { isTemplated } from '../validate/sample.js';
import type { ActionDescriptor } from './descriptor.js';
import type { StepInput } from './step-input.js';

/** 30 days, the same limit as for an action's timeout. */
const MAX_WAIT_MS = 30 * 24 * 3_600_000;

const waitActionSchema = z
  .object({
    duration: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe('Time to wait, such as 30s or 5m. May be a placeholder. Mutually exclusive with `for`.'),
    for: z
      .object({
        apiVersion: z.string().min(1).max(253).describe('API version of the object.'),
        kind: z.string().min(1).max(253).describe('Kind of the object.'),
        namespace: z
          .string()
          .max(253)
          .optional()
          .describe("Namespace of the object (default: the execution's)."),
        name: z.string().min(1).max(253).describe('Name of the object.'),
      })
      .optional()
      .describe('The object to watch. It need not exist yet. May contain placeholders.'),
    condition: z
      .string()
      .min(1)
      .max(4096)
      .optional()
      .describe(
        'CEL condition on `object` (null while it does not exist), such as object.status.phase == "Bound".',
      ),
    jsonPath: z
      .string()
      .min(1)
      .max(1024)
      .optional()
      .describe('Alternative to condition: a kubectl JSONPath, such as {.status.phase}.'),
    failWhen: z
      .string()
      .min(1)
      .max(4096)
      .optional()
      .describe(
        'CEL condition on `object` that fails the wait immediately when true, such as object.status.phase == "Lost".',
      ),
    value: z
      .string()
      .max(1024)
      .optional()
      .describe('Value that jsonPath must match (default any). May contain placeholders.'),
    match: z
      .enum(['All', 'Any'])
      .optional()
      .describe(
        "Whether all entries that jsonPath selects must match, or any one. Default: Any for a path that ends in a list's type or name, otherwise All.",
      ),
    ignoreGeneration: z
      .boolean()
      .optional()
      .describe('Accepts a status whose observedGeneration is behind metadata.generation (default false).'),
  })
  .describe('Waits for a duration or until an object meets a condition. Changes nothing.');
/** Wait action (not in bcs-drplan-controller). */
export type WaitAction = z.infer<typeof waitActionSchema>;

/** Wait: waits for a duration, using a workflow timer, or for an object, which an activity watches. */
export const wait = {
  field: 'wait',
  schema: waitActionSchema,
  title: 'What to wait for (type Wait).',
  preflight: 'nothing',
  traits: { isWait: true },
  targetable: true,
  check: checkWait,
  changesNothing: () => true,
  step: buildTimerInput,
  checkFilledIn: checkDuration,
  summary: summarizeWait,
} as const satisfies ActionDescriptor<WaitAction>;

/** Validates a Wait action: exactly one of `duration` and `for` is set, and the condition can be evaluated. */
function checkWait(block: WaitAction, step: StepFields, path: string): Problem[] {
  if ((block.duration === undefined) === (block.for === undefined)) {
    const found = block.duration === undefined ? 'neither' : 'both';
    return [error(path, 'InvalidField', `has ${found} of duration and for; set exactly one`)];
  }
  return block.duration !== undefined ? checkTimer(block, step, path) : checkObject(block, path);
}

function checkTimer(block: WaitAction, step: StepFields, path: string): Problem[] {
  const { duration = '' } = block;
  const problems: Problem[] = [];
  const ms = parseDuration(duration);
  if (isTemplated(duration)) {
    if (findPlaceholders(duration).placeholders.some(({ reference }) => reference.kind === 'builtIn')) {
      problems.push(
        error(
          `${path}.duration`,
          'InvalidField',
          `is ${formatFieldValue(duration)}; a duration can only come from a parameter or an output`,
        ),
      );
    }
  } else if (ms === undefined || ms <= 0 || ms > MAX_WAIT_MS) {
    const message = `is ${formatFieldValue(duration)}; must be a duration above 0 and at most 720h, such as 30s, 5m or 1h30m`;
    problems.push(error(`${path}.duration`, 'InvalidField', message));
  }
  for (const field of ['condition', 'jsonPath', 'value', 'match', 'failWhen', 'ignoreGeneration'] as const) {
    if (block[field] === undefined) continue;
    problems.push(
      error(
        `${path}.${field}`,
        'InvalidField',
        'applies only when waiting for an object; remove it, or use for instead of duration',
      ),
    );
  }
  const outer = path.replace(/\.wait$/, '');
  if (step.target !== undefined) {
    problems.push(
      error(`${outer}.target`, 'UnsupportedField', 'is set, but a timed wait needs no cluster; remove it'),
    );
  }
  for (const field of ['timeout', 'totalTimeout', 'retryPolicy'] as const) {
    if (step[field] === undefined) continue;
    problems.push(warning(`${outer}.${field}`, 'IgnoredField', 'has no effect on a timed wait'));
  }
  return problems;
}

function checkObject(block: WaitAction, path: string): Problem[] {
  const { condition, jsonPath, value } = block;
  const problems = [
    ...checkName(block.for?.name, `${path}.for.name`, 'subdomain'),
    ...checkName(block.for?.namespace, `${path}.for.namespace`, 'label'),
  ];
  if ((condition === undefined) === (jsonPath === undefined)) {
    const found = condition === undefined ? 'neither' : 'both';
    problems.push(error(path, 'InvalidField', `has ${found} of condition and jsonPath; set exactly one`));
  }
  for (const field of ['condition', 'failWhen'] as const) {
    const written = block[field];
    if (written === undefined) continue;
    const fault = isTemplated(written)
      ? 'contains a placeholder, but a condition can only refer to object; use jsonPath and value instead'
      : checkObjectCondition(written);
    if (fault !== undefined) problems.push(error(`${path}.${field}`, 'InvalidCondition', fault));
  }
  if (jsonPath === undefined && block.match !== undefined) {
    const message = 'requires jsonPath; in a condition, use all() or exists() instead';
    problems.push(error(`${path}.match`, 'InvalidField', message));
  }
  if (jsonPath !== undefined) {
    const read = readJsonPath(jsonPath);
    if (!read.ok)
      problems.push(
        error(`${path}.jsonPath`, 'InvalidField', `is ${formatFieldValue(jsonPath)}; it ${read.problem}`),
      );
  } else if (value !== undefined) {
    problems.push(
      error(
        `${path}.value`,
        'InvalidField',
        'requires jsonPath; add jsonPath, or move the value into the condition',
      ),
    );
  }
  return problems;
}

/** The timer's duration is known at compile time unless it uses outputs or the action has a `when`. */
function buildTimerInput(
  { duration }: WaitAction,
  { when }: StepFields,
  params: Record<string, Scalar>,
): StepInput | undefined {
  if (duration === undefined) return undefined;
  const ms = when === undefined ? parseDuration(tryRenderWithParams(duration, params) ?? '') : undefined;
  return { kind: 'timer', ...(ms !== undefined && { ms }) };
}

/** A duration that comes from parameters must be valid once they are known. */
function checkDuration({ duration }: WaitAction, params: Record<string, Scalar>, path: string): Problem[] {
  const text = duration === undefined ? undefined : tryRenderWithParams(duration, params);
  if (text === undefined || (parseDuration(text) ?? 0) > 0) return [];
  const message = `becomes "${text}" with these parameters; must be a duration above 0, such as 30s, 5m or 1h30m`;
  return [error(`${path}.duration`, 'InvalidField', message)];
}

function summarizeWait({ duration, for: object, condition, jsonPath, value }: WaitAction): string {
  if (object === undefined) return `for ${duration ?? 'nothing'}`;
  const what = condition ?? `${jsonPath ?? ''}${value === undefined ? '' : ` is ${value}`}`;
  return `until ${object.kind} ${object.name}: ${what}`;
}

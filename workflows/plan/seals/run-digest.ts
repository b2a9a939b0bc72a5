import { canonicalJson } from '../../../api/core/json.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import type { RunInput } from '../contract.js';

/**
 * Returns the text that `inputDigest` hashes: the run's input without its identity, which contains the digest, and
 * without the action bodies, which have their own seals.
 */
export function digestText({ run: _, ...input }: RunInput): string {
  return canonicalJson({
    ...input,
    stages: input.stages.map((stage) => ({
      ...stage,
      workflows: stage.workflows.map((workflow) => ({
        ...workflow,
        actions: workflow.actions.map(withoutBody),
      })),
    })),
    undo: input.undo.map((stage) => ({
      ...stage,
      steps: stage.steps.map((step) => ({ ...step, input: withoutBody(step.input) })),
    })),
  });
}

function withoutBody({ body: _, ...action }: ActionInput): Omit<ActionInput, 'body'> {
  return action;
}

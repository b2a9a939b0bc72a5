/** Decides which action bodies are inlined in a run's input. Activities read the others from the snapshot. */
import type { ActionInput, StageInput } from './run.js';
import { carriesSecret } from './secrecy.js';

/** Maximum total size of inlined bodies. Above it, activities read the snapshot. */
export const MAX_INLINE_BYTES = 256 * 1024;

/**
 * Removes what must not be inlined in the run's input: bodies with secrets, all bodies if their total is too large, and
 * the parameters of stage conditions if those alone are too large. Activities read the removed data from the snapshot.
 */
export function limitBodies(stages: StageInput[], limit: number): StageInput[] {
  const sizeOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));
  const used = stages.reduce((sum, { whenParams = {} }) => sum + sizeOf(whenParams), 0);
  let size = used > limit ? 0 : used;
  const keep = (action: ActionInput): ActionInput => {
    const { body, ...rest } = action;
    // Above the limit no body stays, so a large plan's manifests need not be parsed.
    if (body === undefined || size > limit || carriesSecret(body)) return rest;
    size += sizeOf(body);
    return action;
  };
  const lean = used > limit ? stages.map(({ whenParams: _, whenUntyped: __, ...stage }) => stage) : stages;
  const withBodies = mapActions(lean, keep);
  return size <= limit ? withBodies : mapActions(lean, ({ body: _, ...rest }) => rest);
}

function mapActions(stages: StageInput[], change: (action: ActionInput) => ActionInput): StageInput[] {
  return stages.map((stage) => ({
    ...stage,
    workflows: stage.workflows.map((workflow) => ({ ...workflow, actions: workflow.actions.map(change) })),
  }));
}

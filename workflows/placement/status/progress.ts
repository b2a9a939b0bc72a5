/** Builds the result of the `progress` query. Pure. */
import type { ClusterAnswer } from '../contract/observation.js';
import type { PlacementProgress, PlanView } from '../contract.js';
import type { PlacementContext } from '../context-types.js';
import type { RunningPlan } from '../state.js';

export function buildPlacementProgress({ state, request, answers }: PlacementContext): PlacementProgress {
  const { observed, home, running, past, paused, stuck } = state;
  return {
    generation: observed,
    ...(home !== undefined && { home }),
    ...(running !== undefined && { plan: viewOf(running) }),
    past,
    ...(request !== undefined && {
      waiting: {
        generation: request.generation,
        action: request.action,
        target: request.target,
        until: request.until,
      },
    }),
    ...(paused !== undefined && { paused: { answer: paused.answer, message: paused.message } }),
    ...(stuck !== undefined && {
      stuck: { reason: stuck.reason, message: stuck.explanation ?? stuck.message, since: stuck.since },
    }),
    answers: Object.fromEntries(
      Object.entries(answers).map(([cluster, answer]) => [cluster, answerFor(answer)]),
    ),
  };
}

function viewOf({ record, sequence, steps, part }: RunningPlan): PlanView {
  const { plan, fence, generation, action, dryRun, home, target, startedAt } = record;
  return { plan, fence, generation, action, dryRun, home, target, startedAt, sequence, steps, part };
}

function answerFor(answer: ClusterAnswer): PlacementProgress['answers'][string] {
  const at = answer.at === undefined ? {} : { at: answer.at };
  switch (answer.kind) {
    case 'Found': {
      const { replicationState, state } = answer.vrg;
      return { kind: 'Found', ...at, state: `${replicationState}, ${state === '' ? 'none' : state}` };
    }
    case 'Absent':
      return { kind: 'Absent', ...at };
    case 'Unknown':
      return { kind: 'Unknown', ...at, message: answer.message };
  }
}

/**
 * The API with which users review runs on `drover-server` (T30). The caller presents a Kubernetes token.
 *
 * | Request                              | Permission                    | Response                                 |
 * | ------------------------------------ | ----------------------------- | ---------------------------------------- |
 * | `GET /runs/v1/<run>/plan-text`       | `get` on `terraformruns/log`  | the plan as plain text; 404 `NotStored`  |
 * | `GET /runs/v1/<run>/task-outcomes`   | `get` on `terraformruns/log`  | {@link RunTaskOutcomes}                  |
 * | `GET /state/v1/<workspace>/outputs`  | `get` on `workspaces/outputs` | {@link WorkspaceOutputs}; 404 if no state |
 */
import type { WithheldOutput } from './plans/facts.js';

/** One finding of a run task. */
export interface TaskOutcome {
  id: string;
  description: string;
  url?: string;
  /** Such as `Severity: High`. */
  tags: string[];
}

export interface RunTaskOutcomes {
  /** The tasks that reported outcomes. */
  tasks: { name: string; stage: string; outcomes: TaskOutcome[] }[];
}

/** An output with its value as JSON text, which keeps large numbers exact, or with the reason why it has none. */
export type StateOutput =
  | { name: string; json: string }
  | { name: string; withheld: Exclude<WithheldOutput['reason'], 'TooLarge'> };

export interface WorkspaceOutputs {
  /** `NotChecked`: the state may contain secrets of the workspace that no run has read yet. */
  outputs: (StateOutput | { name: string; withheld: 'NotChecked' })[];
}

/** The response of `GET /runs/v1/<run>/plan-excerpt`, for workers: the beginning of the masked text. */
export interface PlanExcerpt {
  text: string;
  isCut: boolean;
}

import { DR_KIND_NAMES } from '../../../api/plan/kind-names.js';
import { parseObjectArgument } from '../core/kind-words.js';

/** Parses `NAME` or `plan/NAME`. */
export const parsePlanArgument = (text: string): string =>
  parseObjectArgument(text, [DR_KIND_NAMES.DRPlan]).name;

/** Parses `NAME` or `execution/NAME`. */
export const parseExecutionArgument = (text: string): string =>
  parseObjectArgument(text, [DR_KIND_NAMES.DRPlanExecution]).name;

import { z } from 'zod';
import { outageForecastSchema } from './outage.js';

/** Maximum number of problems and warnings in a preflight report (O4.9). */
export const MAX_PREFLIGHT_FINDINGS = 100;

export const actionFindingSchema = z
  .object({
    at: z.string().describe('Position of the action, such as 0/1/2.'),
    action: z.string().describe('Name of the action.'),
    level: z.enum(['Problem', 'Warning']).describe('Problem: the action would fail. Warning: it would run.'),
    reason: z
      .string()
      .describe('Stable CamelCase reason; for a problem, the one that a run would fail with.'),
    message: z.string().describe('Human-readable details.'),
  })
  .describe('A problem or warning that the preflight found in one action.');
export type ActionFinding = z.infer<typeof actionFindingSchema>;

const untriedActionSchema = actionFindingSchema
  .pick({ at: true, action: true })
  .extend({ message: z.string().describe('Why it was not tried.') })
  .describe('An action that the preflight could not check.');

const actionCount = (text: string) => z.int().min(0).describe(text);

export const preflightReportSchema = z
  .object({
    actions: actionCount('All actions: the sum of accepted, warnings, problems and untried.'),
    accepted: actionCount('Actions that passed without a warning.'),
    warnings: actionCount('Actions with a warning and no problem.'),
    problems: actionCount('Actions that would fail.'),
    untried: actionCount('Actions that cannot be checked, in whole or in part, without running the plan.'),
    untriedActions: z
      .array(untriedActionSchema)
      .max(MAX_PREFLIGHT_FINDINGS)
      .optional()
      .describe('The first 100 of the untried actions.'),
    findings: z
      .array(actionFindingSchema)
      .max(MAX_PREFLIGHT_FINDINGS)
      .optional()
      .describe('The first 100 findings: problems, then warnings.'),
    omitted: z.int().min(0).optional().describe('Number of further findings that are not listed.'),
    outage: outageForecastSchema.optional(),
  })
  .describe('Result of checking every action without running it.');
export type PreflightReport = z.infer<typeof preflightReportSchema>;

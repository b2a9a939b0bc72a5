/** What a plan protects, and whether its steps and the standby still match that (O5.10). */
import { z } from 'zod';
import { time } from '../../core/schema.js';
import { labelSelectorSchema } from './actions/label-selector.js';
import { targetSchema } from './actions/target.js';

/** Keeps a result below a tenth of Temporal's limit for a payload. */
export const MAX_COVERAGE_ROWS = 250;
export const MAX_COVERAGE_MESSAGE_CHARACTERS = 400;

export const protectsSchema = z
  .object({
    namespace: z.string().min(1).max(63).describe('Namespace of the application, on both clusters.'),
    selector: labelSelectorSchema.optional().describe('Limits the workloads by label (default all).'),
    from: targetSchema.optional().describe("The cluster that the plan leaves (default Drover's own)."),
    to: targetSchema.optional().describe("The cluster that the plan moves to (default Drover's own)."),
    exclude: z
      .array(z.string().min(1).max(300))
      .max(1000)
      .optional()
      .describe('Workloads that the plan need not move, as KIND/NAME, such as Deployment/debug.'),
  })
  .describe(
    'The application that the plan moves. Readiness compares its workloads on both clusters with the steps.',
  );
export type Protects = z.infer<typeof protectsSchema>;

/** The results that are gaps, worst first. */
export const COVERAGE_GAPS = [
  'DependencyMissing',
  'TwinMissing',
  'NotStarted',
  'RunsOnBoth',
  'OtherImage',
] as const;

export const isCoverageGap = ({ result }: Pick<CoveredWorkload, 'result'>): boolean =>
  COVERAGE_GAPS.some((gap) => gap === result);

const stateField = (cluster: string): z.ZodString =>
  z
    .string()
    .describe(`Its state in the cluster of ${cluster}, such as "2 replicas", "suspended" or "missing".`);

const workloadSchema = z
  .object({
    workload: z.string().describe('KIND/NAME.'),
    from: stateField('protects.from'),
    to: stateField('protects.to'),
    result: z.string().describe(`${COVERAGE_GAPS.join(', ')}, NotChecked, Covered, Idle, Owned or Excluded.`),
    message: z.string().optional().describe('Human-readable details.'),
    lastSeen: time('For a gap that an outage hides: when it was last seen.'),
  })
  .describe('A workload on both clusters.');
export type CoveredWorkload = z.infer<typeof workloadSchema>;

export const coverageSchema = z
  .object({
    from: z.string().describe('Name of the cluster that the plan leaves.'),
    to: z.string().describe('Name of the cluster that the plan moves to.'),
    workloads: z
      .array(workloadSchema)
      .max(MAX_COVERAGE_ROWS)
      .describe('Up to 250 workloads, those with a gap first.'),
    omitted: z.int().min(0).optional().describe('Number of further workloads.'),
    gaps: z.int().min(0).describe('Number of workloads with a gap.'),
    notChecked: z.array(z.string()).max(20).optional().describe('What could not be read, and why.'),
  })
  .describe('The workloads of spec.readiness.protects on both clusters.');
export type Coverage = z.infer<typeof coverageSchema>;

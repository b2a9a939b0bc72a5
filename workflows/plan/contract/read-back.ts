/** The workflow that compares the writes of runs with their targets, and its activity (S14.2). Part of the plan contract. */
import type { Readings, WritingAction } from '../../../api/plan/read-back/types.js';
import type { Unreachable } from '../../../api/plan/types.js';
import type { RunIdentity } from '../contract.js';

export const READ_BACK_WORKFLOW_TYPE = 'drReadBack';

/** How much longer than its reads an activity may take, for its queue and its result. */
export const READ_BACK_GRACE_MS = 2000;

/** Input of `drReadBack`. */
export interface ReadBackInput {
  /** The only workflow that may use this input. */
  workflowId: string;
  /** RFC 3339. After this time, the bridge no longer waits for the result. */
  notAfter: string;
  /**
   * What the objects should have: the values that the actions wrote, or those from before. `found` compares the writes of
   * each run with what the next run found, or else with the object. `live` also needs the started workloads to be ready,
   * and gives a reading for every probe.
   */
  expects: 'written' | 'prior' | 'found' | 'live';
  /** Also finds out what a revert would leave in place, which takes lists. */
  isPreview?: true | undefined;
  /** They have no seals of their own, so no action accepts them. An account in their snapshot replaces theirs. */
  runs: RunIdentity[];
  /** Oldest first. */
  actions: WritingAction[];
  /** These are not asked. */
  silent: Pick<Unreachable, 'kind' | 'name'>[];
  /** For the reads of one activity. */
  limitMs: number;
  /** The bridge's seal over the other fields. */
  seal?: string;
}

/** What the workers of one site have read. */
export interface SiteReadings {
  /** Absent for the regular workers. */
  site?: string | undefined;
  readings: Readings;
  /** From the regular workers: the other sites, each with the readings that count if it does not answer. */
  elsewhere: { site: string; readings: Readings }[];
}

export interface SealedReadings extends SiteReadings {
  /** The worker's seal over the other fields and the workflow ID. */
  seal: string;
}

export interface ReadBackActivities {
  readBack: (input: ReadBackInput, site?: string) => Promise<SealedReadings>;
}

/** The value that the seal of an input covers. It never equals that of a result, which has the same purpose. */
export const sealedReadBackInput = ({ seal: _, ...input }: ReadBackInput): unknown => ({ input });

export const sealedReadings = (workflowId: string, { site, readings, elsewhere }: SiteReadings): unknown => ({
  workflowId,
  result: { site, readings, elsewhere },
});

/** The catalog of the reasons of DR plans (O9.2). `drover explain`, reports and the reference page all read it. */
import type { Refusal } from '../core/refusal.js';
import { ANY_ACTION, KUBERNETES_ACTIONS, NETWORK_ACTIONS, SYSTEM_ACTIONS } from './reasons/actions.js';
import type { ReasonGroup, ReasonOf } from './reasons/entry.js';
import { APPLICATIONS, CONDITIONS, REQUESTS, TRIGGERS } from './reasons/operations.js';
import { POD_ACTIONS } from './reasons/pods.js';
import { NOT_PROGRESSING, RUN_ENDED, SKIPS } from './reasons/run.js';
import { NOT_STARTED, REVERTS } from './reasons/start.js';

const GROUPS = [
  NOT_STARTED,
  NOT_PROGRESSING,
  RUN_ENDED,
  ANY_ACTION,
  NETWORK_ACTIONS,
  KUBERNETES_ACTIONS,
  POD_ACTIONS,
  SYSTEM_ACTIONS,
  SKIPS,
  REVERTS,
  REQUESTS,
  CONDITIONS,
  TRIGGERS,
  APPLICATIONS,
] as const;

export const REASON_GROUPS: readonly ReasonGroup[] = GROUPS;

/** What this release reports. Stored data, and what other systems report, can have any other string. */
export type Reason = ReasonOf<(typeof GROUPS)[number]>;

export type PlanRefusal = Refusal<Reason>;

const ENTRIES = new Map(REASON_GROUPS.flatMap(({ reasons }) => Object.entries(reasons)));

/** Returns undefined for a reason that the catalog lacks. The caller then shows only the status message. */
export function findReason(
  reason: string | undefined,
): { cause: string; fix: string | undefined } | undefined {
  const entry = ENTRIES.get(reason ?? '');
  return entry && { cause: entry[0], fix: entry[1] };
}

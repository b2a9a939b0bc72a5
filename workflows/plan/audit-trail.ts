import type { Intervention } from '../../api/plan/types.js';

/** The results of the requests that one workflow has handled. */
export interface AuditTrail {
  /** Adds a result, unless its request already has one. */
  record: (entry: Intervention) => void;
  /** The results since the last call, as fields of a status update. */
  takeNew: () => { interventions?: Intervention[] };
  /** All results, as fields of the workflow's result. An update that is in flight at the end may never arrive. */
  all: () => { interventions?: Intervention[] };
}

const toFields = (entries: Intervention[]): { interventions?: Intervention[] } =>
  entries.length === 0 ? {} : { interventions: entries };

/** @param touch schedules a status update */
export function createAuditTrail(touch: () => void): AuditTrail {
  const entries = new Map<string, Intervention>();
  const unsent: Intervention[] = [];
  return {
    record: (entry) => {
      if (entries.has(entry.id)) return;
      entries.set(entry.id, entry);
      unsent.push(entry);
      touch();
    },
    takeNew: () => toFields(unsent.splice(0)),
    all: () => toFields([...entries.values()]),
  };
}

/** The moves of all applications that have one site, as a group (O12.17). No group is stored. The functions are pure. */
import { groupBy } from '../../core/group-by.js';
import type { DRPlanExecution } from '../types.js';
import { findOtherSite, movePlanName } from './moves.js';
import type { Move } from './next-move.js';
import type { DRApplication } from './schema.js';

/** @returns the highest priority first, without executions */
export const listMovesFrom = (applications: readonly DRApplication[], from: string): Move[] =>
  applications
    .filter(({ spec }) => spec.sites.includes(from))
    .toSorted((a, b) => (b.spec.priority ?? 0) - (a.spec.priority ?? 0))
    .map((application) => ({ application, to: findOtherSite(application, from), runs: [] }));

export const listPlanKeys = ({ application: { metadata, spec } }: Pick<Move, 'application'>): string[] =>
  spec.sites.map((site) => `${metadata.namespace}/${movePlanName(metadata.name, site)}`);

export const planKeyOf = ({ metadata, spec }: DRPlanExecution): string =>
  `${metadata.namespace}/${spec.planRef}`;

/** Gives each move its own of these executions. */
export function withRuns(moves: readonly Move[], executions: Iterable<DRPlanExecution>): Move[] {
  const byPlan = groupBy(executions, planKeyOf);
  return moves.map((move) => ({ ...move, runs: listPlanKeys(move).flatMap((key) => byPlan.get(key) ?? []) }));
}

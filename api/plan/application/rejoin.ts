/** When a site may give up its data for that of the other (O13.12). Pure, and loads no schema. */
import type { Risk } from '../consent.js';
import type { PlanRefusal } from '../reasons.js';
import type { DRPlan, DRPlanExecutionSpec, ExecutionRecord } from '../types.js';
import { findOtherSite, formatDataRisk, movePlanName, rejoinPlanName } from './moves.js';
import type { DRApplication } from './schema.js';

/** No consent lifts these refusals, because each may be about the only copy of the newest data. */
export function checkRejoin(
  application: DRApplication,
  site: string,
  { runMode, mode, params = [] }: DRPlanExecutionSpec,
): PlanRefusal | undefined {
  const { metadata, spec, status: { activeSite, move } = {} } = application;
  const [plan, shown] = [rejoinPlanName(metadata.name, site), `application "${metadata.name}"`];
  if (runMode === 'Emergency' || mode !== undefined || params.length > 0)
    return {
      reason: 'InvalidField',
      message: `plan "${plan}" takes neither runMode Emergency, nor a mode, nor parameters; remove them`,
    };
  if (spec.data?.some(({ rejoinRef }) => rejoinRef !== undefined) !== true)
    return { reason: 'PlanInvalid', message: `${shown} no longer has a rejoinRef; delete plan "${plan}"` };
  const other = findOtherSite(application, site);
  if (activeSite === site)
    return {
      reason: 'AlreadyAtSite',
      message: `${shown} has its newest data at ${site}, which this plan would discard; to replace that of ${other}, run plan "${rejoinPlanName(metadata.name, other)}"`,
    };
  if (activeSite === undefined)
    return {
      reason: 'PlanNotReady',
      message: `${shown} has no active site yet, so either may have the newest data`,
    };
  return move?.restarted === true
    ? {
        reason: 'PlanNotReady',
        message: `${move.stopped} has run again since execution "${move.execution}" stopped it, so either site may have the newest data; first finish a move with "drover failover"`,
      }
    : undefined;
}

/**
 * A site that an Emergency run has left has the data from before that, until it has rejoined. An Emergency run back to it
 * must be refused before it stops the site that works (O13.7).
 */
export function listUnjoinedRisks(
  { metadata: { name }, spec, status }: DRApplication,
  to: string,
  findPlan: (name: string) => DRPlan | undefined,
): Risk[] {
  const from = findOtherSite({ spec }, to);
  const findLastSuccess = (plan: string): ExecutionRecord | undefined =>
    findPlan(plan)?.status?.executionHistory?.find(
      ({ phase, runMode }) => phase === 'Succeeded' && runMode !== 'Preview',
    );
  const left = findLastSuccess(movePlanName(name, from));
  if (left?.runMode !== 'Emergency' || status?.activeSite !== from) return [];
  const isLater = (time = ''): boolean => Date.parse(time) > Date.parse(left.completionTime ?? '');
  const rejoin = rejoinPlanName(name, to);
  if (isLater(findLastSuccess(rejoin)?.completionTime)) return [];
  // A team may have restored the replication by hand.
  const ages = status.data?.site === to ? status.data.entries : [];
  return (spec.data ?? [])
    .filter(
      (entry) =>
        entry.rejoinRef !== undefined && !isLater(ages.find((age) => age.name === entry.name)?.lastSync),
    )
    .map((entry) => ({
      entry: formatDataRisk(movePlanName(name, to), entry.name),
      refusal: `${to} has not rejoined since "${left.name}" left it, so it lacks all that ${from} has written; if ${from} answers, first run plan "${rejoin}"`,
    }));
}

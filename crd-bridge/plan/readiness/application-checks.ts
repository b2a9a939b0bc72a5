/** The checks of whether the application would run after the plan: `EmergencyReady` and `WorkloadsCovered` (O5.10, O5.11). */
import { countOf } from '../../../api/core/text.js';
import { isCoverageGap, type Coverage, type CoveredWorkload } from '../../../api/plan/schema/coverage.js';
import type { ReadinessFacts, Result } from './facts.js';

const MAX_NAMED = 3;

const describeGap = ({ workload, message }: CoveredWorkload): string => `${workload}: ${message}`;

export function checkEmergency(facts: ReadinessFacts, coverage: Coverage | undefined): Result {
  if (facts.kind === 'invalid') return ['Unknown', 'not checked, because a Planned run would not start'];
  const { outcome, nested = [] } = facts;
  if (outcome.kind === 'failed') return ['False', `${outcome.reason}: ${outcome.message}`];
  const { emergency } = outcome;
  if (emergency === undefined) return ['Unknown', 'not checked'];
  if (emergency.status === 'False') return ['False', emergency.message];
  const blocked = coverage?.workloads.find(({ result }) => result === 'DependencyMissing');
  if (blocked !== undefined) return ['False', `an Emergency run could not start ${describeGap(blocked)}`];
  // Its step may be tolerated.
  const doubtful = nested.find(({ isEmergencyReady }) => isEmergencyReady !== true);
  if (doubtful !== undefined)
    return ['Unknown', `the nested plan "${doubtful.name}" is not known to be ready for an Emergency run`];
  return [emergency.status, emergency.message];
}

export function checkCoverage(coverage: Coverage | undefined): Result {
  if (coverage === undefined) return ['Unknown', 'not checked, because a run would not start'];
  const { workloads, gaps, omitted = 0, notChecked = [] } = coverage;
  if (gaps > 0) {
    const named = workloads.filter(isCoverageGap).slice(0, MAX_NAMED).map(describeGap);
    const more = gaps > named.length ? [`and ${gaps - named.length} more`] : [];
    return ['False', `${countOf(gaps, 'workload')} not covered: ${[...named, ...more].join('; ')}`];
  }
  const unknown = workloads
    .filter(({ result, message }) => result === 'NotChecked' && message)
    .slice(0, MAX_NAMED);
  const open = [...notChecked, ...unknown.map(describeGap)];
  if (workloads.every(({ from }) => from === 'unknown'))
    return open.length === 0
      ? [
          'False',
          'neither cluster has a workload that spec.readiness.protects names; correct its namespace or selector',
        ]
      : ['Unknown', `not checked: ${open.join('; ')}`];
  const summary = `no gap in ${countOf(workloads.length + omitted, 'workload')}`;
  return open.length === 0 ? ['True', summary] : ['Unknown', `${summary}; not checked: ${open.join('; ')}`];
}

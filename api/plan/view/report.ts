import { toFacts, toLinks } from '../../core/view/model.js';
import type { ViewModel } from '../../core/view/model.js';
import { COMPLETED_ANNOTATION } from '../report/names.js';
import type { DRReport } from '../schema/report.js';
import { toneOfPhase } from './steps.js';

/** Builds the view of a stored report. The signatures do not cover these fields, so it shows no more than a label would. */
export function buildReportView({ metadata, spec }: DRReport): ViewModel {
  return {
    phase: spec.phase,
    tone: toneOfPhase(spec.phase),
    steps: [],
    waits: [],
    problems: [],
    operations: [],
    audit: [],
    facts: toFacts({
      'Run mode': spec.runMode,
      Ended: metadata.annotations?.[COMPLETED_ANNOTATION],
      'Signing key': spec.keyId,
    }),
    links: [
      ...toLinks('Plan', 'DRPlan', spec.planRef),
      ...toLinks('Execution', 'DRPlanExecution', spec.executionName),
    ],
  };
}

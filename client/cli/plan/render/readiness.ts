import { withoutControls } from '../../../../api/core/text.js';
import { formatGitLines } from '../../../../api/plan/gitops.js';
import { isCoverageGap } from '../../../../api/plan/schema/coverage.js';
import {
  findEmergencyCheck,
  findRecoveryReady,
  hasReadinessChecks,
  withEmergencyFirst,
} from '../../../../api/plan/readiness/names.js';
import type { DRPlan } from '../../../../api/plan/types.js';
import { fieldLines, timeWithAge } from '../../core/render/fields.js';
import type { Style } from '../../core/render/style.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import type { ApplicationVerdict } from '../application-verdict.js';
import { describeForecast } from './forecast.js';
import { findEffectsHold } from '../../../../api/plan/read-back/names.js';

const toneOf = (style: Style, status: string, isRequired = true): ((text: string) => string) =>
  status === 'True' ? style.good : status === 'False' && isRequired ? style.bad : style.warn;

/** Renders `RecoveryReady`, the checks and their findings. Empty for a plan without readiness checks. */
export function describeReadiness(plan: DRPlan, { style, now }: { style: Style; now: number }): string[] {
  if (!hasReadinessChecks(plan.spec)) return [];
  const {
    status = 'Unknown',
    reason = 'NotEvaluated',
    message = '',
    observedGeneration,
  } = findRecoveryReady(plan) ?? {};
  const { evaluatedAt, checks = [], findings = [], outage, coverage } = plan.status?.readiness ?? {};
  const isOutdated = evaluatedAt !== undefined && observedGeneration !== plan.metadata.generation;
  const effects = findEffectsHold(plan.status);
  const checked = timeWithAge(evaluatedAt, age(evaluatedAt, now));
  const emergency = findEmergencyCheck(plan)?.status;
  const lines = fieldLines(
    [
      ['Emergency ready', emergency && toneOf(style, emergency)(emergency)],
      ['Recovery ready', toneOf(style, status)(oneLine(`${status} (${reason})`))],
      // Otherwise the checks below explain the status.
      ['Message', status === 'Unknown' ? oneLine(message) : undefined],
      [
        'Effects hold',
        effects && toneOf(style, effects.status)(oneLine(`${effects.status} (${effects.reason})`)),
      ],
      ['Effects', effects && oneLine(effects.message)],
      ['Checked', isOutdated ? `${checked}, before the plan last changed` : checked],
    ],
    style,
  );
  const table = (header: string[], rows: string[][]): string[] =>
    rows.length === 0 ? [] : ['', ...renderTextTable(header, rows).map((line) => `  ${line}`)];
  return [
    ...lines,
    ...table(
      ['CHECK', 'REQUIRED', 'STATUS', 'MESSAGE'],
      withEmergencyFirst(checks).map((check) => [
        oneLine(check.name),
        check.required ? 'yes' : 'no',
        toneOf(style, check.status, check.required)(check.status),
        oneLine(check.message),
      ]),
    ),
    ...table(
      ['AT', 'ACTION', 'LEVEL', 'REASON', 'MESSAGE'],
      findings.map((one) => [one.at, one.action, one.level, one.reason, one.message].map(oneLine)),
    ),
    ...table(
      ['WORKLOAD', coverage?.from ?? '', coverage?.to ?? '', 'RESULT', 'MESSAGE'].map((cell) =>
        oneLine(cell).toUpperCase(),
      ),
      (coverage?.workloads ?? [])
        .filter(isCoverageGap)
        .map((row) => [row.workload, row.from, row.to, row.result, row.message ?? ''].map(oneLine)),
    ),
    ...describeForecast(outage).map((line) => line && `  ${line}`),
  ];
}

/** What the application of a plan adds to its checks. Its message names only the first gaps. */
export function describeVerdict(
  { name, status, reason, message, gaps }: ApplicationVerdict,
  style: Style,
): string[] {
  const repeatsGaps = reason === 'HasGaps' || gaps.some((gap) => gap.reason === reason);
  const details = [...(repeatsGaps ? [] : [message]), ...gaps.map((gap) => gap.message)];
  return [
    '',
    `${style.dim(`Application ${name} ready:`)} ${toneOf(style, status)(oneLine(`${status} (${reason})`))}`,
    ...details.map((text) => `  ${oneLine(text)}`),
    ...formatGitLines(gaps).map(withoutControls),
  ];
}

export const renderVerdicts = (verdicts: readonly ApplicationVerdict[]): string[] => [
  ...renderTextTable(
    ['APPLICATION', 'READY', 'REASON', 'MESSAGE'],
    verdicts.map(({ namespace, name, status, reason, message }) =>
      [`${namespace}/${name}`, status, reason, message].map(oneLine),
    ),
  ),
  ...formatGitLines(verdicts.flatMap(({ gaps }) => gaps)).map(withoutControls),
];

/** The MESSAGE cell of a valid plan that is not ready. */
export function summarizeReadinessProblem(plan: Pick<DRPlan, 'status'>): string {
  const [condition, effects] = [findRecoveryReady(plan), findEffectsHold(plan.status)];
  if (effects?.status === 'False') return oneLine(`EffectsHold=False ${effects.message}`);
  return condition?.status === 'False' || condition?.reason === 'Stale'
    ? oneLine(`RecoveryReady=${condition.status} ${condition.message}`)
    : '';
}

/** Condenses the results of a preflight into what status shows (O4.9). */
import { isObject } from '../../../api/core/json.js';
import { createSecretRedactor } from '../../../api/core/redact.js';
import type { Redactor } from '../../../api/core/redact.js';
import { quoteLiveText } from '../../../api/plan/quote-live-value.js';
import { isRoutineFinding } from '../../../api/plan/readiness/names.js';
import { MAX_PREFLIGHT_FINDINGS } from '../../../api/plan/schema/preflight.js';
import type { ActionFinding } from '../../../api/plan/schema/preflight.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { REDACTED_NAME } from '../../../api/plan/template/secret-names.js';
import type { KubeObject } from '../../../kube/object.js';
import type { PreflightOutcome } from '../../../workflows/plan/contract/preflight.js';
import type { StepVerdict } from '../../core/finding.js';
import type { ActionPreflight } from './checked-step.js';
import type { PreflightFinding } from './preflight.js';

const MAX_MESSAGE_CHARACTERS = 1000;
/** Most plans have untried actions, so their reasons must add little to a status. */
const MAX_UNTRIED_CHARACTERS = 200;

/** Most severe first. An action counts once, at its most severe level. */
const LEVELS = ['problem', 'warning', 'untried'] as const;

const levelOf = ({ findings }: ActionPreflight): PreflightFinding['level'] =>
  LEVELS.find((level) => findings.some((finding) => finding.level === level)) ?? 'ok';

export function summarizePreflight(
  actions: readonly ActionPreflight[],
  snapshot: Snapshot,
): Extract<PreflightOutcome, { kind: 'checked' }> {
  const atLevel = (level: PreflightFinding['level']) => actions.filter((action) => levelOf(action) === level);
  const warnings = listFindings(actions, 'warning').sort(
    (a, b) => Number(isRoutineFinding(a)) - Number(isRoutineFinding(b)),
  );
  const all = [...listFindings(actions, 'problem'), ...warnings];
  const redact = createPlanRedactor(actions, snapshot);
  // Redacted first, because a secret that is cut or reformatted would no longer be recognized.
  const clean = (message: string, characters: number): string => quoteLiveText(redact(message), characters);
  const findings = all
    .slice(0, MAX_PREFLIGHT_FINDINGS)
    .map((finding) => ({ ...finding, message: clean(finding.message, MAX_MESSAGE_CHARACTERS) }));
  const untried = atLevel('untried');
  const untriedActions = untried.slice(0, MAX_PREFLIGHT_FINDINGS).map(({ at, action, findings: own }) => ({
    at,
    action,
    message: clean(own.find(({ level }) => level === 'untried')?.message ?? '', MAX_UNTRIED_CHARACTERS),
  }));
  const problemsAt = atLevel('problem').map(({ at }) => at);
  return {
    kind: 'checked',
    report: {
      actions: actions.length,
      accepted: atLevel('ok').length,
      warnings: atLevel('warning').length,
      problems: problemsAt.length,
      untried: untried.length,
      ...(untried.length > 0 && { untriedActions }),
      ...(findings.length > 0 && { findings }),
      ...(all.length > findings.length && { omitted: all.length - findings.length }),
    },
    problemsAt,
  };
}

export function countVerdicts(actions: readonly ActionPreflight[]): Record<StepVerdict, number> {
  const counts = { passed: 0, failed: 0, notChecked: 0 };
  for (const { findings } of actions) {
    const verdicts = findings.map(({ level, verdict = VERDICTS[level] }) => verdict);
    counts[(['failed', 'notChecked'] as const).find((worst) => verdicts.includes(worst)) ?? 'passed'] += 1;
  }
  return counts;
}

const VERDICTS = { ok: 'passed', warning: 'passed', problem: 'failed', untried: 'notChecked' } as const;

const listFindings = (actions: readonly ActionPreflight[], wanted: 'problem' | 'warning'): ActionFinding[] =>
  actions.flatMap(({ at, action, findings }) =>
    findings
      .filter(({ level }) => level === wanted)
      .map(({ reason, message }) => ({
        at,
        action,
        level: wanted === 'problem' ? 'Problem' : 'Warning',
        reason,
        message,
      })),
  );

/** An API server or admission webhook may quote the values that it rejects. */
export function createPlanRedactor(actions: readonly ActionPreflight[], snapshot: Snapshot): Redactor {
  const secrets = createSecretRedactor();
  const written = actions.flatMap(({ writes }) => writes.flatMap(({ object }) => listSecretData(object)));
  for (const value of [...listSecretParameters(snapshot), ...written]) secrets.add(value);
  return secrets.redact;
}

function listSecretParameters({ plan, workflows, params }: Snapshot): string[] {
  return [
    ...params,
    ...(plan.spec.globalParams ?? []),
    ...plan.spec.stages.flatMap((stage) => stage.workflows.flatMap((use) => use.params ?? [])),
    ...Object.values(workflows).flatMap(({ spec }) => spec.parameters ?? []),
  ]
    .filter(({ name }) => REDACTED_NAME.test(name))
    .flatMap((parameter) => [parameter.value ?? '', parameter.default ?? ''].map(String))
    .filter((text) => text !== 'true' && text !== 'false');
}

function listSecretData({ kind, data, stringData }: KubeObject): string[] {
  if (kind !== 'Secret') return [];
  const valuesOf = (map: unknown): string[] => (isObject(map) ? Object.values(map).map(String) : []);
  const decoded = valuesOf(data).map((value) => Buffer.from(value, 'base64').toString('utf8'));
  return [...valuesOf(stringData), ...valuesOf(data), ...decoded];
}

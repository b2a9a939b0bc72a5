import { formatDuration, parseDuration } from '../../core/duration.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { sumFixedWaits } from '../objectives/fixed-waits.js';
import { POSITIVE_DURATION_RULE } from '../schema/objectives.js';
import type { ObjectivesSpec } from '../schema/objectives.js';
import { checkValueFrom } from '../template/value-from.js';
import type { Action, DRPlanSpec, Stage } from '../types.js';
import { withoutFinally } from '../progress.js';
import { checkTargetAuth } from './cloud-auth.js';

const PATH = 'spec.objectives';

/**
 * Validates `spec.objectives` (O6.1, O6.5).
 *
 * @param uses the actions of each workflow of each stage
 */
export function checkObjectives(spec: DRPlanSpec, uses: readonly (readonly Action[][])[]): Problem[] {
  const { objectives } = spec;
  if (objectives === undefined) return [];
  if (objectives.rto === undefined && objectives.rpo === undefined)
    return [error(PATH, 'InvalidField', 'has neither rto nor rpo; set at least one, or remove it')];
  const problems = [
    ...checkObjectiveTarget(objectives, 'rto'),
    ...checkObjectiveTarget(objectives, 'rpo'),
    ...checkRecoveredAfter(objectives, spec.stages),
    ...checkLastSyncFrom(objectives),
  ];
  const rtoMs = parseDuration(objectives.rto ?? '') ?? 0;
  const waitsMs = rtoMs === 0 ? 0 : sumFixedWaits({ ...spec, stages: withoutFinally(spec.stages) }, uses);
  if (waitsMs <= rtoMs) return problems;
  const message = `is ${formatFieldValue(objectives.rto)}, but the Wait actions that run one after another before the recovery take ${formatDuration(waitsMs)}; shorten them, or raise the objective`;
  return [...problems, warning(`${PATH}.rto`, 'ObjectiveUnreachable', message)];
}

export function checkObjectiveTarget(objectives: ObjectivesSpec, field: 'rto' | 'rpo'): Problem[] {
  const target = objectives[field];
  if (target === undefined || (parseDuration(target) ?? 0) > 0) return [];
  return [
    error(`${PATH}.${field}`, 'InvalidField', `is ${formatFieldValue(target)}; ${POSITIVE_DURATION_RULE}`),
  ];
}

function checkRecoveredAfter({ recoveredAfter, rto }: ObjectivesSpec, stages: readonly Stage[]): Problem[] {
  if (recoveredAfter === undefined) return [];
  const path = `${PATH}.recoveredAfter`;
  const names = stages.map(({ name }) => name);
  if (stages[names.indexOf(recoveredAfter)]?.finally === true) {
    const message = `is ${formatFieldValue(recoveredAfter)}, a finally stage, which also runs without a recovery; name a stage without finally`;
    return [error(path, 'InvalidField', message)];
  }
  if (!names.includes(recoveredAfter)) {
    const message = `is ${formatFieldValue(recoveredAfter)}; must be one of the plan's stages: ${names.join(', ')}`;
    return [error(path, 'InvalidField', message)];
  }
  return rto === undefined ? [warning(path, 'IgnoredField', 'applies only with rto')] : [];
}

function checkLastSyncFrom({ rpo, lastSyncFrom }: ObjectivesSpec): Problem[] {
  const path = `${PATH}.lastSyncFrom`;
  if (lastSyncFrom === undefined) {
    const message =
      'is missing; rpo needs the object and the field that hold the time of the last replication';
    return rpo === undefined ? [] : [error(path, 'InvalidField', message)];
  }
  const problems = checkValueFrom({ name: 'lastSyncFrom', valueFrom: lastSyncFrom }, PATH).map((problem) => ({
    ...problem,
    path: problem.path.replace(`${PATH}.valueFrom`, path),
  }));
  const { target } = lastSyncFrom.manifestRef ?? {};
  problems.push(...checkTargetAuth(target?.auth, `${path}.manifestRef.target.auth`));
  return rpo === undefined ? [...problems, warning(path, 'IgnoredField', 'applies only with rpo')] : problems;
}

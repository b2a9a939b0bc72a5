import { parseDuration } from '../../../../api/core/duration.js';
import type { ObjectivesSpec, ObjectivesStatus } from '../../../../api/plan/schema/objectives.js';
import type { Field } from '../../core/render/fields.js';
import type { Style } from '../../core/render/style.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';

const MAX_SHOWN_SEGMENTS = 10;

/** Summarizes a plan's objectives on one line. */
export function summarizeObjectives({ rto, recoveredAfter, rpo }: ObjectivesSpec = {}): string {
  const until = recoveredAfter === undefined ? '' : ` until stage ${recoveredAfter}`;
  const parts = [
    ...(rto === undefined ? [] : [`RTO ${rto}${until}`]),
    ...(rpo === undefined ? [] : [`RPO ${rpo}`]),
  ];
  return oneLine(parts.join(', '));
}

/** The fields that show a run against its objectives. */
export function listObjectiveFields({ rto, rpo }: ObjectivesStatus = {}, style: Style): Field[] {
  const line = (state: string, text: string): string => {
    const tone =
      state === 'Missed' ? style.bad : ['Met', 'OnTrack'].includes(state) ? style.good : style.warn;
    return `${tone(oneLine(state))}: ${oneLine(text)}`;
  };
  return [
    ['RTO', rto && line(rto.state, describeRecoveryTime(rto))],
    ['RPO', rpo && line(rpo.state, rpo.message ?? `a lag of ${rpo.measured} against ${rpo.target}`)],
  ];
}

function describeRecoveryTime(rto: NonNullable<ObjectivesStatus['rto']>): string {
  const { target, measured, waitingForPeople = '0s', deadline } = rto;
  if (rto.state === 'NotMeasured') return `no recovery ran; the target is ${target}`;
  if (measured === undefined)
    return `not recovered; the target is ${target}${deadline === undefined ? '' : `, until ${deadline}`}`;
  const waiting = waitingForPeople === '0s' ? '' : `, including ${waitingForPeople} of waiting for people`;
  return `recovered in ${measured} against ${target}${waiting}`;
}

/** Renders the longest segments of the critical path, in time order. */
export function describeCriticalPath({ criticalPath = [] }: ObjectivesStatus = {}, style: Style): string[] {
  if (criticalPath.length === 0) return [];
  const msOf = ({ duration }: { duration: string }): number => parseDuration(duration) ?? 0;
  const longest = new Set(criticalPath.toSorted((a, b) => msOf(b) - msOf(a)).slice(0, MAX_SHOWN_SEGMENTS));
  const rows = criticalPath
    .filter((segment) => longest.has(segment))
    .map(({ at = '', name = '(between actions)', duration }) => [duration, at, name].map(oneLine));
  const title =
    longest.size < criticalPath.length ? `Critical path (${longest.size} longest):` : 'Critical path:';
  return [
    '',
    style.dim(title),
    ...renderTextTable(['TIME', 'AT', 'ACTION'], rows).map((line) => `  ${line}`),
  ];
}

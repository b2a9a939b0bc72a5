/** Reads what releases up to 0.2.0 stored only in sentences. The patterns match their wording, so they never change. */
import type { WaitRecord } from '../core/wait.js';
import { findRamenCondition } from './control.js';
import type { DRPlacementControl, RamenCondition } from './types.js';

export function parseLegacyWaits(control: DRPlacementControl): WaitRecord[] {
  const { reason = '', message = '' } = findRamenCondition(control, 'Progressing') ?? {};
  const advice = `${findRamenCondition(control, 'Stuck')?.message ?? ''} ${message}`;
  const requests = advice.match(/(?<= )\d+\/\w+\/(retry|skip)(?= )/g) ?? [];
  const step = /(?:^|\(step )([A-Z]\d+)[:,]/.exec(message)?.[1];
  const isLasting = reason === 'WaitingForOldHome' || requests.length > 0 || message.includes('. To fix: ');
  const [, refusal] = message.split('; the newest spec is refused: ');
  const subjects = [String(control.status?.observedGeneration)];
  return [
    ...(isLasting ? [{ reason, step, requests }] : []),
    ...(refusal === undefined ? [] : [{ reason: 'SpecRefused', subjects, message: refusal }]),
  ];
}

export const findLegacyOutage = (
  { status }: DRPlacementControl,
  primary: string,
): RamenCondition | undefined =>
  status?.conditions?.find(
    ({ message = '' }) =>
      message === `${primary} is unavailable` ||
      message.includes(`is placed on ${primary}, which does not respond`),
  );

/** Reads what releases up to 0.2.0 stored only in sentences. The patterns match their wording, so they never change. */
import type { Condition } from '../core/schema.js';
import type { ActionStatus } from './types.js';

export const parseUnconfirmedStops = (condition: Condition | undefined): { location: string; by: string }[] =>
  [...(condition?.message ?? '').matchAll(/"(.*?)" \(removed by (.*?)\)(?=[,;] )/g)].map(
    ([, location = '', by = '']) => ({ location, by }),
  );

export const isLegacyTimer = ({ type, message = '' }: ActionStatus): boolean =>
  type === 'Wait' && message.startsWith('waited ');

/** The recorded plan of annotation `D/plan` (P4.1). */
import { isObject, parseJson } from '../../api/core/json.js';
import type { RecordedPlan } from '../../workflows/placement/contract.js';

/** Larger was not written by Drover. */
const MAX_BYTES = 4096;
const MAX_NUMBER = 2 ** 31;

/** What activities read of it. */
export interface ReadPlan extends Pick<RecordedPlan, 'uid' | 'generation' | 'clusters' | 'done'> {
  action: string;
  home: string;
  target: string;
}

/** Reads a recorded plan; undefined for one that is missing, cut, or no plan. */
export function readPlan(text: string | undefined): ReadPlan | undefined {
  if (text === undefined || Buffer.byteLength(text) > MAX_BYTES) return undefined;
  const value = parseJson(text);
  if (!isObject(value)) return undefined;
  const { uid, generation, clusters, done, action = '', home = '', target = '' } = value;
  if (typeof uid !== 'string' || typeof generation !== 'number' || generation > MAX_NUMBER) return undefined;
  const [first, second] = Array.isArray(clusters) ? (clusters as unknown[]) : [];
  if (typeof first !== 'string' || typeof second !== 'string') return undefined;
  return {
    ...{ uid, generation, clusters: [first, second] },
    ...{ action: String(action), home: String(home), target: String(target) },
    ...(typeof done === 'string' && { done: done as NonNullable<RecordedPlan['done']> }),
  };
}

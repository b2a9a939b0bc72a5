/** Decides which of the differences that a refresh found are drift (T13.3). */
import { createHash } from 'node:crypto';
import type { Redactor } from '../../core/redact.js';
import { redactAddress, type PlanFacts } from './facts.js';
import { withoutIgnored } from './drift-ignore.js';
import type { EngineOptions } from '../engine/options.js';

/** Byte offsets in the plan JSON. `end` is exclusive. */
export interface ByteRange {
  start: number;
  end: number;
}

/** An entry of a plan's `resource_drift`. Its values can be large, so only their positions are kept. */
export interface RefreshedResource {
  address: string;
  before?: ByteRange;
  after?: ByteRange;
}

export interface FoundDrift extends Pick<PlanFacts, 'drifted' | 'driftedCount'> {
  /** Identifies all drifted resources and their values. Secrets could be guessed from it, so it is never shown. */
  fingerprint: string;
}

const MAX_DRIFTED = 50;

/** @param readText reads a part of the plan JSON */
export async function findDrift(
  refreshed: readonly RefreshedResource[],
  {
    readText,
    redact,
    ignored,
  }: {
    ignored?: EngineOptions['driftIgnore'];
    readText: (range: ByteRange) => Promise<string>;
    redact: Redactor;
  },
): Promise<FoundDrift> {
  const digestOf = async (address: string, range: ByteRange | undefined): Promise<string> =>
    sha256(
      range === undefined
        ? 'null'
        : replaceEmptyWithNull(withoutIgnored(await readText(range), address, ignored)),
    );
  const drifted: { address: string; value: string }[] = [];
  for (const { address, before, after } of refreshed) {
    const value = await digestOf(address, after);
    if (value !== (await digestOf(address, before))) drifted.push({ address, value });
  }
  return {
    drifted: drifted.slice(0, MAX_DRIFTED).map(({ address }) => redactAddress(address, redact)),
    driftedCount: drifted.length,
    fingerprint: sha256(JSON.stringify(drifted.map(({ address, value }) => `${address} ${value}`).sort())),
  };
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/** An escape sequence, an empty string, list or map, or a quote. In valid JSON, no string starts where one ends. */
const TOKEN = /\\.|""|"|\[\]|\{\}/g;

/**
 * Many providers store null for an unset attribute, and then read it back as `""`, `[]` or `{}`. A new key of a map
 * remains a difference even if its value is empty. Engines write compact JSON with sorted keys, so values are compared
 * as text, which keeps large numbers exact (T8.5).
 */
export function replaceEmptyWithNull(json: string): string {
  let isInString = false;
  return json.replace(TOKEN, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token === '"' ? token : 'null';
  });
}

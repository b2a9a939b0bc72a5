/** Parses the manual requests in the `resolve` and `abandon` annotations (P11.3, P12.3, P13.2). */
import { PLACEMENT_ANNOTATIONS } from './names.js';
import type { RecordedPlan } from './recorded-plan.js';
import { outlineOf } from './steps.js';
import { isObject, parseJson } from '../core/json.js';

/** A request for the workflow. */
export type PlacementStepRequest =
  | { verb: 'retry' | 'skip'; plan: number; /** Such as `F5`, or `pause`. */ step: string }
  | { verb: 'acceptLoss'; /** The generation of the spec that requests the move. */ generation: number }
  | { verb: 'abandon'; /** A cluster, or `plan`. */ what: string; acceptsLoss?: true };

/**
 * A parsed request. `adopt` is handled by the bridge, which starts the next epoch in the Temporal service it is
 * connected to.
 */
export type ParsedPlacementRequest =
  | PlacementStepRequest
  | { verb: 'adopt' }
  | { verb: 'malformed'; message: string };

/** The value of `abandon` that also gives up the last copy of the data (P12.8). */
export const formatAbandonWithLoss = (cluster: string): string => `${cluster}/accept-loss`;

/** Parses the value of the `resolve` or `abandon` annotation. */
export function parsePlacementRequest({
  verb,
  text,
}: {
  verb: string;
  text: string;
}): ParsedPlacementRequest {
  const malformed = (annotation: string, allowed: string): ParsedPlacementRequest => ({
    verb: 'malformed',
    message: `annotation ${annotation} is ${JSON.stringify(text.slice(0, 80))}; allowed: ${allowed}`,
  });
  if (verb === 'abandon') {
    const [, what, consent] = /^([a-z0-9][-a-z0-9.]{0,252})(\/accept-loss)?$/.exec(text) ?? [];
    return what === undefined
      ? malformed(PLACEMENT_ANNOTATIONS.abandon, 'the name of a cluster, or plan, or CLUSTER/accept-loss')
      : { verb, what, ...(consent !== undefined && { acceptsLoss: true }) };
  }
  if (text === 'adopt') return { verb: 'adopt' };
  const [, generation] = /^accept-loss\/(\d{1,9})$/.exec(text) ?? [];
  if (generation !== undefined) return { verb: 'acceptLoss', generation: Number(generation) };
  const [, plan, step, how] = /^(\d{1,9})\/([A-Z][0-9H]{1,2}|pause)\/(retry|skip)$/.exec(text) ?? [];
  return step === undefined
    ? malformed(
        PLACEMENT_ANNOTATIONS.resolve,
        'PLAN/STEP/retry or PLAN/STEP/skip, such as 3/F5/retry, or adopt, or accept-loss/GENERATION',
      )
    : { verb: how === 'skip' ? 'skip' : 'retry', plan: Number(plan), step };
}

/** The values of `resolve` that any stuck step accepts. Only the final sync sends the last writes to VolSync claims. */
export function listStepRequests({ plan, volSync }: RecordedPlan, step: string): string[] {
  const { skippable, runsFinalSync } = outlineOf(step);
  const verbs = skippable && !(runsFinalSync && volSync) ? ['retry', 'skip'] : ['retry'];
  return verbs.map((verb) => `${plan}/${step}/${verb}`);
}

/** A move that has not begun, and that its requester may no longer want (P9.5, P9.6). */
export interface StaleRequest {
  move: string;
  cause: 'wait' | 'apply' | 'abandon';
  /** The request time that the object had then. Only a later one renews the request. */
  requestedAt?: string | undefined;
  /** Its source was seen to be healthy, so it waits for a new request whatever happens to that cluster. */
  isHeld?: true;
}

export const formatMoveKey = (action: string | undefined, cluster: string | undefined): string =>
  `${action}/${cluster}`;

export function parseStaleRequest(text = ''): StaleRequest | undefined {
  const value = parseJson(text);
  return isObject(value) &&
    typeof value.move === 'string' &&
    ['wait', 'apply', 'abandon'].includes(value.cause as string)
    ? (value as unknown as StaleRequest)
    : undefined;
}

/**
 * Where the value of a field comes from. A field without an entry was set directly, as by a patch or the CLI.
 * - `Manifest`: a manifest that requests a move.
 * - `Leftover`: a manifest without an action, which cannot mean to request one.
 */
export type MoveOrigins = Partial<
  Record<'action' | 'failoverCluster' | 'preferredCluster' | 'dryRun', 'Manifest' | 'Leftover'>
>;

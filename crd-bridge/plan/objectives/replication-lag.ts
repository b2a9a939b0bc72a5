/** Reads how old a plan's last replication is (O6.1). */
import { errorMessage } from '../../../api/core/errors.js';
import { cutText, printable } from '../../../api/core/text.js';
import { quoteLiveValue } from '../../../api/plan/quote-live-value.js';
import { formatMeasured, isWithinTarget } from '../../../api/plan/objectives/measured.js';
import type { ObjectivesStatus } from '../../../api/plan/schema/objectives.js';
import { mergeStageParameters } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { renderString } from '../../../api/plan/template/render.js';
import type { ManifestRef } from '../../../api/plan/template/value-from.js';
import { lookUpEveryValue, lookUpValue, type FoundValue } from '../start/look-up-value.js';
import type { ResolveContext } from '../start/resolve-values.js';

export type RpoStatus = NonNullable<ObjectivesStatus['rpo']>;

const LOOKUP_MS = 2000;
/** The clock of the replication's controller may be this far ahead of the API server's. */
const MAX_SKEW_MS = 60_000;
const FIELD = 'spec.objectives.lastSyncFrom';
const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;
/** The lookup's advice about parameters and starts does not apply here. */
const ADVICE_FOR_PARAMETERS = /; nothing was started$|, or set the parameter in the execution$/;

/**
 * Compares the replication lag with the plan's `rpo`. Never rejects: a lookup that fails or takes more than two seconds
 * leaves the lag unknown.
 *
 * @returns undefined if the plan has no `rpo`
 */
export async function readReplicationLag(
  snapshot: Snapshot,
  context: ResolveContext,
): Promise<RpoStatus | undefined> {
  const { rpo: target, lastSyncFrom } = snapshot.plan.spec.objectives ?? {};
  const ref = lastSyncFrom?.manifestRef;
  if (target === undefined || ref === undefined) return undefined;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(reject, LOOKUP_MS, new Error(`${FIELD}: no response within ${LOOKUP_MS / 1000}s`));
  });
  try {
    const found = await Promise.race([lookUpTimes(ref, snapshot, context), late]);
    return compareLags(
      found.map((one) => toLagMs(one, ref.kind, context.kube.now())),
      target,
      ref,
    );
  } catch (error) {
    const message = printable(errorMessage(error)).replace(ADVICE_FOR_PARAMETERS, '');
    return { target, state: 'Unknown', message: cutText(message, 1000, '…') };
  } finally {
    clearTimeout(timer);
  }
}

/** @returns undefined unless the data is known to be older than the RPO */
export const describeStaleData = (rpo: RpoStatus | undefined): string | undefined =>
  rpo?.state === 'Missed'
    ? `the last replication is ${rpo.measured} old, but the RPO is ${rpo.target}, so newer data would be lost`
    : undefined;

/** Without `select`, several matches may be the parts of one service or its successive backups, so they must agree. */
function compareLags(lags: readonly number[], target: string, { select }: ManifestRef): RpoStatus {
  const [best, measured] = [formatMeasured(Math.min(...lags)), formatMeasured(Math.max(...lags))];
  if (isWithinTarget(measured, target)) return { target, measured, state: 'Met' };
  if (select === 'All' || !isWithinTarget(best, target)) return { target, measured, state: 'Missed' };
  const message = `${FIELD}: its ${lags.length} matches are between ${best} and ${measured} old; set select to All for the worst, or to Last for the newest object`;
  return { target, state: 'Unknown', message };
}

async function lookUpTimes(
  ref: ManifestRef,
  snapshot: Snapshot,
  context: ResolveContext,
): Promise<FoundValue[]> {
  const scope = {
    params: mergeStageParameters(snapshot).values,
    planName: snapshot.plan.name,
    executionName: context.executionName,
    operation: snapshot.operation,
    outputs: {},
  };
  const render = (template = ''): string => renderString(template, scope).trim();
  const rendered = {
    ...ref,
    namespace: render(ref.namespace) || context.namespace,
    name: render(ref.name),
    labelSelector: render(ref.labelSelector),
  };
  return (ref.select ?? 'All') === 'All'
    ? lookUpEveryValue(rendered, context, FIELD)
    : [await lookUpValue(rendered, context, FIELD)];
}

function toLagMs({ value, source }: FoundValue, kind: string, now: number): number {
  const lagMs = now - (RFC_3339.test(String(value)) ? Date.parse(String(value)) : NaN);
  if (lagMs >= -MAX_SKEW_MS) return Math.max(0, lagMs);
  throw new Error(
    `${FIELD}: ${source.from} is ${quoteLiveValue(value, { kind })}; must be a time in the past, such as 2026-03-01T02:00:00Z`,
  );
}

/** Reads how old a plan's last replication is (O6.1). */
import { errorMessage } from '../../api/core/errors.js';
import { cutText, printable } from '../../api/core/text.js';
import { judgeLag, parseSyncTime, SYNC_TIME_RULE, type LagRequest } from '../../api/plan/objectives/lag.js';
import { quoteLiveValue } from '../../api/plan/quote-live-value.js';
import type { LastSyncRef, RpoStatus } from '../../api/plan/schema/objectives.js';
import { mergeStageParameters } from '../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../api/plan/snapshot/snapshot-types.js';
import { renderString } from '../../api/plan/template/render.js';
import { lookUpEveryValue, lookUpValue, type LookupContext } from './look-up-value.js';

export interface LagContext extends LookupContext {
  /** The default namespace of the reference. */
  namespace: string;
  executionName: string;
  /** The bridge cannot reach a target, and has a worker read it. */
  measureAtTarget: (request: LagRequest, limitMs: number) => Promise<RpoStatus>;
}

const LOOKUP_MS = { own: 2000, target: 5000 };
const FIELD = 'spec.objectives.lastSyncFrom';
/** The lookup's advice about parameters and starts does not apply here. */
const ADVICE_FOR_PARAMETERS = /; nothing was started$|, or set the parameter in the execution$/;

export function toUnknownLag(target: string, error: unknown): RpoStatus {
  const message = printable(errorMessage(error)).replace(ADVICE_FOR_PARAMETERS, '');
  return { target, state: 'Unknown', message: cutText(message, 1000, '…') };
}

/**
 * Compares the replication lag with the plan's `rpo`. Never rejects: a lookup that fails or takes too long leaves the lag
 * unknown.
 *
 * @returns undefined if the plan has no `rpo`
 */
export async function readReplicationLag(
  snapshot: Snapshot,
  context: LagContext,
): Promise<RpoStatus | undefined> {
  const { rpo, lastSyncFrom } = snapshot.plan.spec.objectives ?? {};
  const ref = lastSyncFrom?.manifestRef;
  if (rpo === undefined || ref === undefined) return undefined;
  const limitMs = LOOKUP_MS[ref.target === undefined ? 'own' : 'target'];
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(reject, limitMs, new Error(`${FIELD}: no response within ${limitMs / 1000}s`));
  });
  try {
    const request = { ref: renderRef(ref, snapshot, context), rpo };
    return await Promise.race([
      ref.target === undefined ? measureLag(request, context) : context.measureAtTarget(request, limitMs),
      late,
    ]);
  } catch (error) {
    return toUnknownLag(rpo, error);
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
export async function measureLag({ ref, rpo }: LagRequest, context: LookupContext): Promise<RpoStatus> {
  const found =
    (ref.select ?? 'All') === 'All'
      ? await lookUpEveryValue(ref, context, FIELD)
      : [await lookUpValue(ref, context, FIELD)];
  const now = context.kube.now();
  const lags = found.map(({ value, source }) => {
    const time = parseSyncTime(value, now);
    if (time !== undefined) return now - time;
    throw new Error(
      `${FIELD}: ${source.from} is ${quoteLiveValue(value, { kind: ref.kind })}; ${SYNC_TIME_RULE}`,
    );
  });
  const [best, worst] = [judgeLag(Math.min(...lags), rpo), judgeLag(Math.max(...lags), rpo)];
  if (ref.select === 'All' || best.state === worst.state) return worst;
  const message = `${FIELD}: its ${lags.length} matches are between ${best.measured} and ${worst.measured} old; set select to All for the worst, or to Last for the newest object`;
  return { target: rpo, state: 'Unknown', message };
}

function renderRef({ target, ...ref }: LastSyncRef, snapshot: Snapshot, context: LagContext): LastSyncRef {
  const scope = {
    params: mergeStageParameters(snapshot).values,
    planName: snapshot.plan.name,
    executionName: context.executionName,
    operation: snapshot.operation,
    outputs: {},
  };
  const render = (template = ''): string => renderString(template, scope).trim();
  return {
    ...ref,
    namespace: render(ref.namespace) || context.namespace,
    name: render(ref.name),
    labelSelector: render(ref.labelSelector),
    target: target && {
      ...target,
      kubeconfigSecretRef: { ...target.kubeconfigSecretRef, name: render(target.kubeconfigSecretRef.name) },
    },
  };
}

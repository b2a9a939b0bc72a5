import { formatDuration } from '../../../../api/core/duration.js';
import { isObject } from '../../../../api/core/json.js';
import { asWarning } from '../../../../api/core/warning.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { watchObjectsUntil } from '../../objects/observe.js';
import { APPS, checkClusternetKind } from './clusternet.js';
import { renderHelmChartSpec } from '../../../../api/plan/actions/clusternet-body.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { FINALIZER_WAIT_MS, isAutomaticUndo } from '../objects/object-action.js';
import type { ObjectHandlerOptions } from '../objects/object-action.js';
import type { PerformedTasks } from '../objects/object-perform.js';
import {
  createObjectHandler,
  invalidSpecRefusal,
  joinNotes,
  singleReferenceOutputs,
  succeededWithNotes,
} from '../objects/object-handler.js';
import type { ObjectHandler } from '../objects/object-handler.js';
import type { ObjectPlan, RenderedPlan } from '../objects/object-handler.js';
import { getObjectIfServed } from '../../objects/objects.js';
import { renderObjectOperation } from '../objects/operations.js';

/** Required fields of a complete HelmChart. */
const REQUIRED_FIELDS = ['repo', 'chart', 'targetNamespace'] as const;
/** An attempt stops this long before its deadline, so that it can still report what it was waiting for. */
const MARGIN_MS = 1500;
/** After a change to an existing chart, its phase is trusted only once the object has been unchanged for this long. */
const QUIET_MS = 2000;
const RECHECK_MS = 500;

interface Plan extends ObjectPlan {
  /** The object before the write. */
  former: KubeObject | undefined;
}

/**
 * Handles HelmChart actions, which manage the charts that Subscriptions deploy (HelmChartAction in
 * bcs-drplan-controller). With `waitReady`, the action waits until Clusternet has found the chart in its repository. A
 * chart that is not found is not deployed, and only an Event reports that. Clusternet keeps a deleted chart while a
 * Subscription still references it. The delete then times out and reports why.
 */
export function createHelmChartHandler(options: Partial<ObjectHandlerOptions> = {}): ObjectHandler {
  const bounds = { finalizerWaitMs: options.finalizerWaitMs ?? FINALIZER_WAIT_MS };
  const handler = createObjectHandler<Plan>(
    { render, outputsOf: () => singleReferenceOutputs('helmChartRef'), conclude },
    bounds,
  );
  return {
    ...handler,
    async settle(attempt) {
      const settled = await handler.settle(attempt);
      const uid = settled.kind === 'succeeded' ? settled.outputs?.helmChartRef?.uid : undefined;
      if (settled.kind !== 'succeeded' || isAutomaticUndo(attempt) || attempt.action.waitReady !== true) {
        return settled;
      }
      const plan = await render(attempt);
      const [task] = plan.ok ? plan.tasks : [];
      if (uid === undefined || task === undefined || task.operation === 'Delete') return settled;
      const found = await getObjectIfServed(attempt.kube, keyOf(task.object), attempt.signal);
      if (phaseOf(found) === 'Found') return settled;
      return {
        kind: 'failed',
        reason: 'NotReady',
        message: `${describeKey(keyOf(task.object))} was written, but Clusternet has not found the chart${formatReason(found)}`,
        effect: 'Done',
        ...(settled.outputs !== undefined && { outputs: settled.outputs }),
      };
    },
  };
}

async function render({ action, scope, kube, signal }: Attempt): Promise<RenderedPlan<Plan>> {
  const block = action.helmChart;
  if (block === undefined) {
    return invalidSpecRefusal(
      `action "${action.name}" has no "helmChart" block; specify the HelmChart to change`,
    );
  }
  const named = renderObjectOperation('HelmChart', block.operation, scope);
  if (!named.ok) return named;
  const { operation } = named;
  const body = renderHelmChartSpec(block, scope);
  if (!body.ok) return body;
  const { spec } = body;
  if (operation === 'Create' || operation === 'Apply') {
    const missing = REQUIRED_FIELDS.find((field) => typeof spec[field] !== 'string' || spec[field] === '');
    if (missing !== undefined) {
      return invalidSpecRefusal(
        `spec.${missing} is missing; a HelmChart needs ${REQUIRED_FIELDS.join(', ')}`,
      );
    }
  }
  const missing = await checkClusternetKind(kube, 'HelmChart');
  if (missing !== undefined) return { ok: false, ...missing };
  const object: KubeObject = {
    apiVersion: APPS,
    kind: 'HelmChart',
    metadata: { name: renderString(block.name, scope), namespace: renderString(block.namespace, scope) },
    ...(operation !== 'Delete' && { spec }),
  };
  const former = operation === 'Create' ? undefined : await getObjectIfServed(kube, keyOf(object), signal);
  return { ok: true, tasks: [{ operation, object }], former };
}

async function conclude(
  { tasks: [task], former }: Plan,
  performed: PerformedTasks,
  attempt: Attempt,
): Promise<AttemptResult> {
  const [effect] = performed.effects;
  if (task === undefined || effect === undefined || task.operation === 'Delete') {
    return succeededWithNotes(performed, [performed.notes]);
  }
  if (attempt.action.waitReady !== true) {
    const warning =
      phaseOf(effect.stored) === 'NotFound'
        ? asWarning('ChartNotFound', `Clusternet has not found the chart${formatReason(effect.stored)}`)
        : undefined;
    return succeededWithNotes(performed, [performed.notes, warning]);
  }
  const started = Date.now();
  let seen: ChartObservation;
  try {
    seen = await awaitChart(attempt, keyOf(task.object), { uid: effect.reference.uid, former });
  } catch (error) {
    if (!attempt.signal.aborted) throw error;
    return {
      kind: 'interrupted',
      outputs: performed.outputs,
      effect: 'Done',
      message: 'waited for Clusternet to find the chart',
    };
  }
  const shown = describeKey(keyOf(task.object));
  const { outputs, notes } = performed;
  switch (seen.found) {
    case 'Found':
      return succeededWithNotes(performed, [notes, 'Clusternet has found the chart']);
    case 'gone':
      return {
        kind: 'failed',
        reason: 'Replaced',
        message: `${shown} was deleted by another client during the wait`,
        outputs,
        effect: 'Done',
      };
    case 'NotFound':
    case undefined: {
      const waited = formatDuration(Date.now() - started);
      const message = `${shown} was written, but after ${waited} Clusternet has not found the chart${formatReason(seen.last)}`;
      return {
        kind: 'retry',
        reason: seen.found === undefined ? 'NotReady' : 'ChartNotFound',
        message: joinNotes([message, notes]) ?? '',
        outputs,
        round: 'Unclear',
        effect: 'Done',
      };
    }
  }
}

/** The chart status reported by Clusternet. */
interface ChartObservation {
  /** `gone`: the chart was deleted or recreated. Undefined: no result yet. */
  found: 'Found' | 'NotFound' | 'gone' | undefined;
  /** The last observed object. */
  last: KubeObject | undefined;
}

/**
 * Waits until Clusternet has looked up a chart. A phase that may predate the write is trusted only after a quiet
 * period.
 */
async function awaitChart(
  attempt: Attempt,
  key: ObjectKey,
  { uid, former }: { uid: string | undefined; former: KubeObject | undefined },
): Promise<ChartObservation> {
  const isFresh = former === undefined || former.metadata.uid !== uid;
  const started = Date.now();
  let last: KubeObject | undefined;
  let version = '';
  let since = started;
  const found = await watchObjectsUntil(
    attempt.kube,
    { chart: key },
    ({ chart: [chart] }) => {
      if (chart?.metadata.uid !== uid) return 'gone';
      last = chart;
      if (version !== chart?.metadata.resourceVersion) {
        version = chart?.metadata.resourceVersion ?? '';
        since = Date.now();
      }
      const phase = phaseOf(chart);
      if (phase !== 'Found' && phase !== 'NotFound') return undefined;
      const isStable = isFresh || Date.now() - since >= QUIET_MS;
      return isStable ? phase : undefined;
    },
    {
      signal: attempt.signal,
      timeoutMs: attempt.deadline - started - MARGIN_MS,
      recheckMs: RECHECK_MS,
    },
  );
  return { found, last };
}

const statusOf = (chart: KubeObject | null | undefined): Record<string, unknown> =>
  isObject(chart?.status) ? chart.status : {};

const phaseOf = (chart: KubeObject | null | undefined): unknown => statusOf(chart).phase;

function formatReason(chart: KubeObject | null | undefined): string {
  const { reason } = statusOf(chart);
  return typeof reason === 'string' && reason !== '' ? `: ${reason}` : '';
}

/** Reads the objects that actions have written, and compares them with the records (S14.2). It changes nothing. */
import { formatDuration } from '../../../api/core/duration.js';
import { errorMessage } from '../../../api/core/errors.js';
import { truncateWithEllipsis } from '../../../api/core/text.js';
import { resolveActionScope } from '../../../api/plan/actions/action-scope.js';
import { renderString } from '../../../api/plan/template/render.js';
import { notChecked, toReadings } from '../../../api/plan/read-back/readings.js';
import type { Comparison, Reading, WritingAction } from '../../../api/plan/read-back/types.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import { writesToOwnCluster } from '../../../api/plan/undo/other-cluster.js';
import { describeKey } from '../../../kube/object.js';
import { mapWithLimit, forEachWithLimit } from '../../../runtime/concurrency.js';
import { effectOwnerOf } from '../../../workflows/plan/contract.js';
import type { ReadBackInput, SiteReadings } from '../../../workflows/plan/contract/read-back.js';
import { findCreatingDrill } from '../actions/objects/drill-objects.js';
import type { LossCheck } from '../actions/objects/losses/check.js';
import type { SnapshotStore } from '../attempt/snapshots.js';
import { getObjectIfServed } from '../objects/objects.js';
import type { PriorState, PriorStore } from '../objects/prior.js';
import { mayScaleToZero } from './autoscalers.js';
import {
  compareWithFound,
  compareWithPrior,
  compareWithWritten,
  mayFence,
  isTransient,
  isUnrepeatable,
  replicasOf,
} from './compare.js';
import { findUndeployedCause, isSubscription } from './undeployed.js';
import { listRecordedWrites } from './recorded-write.js';
import type { LiveObject, RecordedWrite } from './recorded-write.js';
import { createClusterOpener, NotReadable } from './targets.js';
import type { ActionCluster, OpenCluster, TargetDeps } from './targets.js';
import { forecastLosses, forecastUndos } from './undo-forecast.js';
import { isNamespace } from '../../../api/plan/undo/contents.js';
import type { EgressPolicy } from '../../core/egress.js';
import { compareWithLive, describeObject, repeatCheck } from './live-site.js';
import { probeTarget } from './probe.js';
import { isStopped } from '../../../api/plan/effects/stops.js';

export interface ReadBackDeps extends TargetDeps {
  snapshots: SnapshotStore;
  priors: PriorStore;
  egress: EgressPolicy;
}

/** An action with its records. One of another site has no cluster, because only that site's workers may connect. */
type LoadedAction = { source: WritingAction; site: string | undefined } & (
  | { cluster: ActionCluster; writes: RecordedWrite[]; readings: Reading[] }
  | { cause: string; silentHost: string | undefined }
);

const COMPARE = {
  written: compareWithWritten,
  prior: compareWithPrior,
  found: compareWithFound,
  live: compareWithLive,
};
const CONCURRENCY = 8;
const MAX_CAUSE_CHARACTERS = 300;

/** Every action is reported by the workers of its own site, and an object is compared with the writes of one site. */
export async function readBack(
  input: ReadBackInput,
  site: string | undefined,
  deps: ReadBackDeps,
): Promise<SiteReadings> {
  const signal = AbortSignal.timeout(input.limitMs);
  const explain = (error: unknown): string =>
    signal.aborted
      ? `the check did not get to it within ${formatDuration(input.limitMs)}`
      : truncateWithEllipsis(errorMessage(error), MAX_CAUSE_CHARACTERS);
  const context = {
    ...deps,
    input,
    site,
    signal,
    explain,
    open: createClusterOpener(input, signal, deps),
    accepted: new Map(),
  };

  const loaded = new Map<WritingAction, LoadedAction>();
  await forEachWithLimit(input.actions, CONCURRENCY, async (source) => {
    loaded.set(source, await loadAction(source, context));
  });
  const actions = input.actions.flatMap((source) => loaded.get(source) ?? []);
  const listUnread = (of: string | undefined): Reading[] =>
    actions.flatMap((one) =>
      'cause' in one && one.site === of && one.source.isEarlierAttempt !== true
        ? { ...notChecked(one.source, one.cause), ...(one.source.isProbe && { cluster: one.silentHost }) }
        : [],
    );

  const readings = [...listUnread(site), ...actions.flatMap((one) => ('writes' in one ? one.readings : []))];
  const deletesNamespace = actions.some(
    (one) => 'writes' in one && one.writes.some(({ kind, key }) => kind === 'Deleted' && isNamespace(key)),
  );
  const groups = groupByObject(actions).filter(
    (group) => !deletesNamespace || !isDeletedWithNamespace(group, actions),
  );
  await forEachWithLimit(groups, CONCURRENCY, async (group) => {
    readings.push(...(await readObject(group, context)));
  });
  const sites = site === undefined ? new Set(actions.flatMap((one) => one.site ?? [])) : [];
  const elsewhere = [...sites].map((name) => ({ site: name, readings: toReadings(listUnread(name)) }));
  return { site, readings: toReadings(readings), elsewhere };
}

interface Context extends ReadBackDeps {
  input: ReadBackInput;
  site: string | undefined;
  signal: AbortSignal;
  explain: (error: unknown) => string;
  open: OpenCluster;
  /** The rendered `accept` of each action that has one. */
  accepted: Map<WritingAction, string[]>;
}

async function loadAction(source: WritingAction, context: Context): Promise<LoadedAction> {
  let site: string | undefined;
  try {
    context.signal.throwIfAborted();
    const given = context.input.runs.find(({ name }) => name === source.execution);
    const at = { stage: -1, workflow: -1, action: -1, ...parsePosition(source.at) };
    if (given === undefined) throw new NotReadable('its run is unknown');
    const snapshot = await context.snapshots.read(given.snapshot);
    const body = resolveBody(snapshot, at);
    site = body.action.site?.name;
    if (site !== context.site) throw new NotReadable(`no worker of site "${site}" has answered`);
    if (source.ranIn !== undefined && writesToOwnCluster(body.action))
      throw new NotReadable(`its objects are in cluster ${source.ranIn}, which Drover has left`);
    const run = {
      ...given,
      serviceAccountName: snapshot.plan.spec.serviceAccountName ?? given.serviceAccountName,
    };
    const { name, uid } = effectOwnerOf(run);
    const owner = { namespace: run.namespace, execution: { name, uid }, at };
    const found = source.priorRef && (await context.priors.find(owner, source.priorRef, { byDigest: true }));
    if (found?.ok === false) throw new NotReadable(`its prior state cannot be read (${found.reason})`);
    if (source.isProbe === true || source.isCheck === true) {
      const cluster = await context.open(run, source, body);
      const isLive = context.input.expects === 'live';
      const isAccepted = !isLive && body.action.accept?.includes('TargetGivenUp') === true;
      if (source.isProbe === true && !isAccepted)
        await probeTarget({ run, source, body, moves: found?.state }, cluster, context);
      const reading: Reading = {
        execution: source.execution,
        at: source.at,
        name: source.name,
        result: 'Holds',
        cluster: cluster.host || undefined,
        ...(source.isCheck && (await repeatCheck({ run, source, body }, cluster, context))),
      };
      return { source, site, writes: [], cluster, readings: isLive ? [reading] : [] };
    }
    if (context.input.isPreview === true && body.action.accept !== undefined) {
      const view = {
        run,
        direction: 'forward',
        outputs: {},
        phases: {},
        overrides: source.overrides,
      } as const;
      const { scope } = resolveActionScope(view, { ...body, passed: undefined });
      // An entry that needs an output matches nothing here, so the forecast keeps its object.
      const render = (entry: string): string => renderString(entry, { ...scope, outputStandIn: '?' });
      context.accepted.set(source, body.action.accept.map(render));
    }
    const writes = listRecordedWrites(source, body.action, found?.state);
    const cluster = await context.open(run, source, body);
    return {
      source,
      site,
      writes,
      cluster,
      readings: await readMissing(source, found?.state, cluster, context),
    };
  } catch (error) {
    const silentHost = error instanceof NotReadable ? error.silentHost : undefined;
    return { source, site, cause: context.explain(error), silentHost };
  }
}

/** What a Start did not find ends the recovery, but only once the run has done all else, and until it runs (S18.6). */
function readMissing(
  source: WritingAction,
  state: PriorState | undefined,
  cluster: ActionCluster,
  { input, explain }: Context,
): Promise<Reading[]> {
  const isInEffect =
    input.expects === 'written' &&
    input.isPreview !== true &&
    (source.isUndone ?? source.isEarlierAttempt) !== true;
  const missing = isInEffect ? (state?.documents ?? []).filter(({ isMissing }) => isMissing) : [];
  return mapWithLimit(missing, CONCURRENCY, async ({ key }): Promise<Reading> => {
    const { execution, at, name } = source;
    const named = { execution, at, name, object: describeObject(key, cluster) };
    try {
      const found = await cluster.read((kube, signal) => getObjectIfServed(kube, key, signal));
      if (found !== undefined && !isStopped(found)) return { ...named, result: 'Ignored' };
      const detail = `the inventory has it, and it is not ${found === undefined ? 'deployed' : 'started'}`;
      return {
        ...named,
        result: 'Undone',
        detail,
        endsRecovery: true,
        isPartial: true,
        isUndeployed: found === undefined || undefined,
      };
    } catch (error) {
      return notChecked(source, explain(error), named.object);
    }
  });
}

interface ObjectWrites {
  cluster: ActionCluster;
  writes: [RecordedWrite, ...RecordedWrite[]];
}

function groupByObject(actions: readonly LoadedAction[]): ObjectWrites[] {
  const groups = new Map<string, ObjectWrites>();
  for (const { cluster, writes } of actions.filter((action) => 'writes' in action))
    for (const write of writes) {
      const group = write.key.apiVersion.split('/').at(-2);
      const id = `${cluster.host} ${group} ${describeKey(write.key)}`;
      const known = groups.get(id);
      groups.set(id, { cluster, writes: known === undefined ? [write] : [...known.writes, write] });
    }
  return [...groups.values()].filter(({ writes }) =>
    writes.some(({ source }) => source.isEarlierAttempt !== true),
  );
}

/** Whether the run itself has deleted the object's Namespace after its last write. */
const isDeletedWithNamespace = (
  { cluster, writes }: ObjectWrites,
  actions: readonly LoadedAction[],
): boolean =>
  actions
    .slice(actions.findIndex(({ source }) => source === writes.at(-1)?.source))
    .flatMap((action) => ('writes' in action && action.cluster.host === cluster.host ? action.writes : []))
    .some(({ kind, key }) => kind === 'Deleted' && isNamespace(key) && key.name === writes[0].key.namespace);

const isOfDrill = ({ source }: RecordedWrite, { input: { runs } }: Context): boolean =>
  runs.some(({ name, fence }) => name === source.execution && fence !== undefined);

/** The consent that the plan gives. A revert can add its own. */
function describeConsent(
  write: RecordedWrite,
  cluster: ActionCluster,
  context: Context,
): Omit<LossCheck, 'kube' | 'signal'> {
  const { action, source } = write;
  const {
    input: { runs },
    accepted,
  } = context;
  const isDrill = isOfDrill(write, context);
  return {
    accepted: new Set(accepted.get(source)),
    dropsClaims: action.resource?.keepClaims === false,
    isDrills: (object) => isDrill && findCreatingDrill(object) !== undefined,
    undo: {
      ownUids: runs.map((run) => effectOwnerOf(run).uid),
      recorded: source.contents,
      isRemote: cluster.host !== '',
      overwrites: action.resource?.onConflict === 'Overwrite',
    },
  };
}

/** Adds what only other objects can show: that a zero is an autoscaler's, or that a Subscription is not deployed. */
async function compareInEffect(
  { cluster, writes }: ObjectWrites,
  live: LiveObject | undefined,
  { signal, explain }: Context,
): Promise<Comparison[]> {
  let comparisons = compareWithWritten(writes, live);
  const isUndone = comparisons.some(({ result }) => result === 'Undone');
  if (live !== undefined && isUndone && (replicasOf(live.scale ?? live.object) ?? 0) === 0) {
    const scalesToZero =
      comparisons.some(({ endsRecovery }) => endsRecovery) &&
      (await cluster.read((kube, bounded) => mayScaleToZero(kube, live.object, bounded)));
    if (scalesToZero) comparisons = compareWithWritten(writes, { ...live, scalesToZero });
  }
  const last = writes.at(-1) ?? writes[0];
  const isMeantToRun = !isUndone && last.kind !== 'Deleted' && !isTransient(last);
  if (live !== undefined && isSubscription(live.object) && isMeantToRun) {
    const finding = await findUndeployedCause(cluster, live.object, signal).then(
      (cause): Comparison | undefined =>
        cause === undefined
          ? undefined
          : {
              result: 'Undone',
              detail: truncateWithEllipsis(`it is not deployed, because ${cause}`, MAX_CAUSE_CHARACTERS),
              endsRecovery: true,
              isUndeployed: true,
              isPartial: true,
            },
      (error: unknown): Comparison => ({ result: 'NotChecked', detail: explain(error) }),
    );
    if (finding !== undefined) comparisons[writes.length - 1] = finding;
  }
  return writes.map((write, index) => ({
    result: 'Ignored',
    ...comparisons[index],
    isUnrepeatable: isUnrepeatable(write, writes.slice(index + 1)) || undefined,
    mayFence: (comparisons[index]?.result === 'Undone' && mayFence(write)) || undefined,
  }));
}

async function readObject({ cluster, writes }: ObjectWrites, context: Context): Promise<Reading[]> {
  const [{ key }] = writes;
  const object = describeObject(key, cluster);
  const isScaled = writes.some(
    (write) => write.kind === 'Changed' && write.prior.part?.subresource === 'scale',
  );
  try {
    const live = await cluster.read(async (kube, signal): Promise<LiveObject | undefined> => {
      const found = await getObjectIfServed(kube, key, signal);
      if (found === undefined || !isScaled || key.apiVersion === 'apps/v1') return found && { object: found };
      const served = { ...key, apiVersion: found.apiVersion ?? key.apiVersion };
      return { object: found, scale: await kube.get(served, { subresource: 'scale', signal }) };
    });
    const { expects } = context.input;
    const comparisons =
      expects === 'written' && context.input.isPreview !== true
        ? await compareInEffect({ cluster, writes }, live, context)
        : COMPARE[expects](writes, live);
    const isDrill = isOfDrill(writes[0], context);
    const undos = expects === 'written' ? forecastUndos(writes, live, { isDrill }) : [];
    if (context.input.isPreview === true && live !== undefined)
      for (const [index, write] of writes.entries())
        undos[index] = await cluster.read((kube, signal) =>
          forecastLosses(write, undos[index], live, {
            kube,
            signal,
            ...describeConsent(write, cluster, context),
          }),
        );
    return writes.map(({ source: { execution, at, name } }, index) => ({
      execution,
      at,
      name,
      object,
      result: 'Ignored',
      ...(expects === 'live' && cluster.host !== '' && { cluster: cluster.host }),
      ...comparisons[index],
      undo: undos[index],
    }));
  } catch (error) {
    return writes.map(({ source }) => notChecked(source, context.explain(error), object));
  }
}

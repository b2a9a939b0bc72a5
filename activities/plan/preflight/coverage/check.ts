/** Reads the application that a plan protects from both clusters (O5.10). What cannot be read is not checked. */
import { errorMessage } from '../../../../api/core/errors.js';
import { truncateWithEllipsis } from '../../../../api/core/text.js';
import {
  isCoverageGap,
  MAX_COVERAGE_MESSAGE_CHARACTERS,
  MAX_COVERAGE_ROWS,
  type Coverage,
  type CoveredWorkload,
  type Protects,
} from '../../../../api/plan/schema/coverage.js';
import { mergeStageParameters } from '../../../../api/plan/snapshot/snapshot.js';
import { renderSelector } from '../../../../api/plan/template/render-selector.js';
import {
  RenderError,
  renderString,
  tryRender,
  type RenderScope,
} from '../../../../api/plan/template/render.js';
import { POD_REFERENCE_KINDS, WORKLOAD_TYPES, type Workload } from '../../../../api/plan/workloads.js';
import type { KubeClient, ListOptions } from '../../../../kube/client.js';
import { isForbidden, KubeError } from '../../../../kube/error.js';
import { listPages } from '../../../../kube/pages.js';
import { withBoundedSignal } from '../../../core/bounded-signal.js';
import { createTargetConnector, openAllowedTarget } from '../../attempt/target.js';
import type { ActionPreflight } from '../checked-step.js';
import type { PreflightOptions } from '../preflight.js';
import { compareWorkloads } from './compare.js';
import { listUnknownSteps } from './unknown-steps.js';

const LIMIT_MS = 15_000;
const OWN_CLUSTER = "Drover's cluster";

/** Its message says why nothing can be compared. */
class NotComparable extends Error {}

interface Context extends PreflightOptions {
  protects: Protects;
  scope: RenderScope;
  notChecked: string[];
}

/** @param actions the steps that a run takes, with their writes */
export async function checkCoverage(
  protects: Protects,
  actions: readonly ActionPreflight[],
  options: PreflightOptions,
): Promise<Coverage> {
  const { snapshot } = options;
  const { values: params } = mergeStageParameters(snapshot);
  const scope = {
    params,
    planName: snapshot.plan.name,
    executionName: '',
    operation: 'Execute',
    outputs: {},
  };
  const notChecked: string[] = [];
  const rows = await withBoundedSignal(options.signal, LIMIT_MS, (signal) =>
    compareClusters(actions, { ...options, signal, protects, scope, notChecked }).catch((error: unknown) => {
      if (![NotComparable, KubeError, RenderError].some((type) => error instanceof type) && !signal.aborted)
        throw error;
      notChecked.push(errorMessage(error));
      return [];
    }),
  );
  const gaps = rows.filter(isCoverageGap);
  const shorten = (text: string): string => truncateWithEllipsis(text, MAX_COVERAGE_MESSAGE_CHARACTERS);
  return {
    from: nameCluster(protects.from, scope),
    to: nameCluster(protects.to, scope),
    workloads: [...gaps, ...rows.filter((row) => !isCoverageGap(row))]
      .slice(0, MAX_COVERAGE_ROWS)
      .map((row) => ({ ...row, message: row.message && shorten(row.message) })),
    omitted: Math.max(0, rows.length - MAX_COVERAGE_ROWS) || undefined,
    gaps: gaps.length,
    notChecked: notChecked.length === 0 ? undefined : notChecked.map(shorten),
  };
}

function nameCluster(target: Protects['from'], scope: RenderScope): string {
  if (target === undefined) return OWN_CLUSTER;
  const { name } = target.kubeconfigSecretRef;
  return tryRender(() => renderString(name, scope)) ?? name;
}

interface Cluster {
  name: string;
  kube: KubeClient;
}

async function compareClusters(
  actions: readonly ActionPreflight[],
  context: Context,
): Promise<CoveredWorkload[]> {
  const { protects, scope } = context;
  const [source, destination] = [await connect(protects.from, context), await connect(protects.to, context)];
  if (source.kube.server === destination.kube.server)
    throw new NotComparable(`${source.name} and ${destination.name} are the same cluster`);
  const labelSelector = protects.selector && renderSelector(protects.selector, scope);
  const [from, sourceSecrets, to, present] = await Promise.all([
    readWorkloads(source, labelSelector, context).catch((error: unknown) => {
      if (!(error instanceof NotComparable)) throw error;
      context.notChecked.push(error.message);
      return undefined;
    }),
    readSecretNames(source, context),
    readWorkloads(destination, labelSelector, context),
    readNames(destination, context),
  ]);
  // A kind that only one cluster shows would look missing in the other.
  const listComparable = (own: typeof to, other: typeof to): Workload[] =>
    [...own].flatMap(([kind, items]) => (other.has(kind) ? items : []));
  const outer = (context.outerSteps ?? []).map(({ result }) => result);
  const there = [...outer, ...actions].filter(({ server }) => server === destination.kube.server);
  return compareWorkloads({
    destination: destination.name,
    from: from && listComparable(from, to),
    to: listComparable(to, from ?? to),
    sourceSecrets,
    present,
    writes: there
      .flatMap(({ writes }) => writes)
      .filter(
        ({ operation, object }) => operation !== 'Delete' && object.metadata.namespace === protects.namespace,
      )
      .map(({ object }) => object),
    unknownSteps: listUnknownSteps(actions, context, destination.kube.server),
    exclude: protects.exclude ?? [],
  });
}

async function connect(target: Protects['from'], context: Context): Promise<Cluster> {
  const { kube, snapshot, scope, egress } = context;
  const name = nameCluster(target, scope);
  if (target === undefined) return { name, kube };
  const access = { ...context, namespace: snapshot.plan.namespace };
  const opened = await openAllowedTarget(target, access, createTargetConnector(egress));
  if ('reason' in opened) throw new NotComparable(opened.message);
  return { name, kube: opened.kube };
}

async function readWorkloads(
  cluster: Cluster,
  labelSelector: string | undefined,
  context: Context,
): Promise<Map<string, Workload[]>> {
  const byKind = new Map<string, Workload[]>();
  for (const type of WORKLOAD_TYPES) {
    const items = await listIfAllowed(cluster, type, { labelSelector }, context);
    if (items !== undefined) byKind.set(type.kind, items);
  }
  return byKind;
}

/** Only metadata is requested, and only names are kept. */
async function readNames(cluster: Cluster, context: Context): Promise<Map<string, Set<string>>> {
  const byKind = new Map<string, Set<string>>();
  for (const kind of POD_REFERENCE_KINDS) {
    const items = await listIfAllowed(cluster, { apiVersion: 'v1', kind }, { metadataOnly: true }, context);
    if (items !== undefined) byKind.set(kind, new Set(items.map(({ metadata }) => metadata.name)));
  }
  return byKind;
}

/** They only tell which pull Secrets are in use, so a failure is not reported. */
const readSecretNames = (cluster: Cluster, context: Context): Promise<Set<string> | undefined> =>
  listIfAllowed(
    cluster,
    { apiVersion: 'v1', kind: 'Secret' },
    { metadataOnly: true },
    { ...context, notChecked: [] },
  ).then(
    (items) => items && new Set(items.map(({ metadata }) => metadata.name)),
    () => undefined,
  );

async function listIfAllowed(
  { name, kube }: Cluster,
  type: { apiVersion: string; kind: string },
  options: Pick<ListOptions, 'labelSelector' | 'metadataOnly'>,
  { protects: { namespace }, signal, notChecked }: Context,
): Promise<Workload[] | undefined> {
  const all: Workload[] = [];
  try {
    for await (const { items } of listPages<Workload>(kube, type, { ...options, namespace, signal }))
      all.push(...items.map((item) => ({ ...item, ...type })));
  } catch (error) {
    if (!isForbidden(error))
      throw new NotComparable(
        `${name} ${signal.aborted ? 'did not answer in time' : `cannot be read: ${errorMessage(error)}`}`,
      );
    notChecked.push(`the plan may not list the ${type.kind}s of ${name}`);
    return undefined;
  }
  return all.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
}

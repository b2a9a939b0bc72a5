import { createHash } from 'node:crypto';
import { parse, stringify } from 'yaml';
import { errorMessage } from '../../api/core/errors.js';
import {
  applyClusternetJsonPatch,
  applyClusternetMergePatch,
  readJsonPointer,
  type Json,
  type PatchOperation,
} from './json-patch.js';
import { clusternetNames } from './labels.js';
import { matchesSimSelector } from '../label-selector.js';
import type {
  Base,
  Feed,
  FeedSource,
  ManagedCluster,
  Override,
  OverrideEntry,
  ClusternetSnapshot,
} from './world.js';

/** The desired content of a Description. */
export interface DescriptionRendering {
  deployer: 'Generic' | 'Helm';
  charts: { name: string; namespace: string }[];
  raw: string[];
  chartRaw: string[];
  /** Changes exactly when Clusternet would redeploy, so not when an ApplyLater override is added or removed. */
  renderedFrom: string;
}

/** A rendered Description, or the reason why it cannot be rendered. */
export type RenderResult =
  | { kind: 'rendered'; rendering: DescriptionRendering }
  | { kind: 'nothing' }
  /** `cause` is the part of the message that is also emitted as an Event on the faulty override. */
  | { kind: 'failed'; reason: string; message: string; cause: string; override?: Override };

const chartKind = 'HelmChart';

/** Finds the Manifest or HelmChart that a feed refers to. Manifests are matched by their labels, as in Clusternet. */
export function findFeedSource(world: ClusternetSnapshot, feed: Feed): FeedSource | undefined {
  const slash = feed.apiVersion.lastIndexOf('/');
  const group = slash < 0 ? '' : feed.apiVersion.slice(0, slash);
  if (feed.kind === chartKind && group === 'apps.clusternet.io') {
    return world.helmcharts.find(
      (chart) => chart.metadata.name === feed.name && chart.metadata.namespace === feed.namespace,
    );
  }
  const { config } = clusternetNames;
  return world.manifests.find(({ metadata: { labels = {} } }) => {
    return (
      labels[config.group] === group &&
      labels[config.version] === feed.apiVersion.slice(slash + 1) &&
      labels[config.kind] === feed.kind &&
      labels[config.name] === feed.name &&
      (labels[config.namespace] ?? '') === (feed.namespace ?? '')
    );
  });
}

/** Renders what a Base deploys to its cluster through one of the two deployers. */
export function renderDescription(
  world: ClusternetSnapshot,
  base: Base,
  cluster: ManagedCluster,
  deployer: 'Generic' | 'Helm',
): RenderResult {
  const feeds = (base.spec.feeds ?? []).filter((f) => (f.kind === chartKind) === (deployer === 'Helm'));
  if (feeds.length === 0) return { kind: 'nothing' };
  const rendering: DescriptionRendering = { deployer, charts: [], raw: [], chartRaw: [], renderedFrom: '' };
  const origins: unknown[] = [];
  for (const feed of feeds) {
    const source = findFeedSource(world, feed);
    if (source === undefined) {
      const message = `Base ${base.metadata.namespace}/${base.metadata.name} is using a nonexistent ${feed.kind} ${feed.namespace ?? ''}/${feed.name}`;
      return { kind: 'failed', reason: `Nonexistent${feed.kind}`, message, cause: message };
    }
    const overrides = overridesFor(world, source, cluster);
    origins.push(feed, source.metadata.uid, source.template ?? source.spec);
    origins.push(listApplyNowOverrides(world, source).map((o) => [o.metadata.uid, o.spec]));
    try {
      if (deployer === 'Helm') {
        rendering.charts.push({ name: source.metadata.name, namespace: source.metadata.namespace ?? '' });
        rendering.raw.push(encode(helmValues(overrides, false, {})));
        rendering.chartRaw.push(encode(helmValues(overrides, true, source.spec as Json)));
      } else {
        rendering.raw.push(encode(applyOverrides(source.template as unknown as Json, overrides)));
      }
    } catch (error) {
      if (!(error instanceof OverrideError)) throw error;
      const description = `${base.metadata.namespace}/${base.metadata.name}-${deployer.toLowerCase()}`;
      return {
        kind: 'failed',
        reason: 'FailedApplyingOverrides',
        message: `Failed to apply overrides for Description ${description}: ${error.message}`,
        cause: error.message,
        override: error.override,
      };
    }
  }
  rendering.renderedFrom = createHash('sha256').update(JSON.stringify(origins)).digest('hex').slice(0, 16);
  return { kind: 'rendered', rendering };
}

/**
 * Lists the overrides that make Clusternet render a feed again: all its ApplyNow overrides, for any cluster. Every
 * Description that contains the feed is then rendered, and picks up the ApplyLater overrides of its own cluster.
 */
function listApplyNowOverrides(world: ClusternetSnapshot, source: FeedSource): Override[] {
  return [...world.globalizations, ...world.localizations].filter(
    (override) => isApplyNow(override) && appliesTo(override, source),
  );
}

/** Whether an override applies to a feed. A terminating override no longer has any effect. */
function appliesTo(override: Override, source: FeedSource): boolean {
  return (
    override.metadata.deletionTimestamp === undefined &&
    override.metadata.labels?.[source.metadata.uid ?? ''] !== undefined
  );
}

/** Whether a change to this override takes effect immediately. */
export function isApplyNow(override: Override): boolean {
  return override.spec.overridePolicy === 'ApplyNow';
}

// Globalizations come before Localizations, each ordered from lowest to highest priority. Clusternet breaks ties by the
// seconds field of the creation time, so the winner is effectively random.
function overridesFor(world: ClusternetSnapshot, source: FeedSource, cluster: ManagedCluster): Override[] {
  const byPriority = (a: Override, b: Override): number =>
    (a.spec.priority ?? 500) - (b.spec.priority ?? 500) ||
    secondOf(a) - secondOf(b) ||
    a.metadata.name.localeCompare(b.metadata.name);
  const global = world.globalizations.filter(
    (o) => appliesTo(o, source) && matchesSimSelector(o.spec.clusterAffinity ?? {}, cluster.metadata.labels),
  );
  const local = world.localizations.filter(
    (o) => appliesTo(o, source) && o.metadata.namespace === cluster.metadata.namespace,
  );
  return [...global.sort(byPriority), ...local.sort(byPriority)];
}

const secondOf = ({ metadata }: Override): number =>
  new Date(metadata.creationTimestamp ?? 0).getUTCSeconds();

/** An override cannot be applied. Clusternet's message names the list entry, not the override object. */
class OverrideError extends Error {
  readonly override: Override;

  constructor(override: Override, message: string, cause: unknown) {
    super(message, { cause });
    this.override = override;
  }
}

function applyOverrides(template: Json, overrides: Override[]): Json {
  let result = template;
  for (const override of overrides) {
    for (const entry of override.spec.overrides ?? []) {
      if (entry.value.trim() === '') continue;
      const parsed = parseValue(override, entry.value);
      try {
        result = applyOverrideEntry(result, entry, parsed);
      } catch (error) {
        const text = `failed to apply OverrideConfig ${entry.name ?? ''}: ${errorMessage(error)}`;
        throw new OverrideError(override, text, error);
      }
    }
  }
  return result;
}

function applyOverrideEntry(object: Json, entry: OverrideEntry, parsed: Json): Json {
  const { type, fieldPath = '', fieldFormat } = entry;
  switch (type) {
    // The Helm type is not limited to charts: its map is merged into any object like a merge patch.
    case 'Helm':
    case 'MergePatch':
      return applyClusternetMergePatch(object, parsed);
    case 'JSONPatch':
      return applyClusternetJsonPatch(object, operationsOf(parsed));
    case 'FieldMergePatch':
      return patchEmbeddedDocument(object, fieldPath, fieldFormat, (content) =>
        applyClusternetMergePatch(content, parsed),
      );
    case 'FieldJSONPatch':
      return patchEmbeddedDocument(object, fieldPath, fieldFormat, (content) =>
        applyClusternetJsonPatch(content, operationsOf(parsed)),
      );
    default:
      throw new Error(`unsupported OverrideType ${type}`);
  }
}

function operationsOf(parsed: Json): PatchOperation[] {
  if (Array.isArray(parsed)) return parsed as unknown as PatchOperation[];
  throw new Error('a JSONPatch must be a list of operations');
}

/** Patches a document embedded in a string field, as newer versions of Clusternet can. */
function patchEmbeddedDocument(
  object: Json,
  path: string,
  format: string | undefined,
  change: (content: Json) => Json,
): Json {
  const text = readJsonPointer(object, path);
  if (typeof text !== 'string') throw new Error(`the field at ${path} is not a string`);
  if (text === '') return object;
  const changed = change(parse(text) as Json);
  const value = format === 'JSON' ? JSON.stringify(changed, undefined, 4) : stringify(changed);
  return applyClusternetJsonPatch(object, [{ op: 'replace', path, value }]);
}

function helmValues(overrides: Override[], chart: boolean, start: Json): Json {
  let result = start;
  for (const override of overrides) {
    for (const { type, value, overrideChart } of override.spec.overrides ?? []) {
      if (type !== 'Helm' || (overrideChart ?? false) !== chart) continue;
      result = applyClusternetMergePatch(result, parseValue(override, value));
    }
  }
  return result;
}

function parseValue(override: Override, value: string): Json {
  try {
    return parse(value) as Json;
  } catch (error) {
    const [line = ''] = errorMessage(error).split('\n');
    throw new OverrideError(override, `failed to convert patch ${value} to JSON: ${line}`, error);
  }
}

function encode(value: Json): string {
  return Buffer.from(JSON.stringify(value)).toString('base64');
}

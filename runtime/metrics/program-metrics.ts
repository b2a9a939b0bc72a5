/** Metrics that every component exports about itself. The `program` label identifies the component. */
import { totalmem } from 'node:os';
import { Counter, Gauge, Registry, collectDefaultMetrics } from 'prom-client';
import { createHistogram, ExemplarRegistry } from './histogram.js';
import type { Exemplar } from './histogram.js';
import { joinOpenMetrics } from './open-metrics.js';
import { packageVersion } from '../package-version.js';
import type { ReloadingKeyring } from '../keys/keyring.js';
import type { SdkMetrics } from './sdk-metrics.js';

/**
 * Sampling interval of the event loop delay. The reported delay includes it. At the default of 10 ms, sampling accounts
 * for most of an idle process's CPU use.
 */
export const EVENT_LOOP_TICK_MS = 50;

/** A core component of Drover. */
export type CoreComponentName = 'bridge' | 'worker' | 'server';
/** Operators built with the task-flow kit export the same metrics. */
type ComponentLabel = CoreComponentName | RemoteComponentName | 'operator' | 'console';
/** A remote component that serves one system and runs outside the core installation. */
export type RemoteComponentName = 'hub-agent' | 'gateway';

/** One API server request, for metrics. */
interface ApiRequestRecord {
  verb: string;
  resource: string;
  code: string;
  seconds: number;
}

/** A snapshot of the seal keyring. Times are Unix milliseconds. */
interface KeyringState {
  keys: number;
  /** When the newest key was created. */
  newestAt: number;
  /** When the keyring was last read successfully. */
  readAt: number;
}

export interface ComponentMetrics {
  registry: Registry;
  /** Records an API server request. */
  onExchange: (exchange: ApiRequestRecord) => void;
  /**
   * Registers the seal keyring once it is loaded. It is read on every scrape.
   *
   * @param createdAt returns a key's creation time; the first key in the keyring is the newest
   */
  watchSealKeyring: <K>(
    keyring: Pick<ReloadingKeyring<readonly [K, ...K[]]>, 'current' | 'loadedAt'>,
    createdAt: (key: K) => Date,
  ) => void;
  /** Returns all metrics as Prometheus text, including those of the Temporal SDK. */
  page: () => Promise<{ text: string; contentType: string }>;
}

/** Registers a gauge that is collected on every scrape. */
type RegisterGauge = (name: string, help: string, collect: (this: Gauge<'program'>) => void) => void;

/** Limits label cardinality, because actions can target any kind. Further resources are counted as `other`. */
const MAX_RESOURCES = 200;

/**
 * Creates a component's metrics in a dedicated registry, including the Node.js and process metrics.
 *
 * @param options.isReady the result of `/readyz`, evaluated on every scrape
 * @param options.sdk the Temporal SDK's metrics, if they are exported
 * @param options.exemplar enables trace exemplars on histograms, and with them the OpenMetrics format
 */
export function createComponentMetrics(options: {
  program: ComponentLabel;
  isReady: () => boolean;
  sdk?: Pick<SdkMetrics, 'text'>;
  exemplar?: Exemplar | undefined;
}): ComponentMetrics {
  const { program, isReady, sdk, exemplar } = options;
  const registry = exemplar === undefined ? new Registry() : new ExemplarRegistry(exemplar);
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: EVENT_LOOP_TICK_MS });
  const labels = { program };
  const gauge: RegisterGauge = (name, help, collect) => {
    registry.registerMetric(
      new Gauge({ name, help, labelNames: ['program'] as const, registers: [], collect }),
    );
  };

  new Gauge({
    name: 'drover_build_info',
    help: 'Always 1; the version is a label.',
    labelNames: ['program', 'version'] as const,
    registers: [registry],
  }).set({ program, version: packageVersion() }, 1);
  gauge('drover_ready', 'Whether the component is ready according to /readyz (1 or 0).', function () {
    this.set(labels, isReady() ? 1 : 0);
  });
  gauge(
    'drover_memory_limit_bytes',
    'Memory available to the process: the container limit, or else the total memory of the machine.',
    function () {
      this.set(labels, memoryLimit());
    },
  );
  return {
    registry,
    onExchange: registerApiRequestMetrics(registry, program),
    // The server has no seal keys.
    watchSealKeyring: program === 'server' ? () => undefined : registerSealKeyringGauges(gauge, labels),
    async page() {
      const [droverText, sdkText] = await Promise.all([registry.metrics(), sdk?.text()]);
      const text =
        exemplar === undefined ? droverText + (sdkText ?? '') : joinOpenMetrics(droverText, sdkText ?? '');
      return { text, contentType: registry.contentType };
    },
  };
}

function registerApiRequestMetrics(
  registry: Registry,
  program: ComponentLabel,
): ComponentMetrics['onExchange'] {
  const registers = [registry];
  const requests = new Counter({
    name: 'drover_api_requests_total',
    help: 'Requests to the Kubernetes API by verb, resource and HTTP status code (or unreachable, aborted).',
    labelNames: ['program', 'verb', 'resource', 'code'] as const,
    registers,
  });
  const latency = createHistogram(registry, {
    name: 'drover_api_request_seconds',
    help: 'Latency of Kubernetes API requests until the response headers arrive.',
    labelNames: ['program', 'verb'] as const,
    buckets: [0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30],
  });
  const resources = new Set<string>();
  return ({ verb, resource, code, seconds }) => {
    const isCounted = resources.has(resource) || resources.size < MAX_RESOURCES;
    if (isCounted) resources.add(resource);
    requests.inc({ program, verb, resource: isCounted ? resource : 'other', code });
    latency.observe({ program, verb }, seconds);
  };
}

/** The gauges report no keys until the keyring is loaded. */
function registerSealKeyringGauges(
  gauge: RegisterGauge,
  labels: { program: ComponentLabel },
): ComponentMetrics['watchSealKeyring'] {
  let read: (() => KeyringState) | undefined;
  gauge('drover_seal_keys', 'Number of keys in the seal keyring; 0 until it is loaded.', function () {
    this.set(labels, read?.().keys ?? 0);
  });
  gauge(
    'drover_seal_newest_key_timestamp_seconds',
    'Creation time of the newest seal key; absent until the keyring is loaded.',
    function () {
      if (read !== undefined) this.set(labels, read().newestAt / 1000);
    },
  );
  gauge(
    'drover_seal_last_read_timestamp_seconds',
    'Time of the last successful read of the seal keyring; absent until the first one.',
    function () {
      if (read !== undefined) this.set(labels, read().readAt / 1000);
    },
  );
  return (keyring, createdAt) => {
    read = () => {
      const keys = keyring.current();
      return { keys: keys.length, newestAt: createdAt(keys[0]).getTime(), readAt: keyring.loadedAt() };
    };
  };
}

/** Without a limit, the system reports either 0 or a value above the total memory. */
function memoryLimit(): number {
  const limit = process.constrainedMemory();
  return limit > 0 ? Math.min(limit, totalmem()) : totalmem();
}

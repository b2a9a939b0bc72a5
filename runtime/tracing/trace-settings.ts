/**
 * Reads the standard `OTEL_*` variables for tracing. The OpenTelemetry SDK reads most of them itself. This module
 * decides whether to load the SDK, and reports invalid values that the SDK would silently ignore.
 */

/** The two encodings of OTLP over HTTP. */
export type TraceProtocol = 'http/protobuf' | 'http/json';

export type TraceSettings =
  | { kind: 'off' }
  | { kind: 'on'; protocol: TraceProtocol }
  | { kind: 'invalid'; problems: string[] };

type Environment = Readonly<Record<string, string | undefined>>;

const PROTOCOLS: readonly TraceProtocol[] = ['http/protobuf', 'http/json'];
const SAMPLERS = [
  'always_on',
  'always_off',
  'traceidratio',
  'parentbased_always_on',
  'parentbased_always_off',
  'parentbased_traceidratio',
];
const MAX_SHOWN_CHARACTERS = 100;

/**
 * Reads the variables. Tracing is on if an endpoint or `OTEL_TRACES_EXPORTER=otlp` is set, and OpenTelemetry is not
 * disabled. An empty variable counts as unset.
 */
export function readTraceSettings(env: Environment): TraceSettings {
  const get = (name: string): string | undefined => env[name]?.trim() || undefined;
  if (get('OTEL_SDK_DISABLED')?.toLowerCase() === 'true') return { kind: 'off' };
  const exporter = get('OTEL_TRACES_EXPORTER');
  if (exporter === 'none') return { kind: 'off' };
  // Trace-specific variables take precedence over those for all signals.
  const first = (...names: string[]): { name: string; value: string } | undefined => {
    const name = names.find((each) => get(each) !== undefined);
    return name === undefined ? undefined : { name, value: get(name) ?? '' };
  };
  const endpoint = first('OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', 'OTEL_EXPORTER_OTLP_ENDPOINT');
  if (endpoint === undefined && exporter === undefined) return { kind: 'off' };

  const problems: string[] = [];
  const reject = ({ name, value }: { name: string; value: string }, allowed: string): void => {
    const shown =
      value.length <= MAX_SHOWN_CHARACTERS ? value : `${value.slice(0, MAX_SHOWN_CHARACTERS - 1)}…`;
    problems.push(`${name}=${JSON.stringify(shown)}: expected ${allowed}`);
  };
  if (exporter !== undefined && exporter !== 'otlp')
    reject({ name: 'OTEL_TRACES_EXPORTER', value: exporter }, 'otlp or none');
  if (endpoint !== undefined && !isHttp(endpoint.value))
    reject(endpoint, 'a URL that begins with http:// or https://');
  const protocolSetting = first('OTEL_EXPORTER_OTLP_TRACES_PROTOCOL', 'OTEL_EXPORTER_OTLP_PROTOCOL');
  const protocol =
    protocolSetting === undefined
      ? 'http/protobuf'
      : PROTOCOLS.find((each) => each === protocolSetting.value);
  if (protocolSetting !== undefined && protocol === undefined)
    reject(
      protocolSetting,
      `${PROTOCOLS.join(' or ')}; collectors accept both on their OTLP/HTTP port, usually 4318`,
    );
  const sampler = first('OTEL_TRACES_SAMPLER');
  if (sampler !== undefined && !SAMPLERS.includes(sampler.value))
    reject(sampler, `one of ${SAMPLERS.join(', ')}`);
  const ratio = first('OTEL_TRACES_SAMPLER_ARG');
  if (ratio !== undefined && sampler?.value.endsWith('traceidratio') === true && !isRatio(ratio.value))
    reject(ratio, 'a number from 0 to 1');
  return problems.length > 0 || protocol === undefined
    ? { kind: 'invalid', problems }
    : { kind: 'on', protocol };
}

const isHttp = (text: string): boolean =>
  URL.canParse(text) && ['http:', 'https:'].includes(new URL(text).protocol);

const isRatio = (text: string): boolean => Number(text) >= 0 && Number(text) <= 1;

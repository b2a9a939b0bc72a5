import { readTraceSettings } from './trace-settings.js';
import { NO_TRACING } from './tracing.js';
import type { Tracing } from './tracing.js';

/**
 * Sets up tracing from the standard `OTEL_*` variables, or returns all problems with them.
 *
 * @param options.program the service name, such as `drover-worker`, unless the variables override it
 * @param options.onExportError called at most once a minute with the reason why spans cannot be exported
 */
export async function openTracing(options: {
  program: string;
  env: Readonly<Record<string, string | undefined>>;
  onExportError: (message: string) => void;
}): Promise<{ kind: 'open'; tracing: Tracing } | { kind: 'invalid'; problems: string[] }> {
  const { program, env, onExportError } = options;
  const settings = readTraceSettings(env);
  switch (settings.kind) {
    case 'invalid':
      return settings;
    case 'off':
      return { kind: 'open', tracing: NO_TRACING };
    case 'on': {
      // Imported lazily so that the OpenTelemetry SDK is not loaded when tracing is off.
      const { createTracing } = await import('./otel.js');
      return {
        kind: 'open',
        tracing: await createTracing({ program, protocol: settings.protocol, onExportError }),
      };
    }
  }
}

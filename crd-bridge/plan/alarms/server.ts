/** Serves the alarm endpoint over TLS, because each request carries a token. */
import type { BridgeConfig } from '../../config.js';
import type { Endpoint } from '../../core/controller.js';
import { serveJsonEndpoint } from '../../core/json-endpoint.js';
import type { Log } from '../../core/log.js';
import type { AlarmHandler } from './handler.js';

/** See {@link serveJsonEndpoint}. */
export function serveAlarms(
  config: Pick<BridgeConfig, 'alarm-cert' | 'alarm-host' | 'alarm-key' | 'alarm-port'>,
  handle: AlarmHandler,
  log: Log,
): Promise<Endpoint | undefined> {
  const {
    'alarm-port': port,
    'alarm-host': host,
    'alarm-cert': certFile = '',
    'alarm-key': keyFile,
  } = config;
  return serveJsonEndpoint({ flags: 'alarm', port, host, certFile, keyFile }, handle, log);
}

/**
 * Reads the Temporal connection settings from the standard TEMPORAL_* variables or profile, and validates them before
 * connecting.
 */
import { readFileSync } from 'node:fs';
import { loadClientConfigProfile, toClientOptions } from '@temporalio/envconfig';
import type { ClientConfigProfile, ClientConnectConfig } from '@temporalio/envconfig';
import { errorMessage } from '../../api/core/errors.js';
import { validateCaBundle, validateKeyPair, readPem } from '../keys/pem.js';
import type { Pem } from '../keys/pem.js';

/** Temporal's address, namespace and credentials. */
export interface TemporalConfig {
  /** `HOST:PORT`. */
  address: string;
  namespace: string;
  connectionOptions: ClientConnectConfig['connectionOptions'];
}

/** Address that the SDK uses when none is configured. */
const DEFAULT_ADDRESS = 'localhost:7233';
const DEFAULT_NAMESPACE = 'default';

type Tls = NonNullable<ClientConfigProfile['tls']>;
type Source = NonNullable<Tls['clientCert']>;

const CA = { what: 'the Temporal CA certificate', variable: 'TEMPORAL_TLS_SERVER_CA_CERT' };
const CERT = { what: 'the Temporal client certificate', variable: 'TEMPORAL_TLS_CLIENT_CERT' };
const KEY = { what: 'the Temporal client key', variable: 'TEMPORAL_TLS_CLIENT_KEY' };

/**
 * Reads the configuration, including certificates and keys.
 *
 * @param env defaults to the process environment
 * @throws Error with a one-sentence message that gives the variable, the problem and the fix
 */
export function readTemporalConfig(env?: Record<string, string>, now = new Date()): TemporalConfig {
  let profile: ClientConfigProfile;
  try {
    profile = loadClientConfigProfile(env === undefined ? {} : { overrideEnvVars: env });
  } catch (error) {
    throw new Error(
      `cannot read the Temporal configuration: ${errorMessage(error)}; correct the TEMPORAL_* variables or the file named by TEMPORAL_CONFIG_FILE`,
      { cause: error },
    );
  }
  if (profile.tls !== undefined && profile.tls.disabled !== true) checkTls(profile.tls, now);
  const apiKeyPath = (env ?? process.env)['TEMPORAL_API_KEY_PATH'];
  const { connectionOptions, namespace = DEFAULT_NAMESPACE } = toClientOptions(
    apiKeyPath ? { ...profile, apiKey: readApiKey(apiKeyPath) } : profile,
  );
  return { address: connectionOptions.address ?? DEFAULT_ADDRESS, namespace, connectionOptions };
}

/** A file, unlike the standard TEMPORAL_API_KEY, can change while the process runs. */
function readApiKey(path: string): string {
  try {
    const key = readFileSync(path, 'utf8').trim();
    if (key === '') throw new Error('the file is empty');
    return key;
  } catch (error) {
    throw new Error(
      `cannot read the Temporal API key (TEMPORAL_API_KEY_PATH=${path}): ${errorMessage(error)}`,
      { cause: error },
    );
  }
}

function checkTls(tls: Tls, now: Date): void {
  const { serverCACert, clientCert, clientKey } = tls;
  if (serverCACert !== undefined) validateCaBundle(readTlsSource(serverCACert, CA), now);
  if (clientCert === undefined && clientKey === undefined) return;
  if (clientCert === undefined || clientKey === undefined) {
    const [given, other] = clientCert === undefined ? [KEY, CERT] : [CERT, KEY];
    throw new Error(
      `${given.what} (${given.variable}_…) is set without ${other.what}: set ${other.variable}_PATH too, or neither`,
    );
  }
  validateKeyPair(readTlsSource(clientCert, CERT), readTlsSource(clientKey, KEY), now);
}

function readTlsSource(source: Source, { what, variable }: typeof CA): Pem {
  if ('path' in source) return readPem(source.path, `${what} (${variable}_PATH=${source.path})`);
  const text = typeof source.data === 'string' ? source.data : Buffer.from(source.data).toString();
  return { label: `${what} (${variable}_DATA)`, text };
}

/**
 * Diagnoses why Temporal is unreachable. The SDK reports "transport error" for nearly every failure, so this module
 * repeats the connection step by step.
 */
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import { parseTemporalAddress } from './address.js';
import type { TemporalConfig } from './config.js';

const TIMEOUT_MS = 5_000;

/** The HTTP/2 client preface, followed by an empty SETTINGS frame. */
const HTTP2_PREFACE = Buffer.concat([
  Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]),
]);
/** The type of the HTTP/2 SETTINGS frame, which a server sends first. */
const SETTINGS_FRAME = 4;
/** The first byte of a TLS alert record. */
const TLS_ALERT = 0x15;

const CA_HINT =
  'set TEMPORAL_TLS_SERVER_CA_CERT_PATH to the CA that signed it; if that CA is already set, a different server is responding at this address';
const CLIENT_PAIR = 'TEMPORAL_TLS_CLIENT_CERT_PATH and TEMPORAL_TLS_CLIENT_KEY_PATH';

/**
 * Returns the cause of the failure, followed by the fix.
 *
 * @returns undefined if an HTTP/2 server responds, which means that the connection is not the problem
 */
export function explainTemporalUnreachable(
  { address, connectionOptions }: Pick<TemporalConfig, 'address' | 'connectionOptions'>,
  timeoutMs = TIMEOUT_MS,
): Promise<string | undefined> {
  const target = parseTemporalAddress(address);
  const { tls } = connectionOptions;
  if (tls === undefined || tls === null || tls === false)
    return probeHttp2(connect(target), 'connect', { explain: explainPlain, timeoutMs, address });
  const { serverNameOverride, serverRootCACertificate: ca, clientCertPair } = tls === true ? {} : tls;
  const servername = serverNameOverride ?? target.host;
  const options = {
    ...target,
    servername,
    ALPNProtocols: ['h2'],
    ...(ca !== undefined && { ca: Buffer.from(ca) }),
    ...(clientCertPair !== undefined && {
      cert: Buffer.from(clientCertPair.crt),
      key: Buffer.from(clientCertPair.key),
    }),
  };
  const explain = (error: NodeJS.ErrnoException | undefined): string | undefined =>
    explainTls(error, { servername, hasClientCertificate: clientCertPair !== undefined });
  return probeHttp2(connectTls(options), 'secureConnect', { explain, timeoutMs, address });
}

/** Sends the HTTP/2 preface and inspects the response. Some rejections arrive only after the TLS handshake. */
function probeHttp2(
  socket: Socket | TLSSocket,
  ready: 'connect' | 'secureConnect',
  options: {
    /** @param error undefined if the server closed the connection or sent an unexpected response */
    explain: (error: NodeJS.ErrnoException | undefined) => string | undefined;
    timeoutMs: number;
    address: string;
  },
): Promise<string | undefined> {
  const { explain, timeoutMs, address } = options;
  return new Promise((resolve) => {
    const end = (why: string | undefined): void => {
      socket.destroy();
      resolve(why);
    };
    socket.setTimeout(timeoutMs, () => {
      end(
        `no response from ${address} within ${timeoutMs / 1000} s: check TEMPORAL_ADDRESS, and that firewalls and NetworkPolicies allow egress from this process`,
      );
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      end(explainNetwork(error, address) ?? explain(error) ?? error.message);
    });
    socket.once(ready, () => socket.write(HTTP2_PREFACE));
    socket.once('data', (data: Buffer) => {
      end(data[3] === SETTINGS_FRAME && data[0] !== TLS_ALERT ? undefined : explain(undefined));
    });
    socket.once('end', () => {
      end(explain(undefined));
    });
  });
}

function explainNetwork({ code }: NodeJS.ErrnoException, address: string): string | undefined {
  switch (code) {
    case 'ECONNREFUSED':
      return `connection to ${address} refused: check TEMPORAL_ADDRESS, and that Temporal is running`;
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return `cannot resolve the host name in ${address}: check TEMPORAL_ADDRESS`;
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return `no route to ${address}: check TEMPORAL_ADDRESS and the network`;
    default:
      return undefined;
  }
}

/** Explains the failure of a connection without TLS. */
const explainPlain = (): string =>
  'the server requires TLS or is not a Temporal frontend: set TEMPORAL_TLS=true if it uses TLS, otherwise check TEMPORAL_ADDRESS';

function explainTls(
  error: NodeJS.ErrnoException | undefined,
  { servername, hasClientCertificate }: { servername: string; hasClientCertificate: boolean },
): string | undefined {
  const clientCertificateProblem = hasClientCertificate
    ? `the server rejected the client certificate: check that ${CLIENT_PAIR} are an unexpired pair that the server trusts`
    : `the server requires a client certificate: set ${CLIENT_PAIR}`;
  switch (error?.code) {
    case undefined:
      return error === undefined ? clientCertificateProblem : undefined;
    case 'CERT_HAS_EXPIRED':
      return 'the server certificate has expired: renew it on the server';
    case 'CERT_NOT_YET_VALID':
      return 'the server certificate is not valid yet: check the clocks of this machine and the server';
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return `the server certificate is not valid for "${servername}": set TEMPORAL_TLS_SERVER_NAME to a name in the certificate, or correct TEMPORAL_ADDRESS`;
    case 'UNABLE_TO_GET_ISSUER_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
    case 'CERT_SIGNATURE_FAILURE':
      return `the server certificate is signed by an untrusted CA: ${CA_HINT}`;
    case 'ECONNRESET':
    case 'EPIPE':
      return clientCertificateProblem;
    default:
      if (/ALERT/.test(error?.code ?? '')) return clientCertificateProblem;
      return /^(EPROTO|ERR_SSL_)/.test(error?.code ?? '')
        ? 'the server does not use TLS: unset TEMPORAL_TLS and the certificate variables, or correct TEMPORAL_ADDRESS'
        : undefined;
  }
}

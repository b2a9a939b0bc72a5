/** A TLS proxy in front of the stack's Temporal server, which stands in for a frontend with its own certificates. */
import { X509Certificate } from 'node:crypto';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { createServer, type TLSSocket } from 'node:tls';
import { listen } from '../../runtime/http-server.js';
import { issueCertificate, createCertificateAuthority, validFor } from '../../runtime/keys/x509.js';
import type { KeyPair, Validity } from '../../runtime/keys/x509.js';
import { servers } from './servers.js';

const DAY_MS = 86_400_000;

export interface TlsTemporal {
  address: string;
  /** The CA that signs the server and client certificates. */
  authority: KeyPair;
  /** Issues a client certificate. Pass a validity period that excludes now to get one that is rejected. */
  client(validity?: Validity): Promise<KeyPair>;
  /** Closes the connections that use a client certificate, and rejects new ones. */
  revoke(client: KeyPair): void;
  close(): void;
}

/** Starts the proxy, which requires a client certificate. */
export async function startTlsTemporal(): Promise<TlsTemporal> {
  const validity = validFor(new Date(), DAY_MS);
  const authority = await createCertificateAuthority('Temporal test CA', validity);
  const { cert, key } = await issueCertificate(authority, {
    commonName: 'temporal',
    hosts: ['localhost'],
    usage: ['server'],
    validity,
  });
  const { hostname, port } = new URL(`tcp://${servers.temporal}`);
  const open = new Set<TLSSocket>();
  const revoked = new Set<string>();
  const isRevoked = (socket: TLSSocket) => revoked.has(socket.getPeerCertificate()?.fingerprint);
  const server = createServer(
    { cert, key, ca: authority.cert, requestCert: true, ALPNProtocols: ['h2'] },
    (socket) => {
      if (isRevoked(socket)) return void socket.destroy();
      open.add(socket.once('close', () => open.delete(socket)));
      const to = connect({ host: hostname, port: Number(port) });
      for (const [from, into] of [
        [socket, to],
        [to, socket],
      ] as const) {
        from.pipe(into);
        from.on('error', () => into.destroy());
        from.on('close', () => into.destroy());
      }
    },
  );
  server.on('tlsClientError', () => undefined);
  await listen(server, { host: '127.0.0.1', port: 0, setting: 'test' });
  return {
    address: `localhost:${(server.address() as AddressInfo).port}`,
    authority,
    client: (clientValidity = validity) =>
      issueCertificate(authority, { commonName: 'drover', usage: ['client'], validity: clientValidity }),
    revoke({ cert: clientCert }) {
      revoked.add(new X509Certificate(clientCert).fingerprint);
      for (const socket of open) if (isRevoked(socket)) socket.destroy();
    },
    close: () => server.close(),
  };
}

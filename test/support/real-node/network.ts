/** The node's network, which has no link to the host and no default route. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer, isIP } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { SERVICE_RANGE } from '../../../local/control-plane/credentials.js';
import type { Sandbox } from './sandbox.js';

export const NODE_NAME = 'real-node';
export const NODE_ADDRESS = '10.1.0.1';
export const POD_RANGE = '10.2.0.0/24';
/** The folder of the sandbox whose hosts files dnsmasq serves. */
export const DNS_FOLDER = 'dns';
const DNS_REFRESH_MS = 1000;

export type Service = KubeObject & { spec: { clusterIP?: string } };

export async function setUpNetwork({ output }: Sandbox): Promise<void> {
  const links = [
    'link set lo up',
    // Not every kernel has dummy links, so an empty bridge holds the address.
    'link add node0 up type bridge',
    `address add ${NODE_ADDRESS}/24 dev node0`,
    // kube-proxy rewrites only packets that have a route.
    `route add ${SERVICE_RANGE} dev node0`,
  ];
  await output(['ip', '-batch', '-'], { input: links.join('\n') });
  await output(['busybox', 'hostname', NODE_NAME]);
  await output(['busybox', 'sysctl', '-w', 'net.ipv4.ip_forward=1', 'net.bridge.bridge-nf-call-iptables=1']);
  // As on a user's machine, commands outside pods cannot resolve the names of Services.
  const files = {
    '/etc/hosts': `127.0.0.1 localhost\n${NODE_ADDRESS} ${NODE_NAME}\n`,
    '/etc/resolv.conf': '',
  };
  for (const [file, input] of Object.entries(files)) {
    // It may be a symbolic link to a file of the host.
    await output(['rm', '-f', file]);
    await output(['tee', file], { input });
  }
}

/** Relays a port of the host's loopback interface to an address in the node, through pipes. @returns that port */
export async function forwardPort(
  sandbox: Sandbox,
  to: { host: string; port: number },
  signal: AbortSignal,
): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) => {
    const relay = sandbox.spawn(['busybox', 'nc', to.host, String(to.port)]);
    // The client sees a failure as a closed connection.
    void Promise.allSettled([pipeline(socket, relay.stdin!), pipeline(relay.stdout!, socket)]);
  });
  await once(server.listen({ host: '127.0.0.1', port: 0, signal }), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Keeps a DNS record for each Service that has a cluster IP, until the signal aborts. */
export async function publishServices(
  { folder }: Sandbox,
  kube: KubeClient,
  signal: AbortSignal,
): Promise<void> {
  let published: string | undefined;
  while (!signal.aborted) {
    // The last records stay while the API server is unavailable.
    const services = await kube.list<Service>({ apiVersion: 'v1', kind: 'Service' }).catch(() => undefined);
    const hosts = services?.items
      .filter(({ spec }) => isIP(spec.clusterIP ?? '') !== 0)
      .map(
        ({ spec, metadata }) =>
          `${spec.clusterIP} ${metadata.name}.${metadata.namespace}.svc.cluster.local\n`,
      )
      .join('');
    if (hosts !== undefined && hosts !== published)
      await writeFile(join(folder, DNS_FOLDER, 'services'), hosts);
    published = hosts;
    await sleep(DNS_REFRESH_MS);
  }
}

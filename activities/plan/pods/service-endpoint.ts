/** Finds a ready pod of a Service (S11.8). */
import { randomInt } from 'node:crypto';
import { formatFieldValue } from '../../../api/core/schemas/fields.js';
import type { RetryableFailure } from '../../core/attempt-failure.js';
import type { KubeFailure } from '../../core/kube-errors.js';
import type { Pod } from '../../core/pod-diagnosis.js';
import { refuseAction } from '../attempt/failure.js';
import { POD_TYPE, checkNamespaceAccess, checkReachablePod } from './pod-access.js';
import type { PodContext } from './pod-access.js';

export interface ServiceAddress {
  namespace: string;
  name: string;
  /** A number or a name. */
  port: string | undefined;
}

interface Port {
  name?: string;
  port: number;
  protocol?: string;
}

interface EndpointSlice {
  ports?: Port[] | null;
  endpoints?:
    | { conditions?: { ready?: boolean }; targetRef?: { kind?: string; name: string; namespace?: string } }[]
    | null;
}

interface PodPort {
  pod: { namespace: string; name: string };
  port: number;
}

const noEndpoints = (message: string): RetryableFailure => ({
  kind: 'retry',
  reason: 'NoEndpoints',
  message,
  round: 'Refused',
});

/** @throws KubeError */
export async function findServiceEndpoint(
  address: ServiceAddress,
  context: PodContext,
): Promise<PodPort | KubeFailure> {
  const { namespace, name } = address;
  const port = checkNamespaceAccess('services', namespace, context) ?? (await findPort(address, context));
  if ('kind' in port) return port;
  const ready = await listReadyEndpoints(address, port, context);
  const chosen = ready[randomInt(Math.max(1, ready.length))];
  const pod =
    chosen && (await context.kube.get<Pod>({ ...POD_TYPE, ...chosen.pod }, { signal: context.signal }));
  if (chosen === undefined || pod === undefined)
    return noEndpoints(`http.service: Service ${namespace}/${name} has no ready pod on port ${port.port}`);
  return checkReachablePod('services', pod, context) ?? chosen;
}

async function findPort(
  { namespace, name, port }: ServiceAddress,
  { kube, signal }: PodContext,
): Promise<Port | KubeFailure> {
  const service = await kube.get<{ spec: { ports?: Port[] } }>(
    { apiVersion: 'v1', kind: 'Service', namespace, name },
    { signal },
  );
  if (service === undefined) return noEndpoints(`http.service: Service ${namespace}/${name} does not exist`);
  const ports = (service.spec.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  const [found, other] = ports.filter(
    (one) => port === undefined || one.name === port || String(one.port) === port,
  );
  if (found !== undefined && other === undefined) return found;
  const listed =
    ports.map((one) => (one.name ? `${one.port} (${one.name})` : one.port)).join(', ') || 'no TCP port';
  return refuseAction(
    'NoEndpoints',
    `http.service.port is ${formatFieldValue(port)}; Service ${namespace}/${name} has ${listed}`,
  );
}

async function listReadyEndpoints(
  { namespace, name }: ServiceAddress,
  wanted: Port,
  { kube, signal }: PodContext,
): Promise<PodPort[]> {
  const { items } = await kube.list<EndpointSlice>(
    { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice' },
    { namespace, labelSelector: `kubernetes.io/service-name=${name}`, signal },
  );
  return items.flatMap(({ ports, endpoints }) => {
    const port = ports?.find((one) => (one.name ?? '') === (wanted.name ?? ''))?.port;
    return (endpoints ?? []).flatMap(({ conditions, targetRef }) =>
      port !== undefined &&
      conditions?.ready !== false &&
      targetRef?.kind === 'Pod' &&
      (targetRef.namespace ?? namespace) === namespace
        ? { pod: { namespace, name: targetRef.name }, port }
        : [],
    );
  });
}

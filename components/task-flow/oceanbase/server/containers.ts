/** The containers of a server's Pod, as the images of OceanBase and obagent expect them. */
import type { ReadContext, ObjectOf, Pod, SpecOf } from 'drover/operator';
import { applyClusterDefaults, userSecretsOf } from '../cluster/defaults.js';
import { RPC_PORT, SQL_PORT } from '../database/connection.js';
import type { OBCluster, OBServer } from '../kinds/cluster.js';
import { GIB, quantityToNumber } from '../kinds/shared.js';
import { isStandalone, STANDALONE_ADDRESS } from '../relations.js';

type Container = ObjectOf<typeof Pod>['spec']['containers'][number];
type Server = Pick<ReadContext<typeof OBServer>, 'object' | 'spec'>;

export interface PodSurroundings {
  cluster: SpecOf<typeof OBCluster>;
  serviceIp: string | undefined;
}

export const PORTS = [
  { name: 'sql', port: SQL_PORT },
  { name: 'rpc', port: RPC_PORT },
];

const HOME = '/home/admin/oceanbase';
const PROBE = { initialDelaySeconds: 5, periodSeconds: 2 };
/** The database hands out this many CPUs to units, whatever the container's limit is. */
const MIN_CPU_COUNT = 16;
/** The image's start command sets these itself. */
const SET_BY_IMAGE = [
  'cpu_count',
  'datafile_size',
  'log_disk_size',
  'enable_syslog_recycle',
  'max_syslog_file_count',
];
/** The database's own minimum of 5 GiB leaves no room for a tenant on the smallest server that admission allows. */
const SMALL_UNITS = { __min_full_resource_pool_memory: String(2 * GIB) };

/** Kubernetes expands `$(NAME)` in a value unless the `$` is doubled. */
const toEnv = (variables: Record<string, string | undefined>): object[] =>
  Object.entries(variables).flatMap(([name, value]) =>
    value === undefined ? [] : [{ name, value: value.replaceAll('$', () => '$$') }],
  );

const identityOf = ({ spec }: Server): Record<string, string> => ({
  CLUSTER_NAME: spec.clusterName,
  CLUSTER_ID: String(spec.clusterId),
  ZONE_NAME: spec.zone,
});

const percentOf = (size: number | string, percent: number): string =>
  `${Math.floor((quantityToNumber(size) * percent) / 100 / GIB)}G`;

/**
 * The image pastes this list into a shell command, and the server splits it at commas. A value with a quote or a comma
 * is therefore left to its OBParameter, which sets it through SQL.
 */
function formatStartupOptions(cluster: PodSurroundings['cluster']): string {
  const { parameters = [] } = applyClusterDefaults(cluster);
  return Object.entries({
    ...SMALL_UNITS,
    ...Object.fromEntries(parameters.map(({ name, value }) => [name, value])),
  })
    .filter(([name, value]) => /^\w+$/.test(name) && !SET_BY_IMAGE.includes(name) && !/[',\n]/.test(value))
    .map(([name, value]) => `${name}='${value}'`)
    .join();
}

export function buildObserverContainer(server: Server, { cluster, serviceIp }: PodSurroundings): Container {
  const { image, resource, storage } = server.spec.observerTemplate;
  return {
    name: 'observer',
    image,
    command: [`${HOME}/bin/oceanbase-helper`, 'start'],
    workingDir: HOME,
    env: toEnv({
      ...identityOf(server),
      ...(isStandalone(server.object) ? { STANDALONE: 'standalone' } : { SVC_IP: serviceIp }),
      LD_LIBRARY_PATH: `${HOME}/lib`,
      CPU_COUNT: String(Math.max(MIN_CPU_COUNT, Math.ceil(quantityToNumber(resource.cpu)))),
      DATAFILE_SIZE: percentOf(storage.dataStorage.size, 20),
      LOG_DISK_SIZE: percentOf(storage.redoLogStorage.size, 95),
      EXTRA_OPTION: formatStartupOptions(cluster),
    }),
    ports: PORTS.map(({ name, port }) => ({ name, containerPort: port })),
    resources: { limits: resource },
    readinessProbe: { ...PROBE, tcpSocket: { port: 'sql' }, failureThreshold: 32 },
  };
}

/** Returns no container if the server has no monitor. */
export function buildMonitorContainers(server: Server, { cluster, serviceIp }: PodSurroundings): Container[] {
  const monitor = server.spec.monitorTemplate;
  if (monitor === undefined) return [];
  const secretKeyRef = { name: userSecretsOf(cluster).monitor, key: 'password' };
  return [
    {
      name: 'obagent',
      image: monitor.image,
      workingDir: '/home/admin/obagent',
      env: [
        ...toEnv({
          ...identityOf(server),
          HOST_IP: isStandalone(server.object) ? STANDALONE_ADDRESS : serviceIp,
          OB_MONITOR_STATUS: 'active',
          MONITOR_USER: 'monitor',
        }),
        { name: 'MONITOR_PASSWORD', valueFrom: { secretKeyRef } },
      ],
      ports: [
        { name: 'http', containerPort: 8088 },
        { name: 'pprof', containerPort: 8089 },
      ],
      resources: { limits: monitor.resource },
      readinessProbe: { ...PROBE, httpGet: { port: 'http', path: '/metrics/stat' } },
    },
  ];
}

import { expect, test } from 'vitest';
import { buildMonitorContainers, buildObserverContainer } from './containers.js';

const size = { size: '30Gi' };
const observer = {
  image: 'ob',
  resource: { cpu: 2, memory: '10Gi' },
  storage: { dataStorage: size, redoLogStorage: size, logStorage: size },
};
const identity = { clusterName: 'db', clusterId: 7 };

function environments(mode: string, parameters: object[] = []) {
  const server = {
    object: { metadata: { annotations: { 'oceanbase.oceanbase.com/mode': mode } } },
    spec: { ...identity, zone: 'z', observerTemplate: observer, monitorTemplate: observer },
  } as never;
  const around = {
    cluster: { ...identity, observer, parameters, userSecrets: {} } as never,
    serviceIp: '192.0.2.1',
  };
  return [buildObserverContainer(server, around), ...buildMonitorContainers(server, around)].map(({ env }) =>
    Object.fromEntries(
      (env as { name: string; value?: string; valueFrom?: object }[]).map((one) => [
        one.name,
        one.value ?? one.valueFrom,
      ]),
    ),
  );
}

test("the server's files fit in its volumes, and the monitor's password stays in its Secret", () => {
  expect(environments('service')).toMatchObject([
    { DATAFILE_SIZE: '6G', LOG_DISK_SIZE: '28G', CPU_COUNT: '16', SVC_IP: '192.0.2.1', CLUSTER_ID: '7' },
    {
      HOST_IP: '192.0.2.1',
      MONITOR_PASSWORD: { secretKeyRef: { name: 'db-7-monitor-user', key: 'password' } },
    },
  ]);
  expect(environments('standalone')).toMatchObject([{ STANDALONE: 'standalone' }, { HOST_IP: '127.0.0.1' }]);
});

test('a parameter cannot become a shell command, another parameter or a variable reference', () => {
  const parameters = Object.entries({ a: "'; reboot; '", b: '1,c=2', d: '$(HOME)' }).map(([name, value]) => ({
    name,
    value,
  }));
  expect(environments('', parameters)[0]?.EXTRA_OPTION).toBe(
    "__min_full_resource_pool_memory='2147483648',d='$$(HOME)',datafile_maxsize='28G',datafile_next='3G',memory_limit='9216M'",
  );
});

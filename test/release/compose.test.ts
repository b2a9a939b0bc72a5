/** Docker Compose itself accepts docker-compose.yml. Starting it would need a container engine. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { packageVersion } from '../../runtime/package-version.js';
import { servers } from '../support/servers.js';
import { ensureDockerCompose, run } from '../support/image/tools.js';

interface Service {
  image: string;
  build?: { context: string; dockerfile: string };
}

let compose: string;
beforeAll(async () => {
  compose = await ensureDockerCompose();
});

const resolveConfig = (kubeconfig: string | undefined): Promise<string> =>
  run(compose, ['--file', 'docker-compose.yml', 'config', '--format', 'json'], {
    DROVER_KUBECONFIG_FILE: kubeconfig,
    DROVER_VERSION: undefined,
    DROVER_USER: undefined,
  });

it('resolves to a bridge and a worker from the image of this version, with the kubeconfig mounted', async () => {
  const { services } = JSON.parse(await resolveConfig(servers.kubeconfig)) as {
    services: Record<string, Service>;
  };
  for (const service of [services.bridge, services.worker]) {
    expect(service).toMatchObject({
      image: `drover:${packageVersion()}`,
      user: '1000:1000',
      read_only: true,
      environment: { TEMPORAL_ADDRESS: 'temporal:7233', DROVER_KUBECONFIG: '/etc/drover/kubeconfig' },
      volumes: [{ source: servers.kubeconfig, target: '/etc/drover/kubeconfig', read_only: true }],
    });
  }
  const { context = '', dockerfile = 'missing' } = services.bridge?.build ?? {};
  expect(existsSync(join(context, dockerfile))).toBe(true);
  expect(services.worker).toMatchObject({ pull_policy: 'never' });
  expect(services.worker).not.toHaveProperty('build');
  expect(services.temporal).toMatchObject({
    environment: { DB: 'postgres12_pgx', POSTGRES_SEEDS: 'postgresql' },
  });
});

it('names the variable to set when the kubeconfig is not given', async () => {
  await expect(resolveConfig(undefined)).rejects.toThrow(
    /DROVER_KUBECONFIG_FILE.*set it to the path of the kubeconfig for your cluster/,
  );
});

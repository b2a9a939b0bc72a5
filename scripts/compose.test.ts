import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { BRIDGE } from '../crd-bridge/config.js';
import { readOptions } from '../runtime/options/read-options.js';
import { WORKER } from '../worker/config.js';
import { PROGRAM_ENTRIES } from './bundle/programs.js';

interface Service {
  image: string;
  command?: string[];
  restart?: string;
  depends_on?: Record<string, { condition: string }>;
  environment?: Record<string, string>;
  healthcheck?: { test: string[] };
  volumes?: string[];
  ports?: string[];
}

const root = fileURLToPath(new URL('..', import.meta.url));
const text = await readFile(`${root}docker-compose.yml`, 'utf8');
const { services, volumes } = parse(text, { merge: true }) as {
  services: Record<string, Service>;
  volumes: Record<string, unknown>;
};
const oneShot = (service: Service): boolean => service.restart?.startsWith('on-failure') ?? false;
const all = Object.entries(services).map(([name, service]) => ({ name, service }));

test.each(all)('$name has a pinned image', ({ service }) => {
  const image = service.image.replace(/\$\{[A-Z_]+:-([^}]+)\}/g, '$1');
  expect(image).toMatch(/:\d+\.\d+(\.\d+)?(-[a-z]+)?$/);
});

const waiting = all.filter(({ service }) => service.depends_on !== undefined);
test.each(waiting)('$name depends on existing services, with conditions that can be met', ({ service }) => {
  for (const [name, { condition }] of Object.entries(service.depends_on ?? {})) {
    const needed = services[name];
    expect(needed, name).toBeDefined();
    expect(condition).toBe(
      needed !== undefined && oneShot(needed) ? 'service_completed_successfully' : 'service_healthy',
    );
  }
});

test.each(all)(
  '$name has a health check unless it is one-shot, mounts existing sources, and listens only on loopback',
  ({ service }) => {
    if (!oneShot(service)) expect(service.healthcheck?.test.length).toBeGreaterThan(1);
    for (const mount of service.volumes ?? []) {
      const [source = ''] = mount.split(':');
      if (source.startsWith('.')) expect(existsSync(root + source)).toBe(true);
      else if (!source.startsWith('$')) expect(Object.keys(volumes)).toContain(source);
    }
    for (const port of service.ports ?? []) expect(port).toMatch(/^127\.0\.0\.1:/);
  },
);

test('the bridge and the worker accept their environment variables', () => {
  const settings = (name: string): Record<string, string> => services[name]?.environment ?? {};
  const known = new Set(['TEMPORAL_ADDRESS', 'TEMPORAL_NAMESPACE']);
  for (const name of ['bridge', 'worker']) {
    for (const variable of Object.keys(settings(name))) {
      if (!known.has(variable)) expect(variable).toMatch(/^DROVER_/);
    }
  }
  const values = {
    kubeconfig: '/etc/drover/kubeconfig',
    'health-host': '0.0.0.0',
    'health-port': 8081,
    'metrics-port': 9090,
  };
  const understood = { kind: 'values', values, warnings: [] };
  expect(readOptions(BRIDGE, [], settings('bridge'))).toMatchObject(understood);
  expect(readOptions(WORKER, [], settings('worker'))).toMatchObject(understood);
});

test('the commented lines turn the webhooks on', () => {
  const enabled = parse(text.replaceAll(/# (?=DROVER_WEBHOOK_|- 9443)/g, ''), { merge: true }) as {
    services: { bridge: Service };
  };
  const { environment = {}, ports } = enabled.services.bridge;
  expect(readOptions(BRIDGE, [], environment)).toMatchObject({
    values: { 'webhook-port': 9443, 'webhook-host': '0.0.0.0' },
    warnings: [],
  });
  expect(ports).toContain('9443:9443');
});

test('the commands point to files that the build produces', () => {
  for (const name of ['bridge', 'worker']) {
    const [program = ''] = services[name]?.command ?? [];
    expect(Object.keys(PROGRAM_ENTRIES).map((file) => `dist/programs/${file}.js`)).toContain(program);
  }
});

test('one service builds the image, and the other does not pull it', () => {
  expect(Object.keys(services).filter((name) => 'build' in services[name])).toEqual(['bridge']);
  expect(services.worker).toMatchObject({ image: services.bridge.image, pull_policy: 'never' });
});

test('the image build context includes every compiled directory', async () => {
  const config = JSON.parse(await readFile(`${root}tsconfig.build.json`, 'utf8')) as { include: string[] };
  const ignored = (await readFile(`${root}deploy/Dockerfile.dockerignore`, 'utf8')).split('\n');
  expect(ignored).not.toContain('*');
  // Benchmarks run only in a checkout.
  expect(config.include.filter((folder) => folder !== 'bench' && ignored.includes(folder))).toEqual([]);
});

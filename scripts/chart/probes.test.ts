/** Checks the probes and the shutdown of Drover's containers, in the plain manifests and in the rendered chart. */
import { readdirSync, readFileSync } from 'node:fs';
import type { V1Container, V1Deployment } from '@kubernetes/client-node';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { EVERYTHING_VALUES } from './renders.js';

function readContainers(file: string): (V1Container & { file: string })[] {
  const text = readFileSync(file, 'utf8');
  if (!text.includes('dist/programs/')) return [];
  return parseAllDocuments(text)
    .flatMap((document) => (document.toJS() as V1Deployment | null)?.spec?.template?.spec?.containers ?? [])
    .map((container) => ({ ...container, file }));
}

const manifests = readdirSync('deploy', { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.yaml') && !file.startsWith('chart'))
  .map((file) => `deploy/${file}`);
const containers = [...manifests, EVERYTHING_VALUES.replace('-values', '')].flatMap(readContainers);

it('finds every component', () => {
  expect(new Set(containers.map(({ name }) => name)).size).toBeGreaterThanOrEqual(8);
});

it.each(containers)('$name in $file has minutes to start', ({ startupProbe, livenessProbe }) => {
  const { httpGet, periodSeconds = 0, failureThreshold = 0 } = startupProbe ?? {};
  expect(httpGet).toEqual(livenessProbe?.httpGet);
  expect(periodSeconds * failureThreshold).toBeGreaterThanOrEqual(300);
});

it.each(containers.filter(({ ports }) => ports?.some(({ name }) => name !== 'health' && name !== 'metrics')))(
  '$name in $file keeps serving until it has left its Service',
  ({ lifecycle }) => {
    expect(lifecycle?.preStop?.sleep?.seconds).toBeGreaterThan(0);
  },
);

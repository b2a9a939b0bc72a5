/** Checks that a real API server accepts everything that the chart renders. */
import { execFile } from 'node:child_process';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { KubeClient } from '../../../kube/client.js';
import { isAlreadyExists } from '../../../kube/error.js';
import { loadKubeConfig } from '../../../kube/config.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import type { KubeObject } from '../../../kube/object.js';
import { findPrograms } from '../../../local/binaries/binaries.js';
import { HELM_INSTALL_TIMEOUT_MS, openHelm } from '../../../scripts/chart/helm.js';
import type { Helm } from '../../../scripts/chart/helm.js';
import {
  EVERYTHING_VALUES,
  OTHERWISE_VALUES,
  renderChart,
  TEMPORAL_DEV_VALUES,
} from '../../../scripts/chart/renders.js';
import { servers } from '../../support/servers.js';
import { poll } from '../../support/poll.js';

const progress = (): void => undefined;
const DEFINITION = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
/** The namespaces that the rendered objects use. */
const NAMESPACES = ['drover-system', 'shop', 'bank'];

/** Minimal CRDs of other projects, so that the API server accepts their objects. */
const THIRD_PARTY_CRDS = [
  { group: 'cert-manager.io', kind: 'Certificate' },
  { group: 'cert-manager.io', kind: 'Issuer' },
  { group: 'monitoring.coreos.com', kind: 'PodMonitor' },
  { group: 'monitoring.coreos.com', kind: 'ServiceMonitor' },
  { group: 'monitoring.coreos.com', kind: 'PrometheusRule' },
].map(({ group, kind }) => {
  const singular = kind.toLowerCase();
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    group,
    kind,
    definition: {
      ...DEFINITION,
      metadata: { name: `${singular}s.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind, singular, plural: `${singular}s`, listKind: `${kind}List` },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    },
  };
});

let kube: KubeClient;
let helm: Helm;
/** Objects to delete after the tests. */
const created: KubeObject[] = [];
const createIfMissing = async (object: KubeObject): Promise<void> => {
  const isNew = await kube.create(object).then(
    () => true,
    (error: unknown) => {
      if (isAlreadyExists(error)) return false;
      throw error;
    },
  );
  if (isNew) created.push(object);
};

beforeAll(async () => {
  kube = createKubeClient(loadKubeConfig({ file: servers.kubeconfig }));
  helm = await openHelm({ home: await mkdtemp(join(tmpdir(), 'apply-')), progress });
  for (const name of NAMESPACES)
    await createIfMissing({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  for (const { definition } of THIRD_PARTY_CRDS) await createIfMissing(definition);
  for (const { group, kind } of THIRD_PARTY_CRDS) {
    // A CRD is served shortly after it is created.
    await poll(
      () => kube.resolve(`${group}/v1`, kind).catch(() => undefined),
      (found) => found !== undefined,
    );
  }
}, HELM_INSTALL_TIMEOUT_MS);
afterAll(async () => {
  for (const { apiVersion = '', kind = '', metadata } of created)
    await kube.delete({ apiVersion, kind, name: metadata.name });
});

const renders: Record<string, () => Promise<string>> = {
  'with its defaults': () => renderChart(helm),
  'with everything': () => renderChart(helm, '--values', EVERYTHING_VALUES),
  'with the Temporal development server': () => renderChart(helm, '--values', TEMPORAL_DEV_VALUES),
  'with the alternative values': () => renderChart(helm, '--values', OTHERWISE_VALUES),
  'as the kustomize base': async () => {
    const { kubectl } = await findPrograms({ names: ['kubectl'], progress });
    const { stdout } = await promisify(execFile)(kubectl.path, ['kustomize', 'deploy/kustomize'], {
      maxBuffer: 64 << 20,
    });
    return stdout;
  },
};

it.each(Object.keys(renders))('the API server accepts the chart %s', async (name) => {
  const objects = parseAllDocuments((await renders[name]?.()) ?? '')
    .map((document) => document.toJS({ maxAliasCount: -1 }) as KubeObject | null)
    .filter((object) => object !== null);
  expect(objects.length).toBeGreaterThan(20);
  const rejected: string[] = [];
  for (const object of objects) {
    const { apiVersion = '', kind = '', metadata } = object;
    // Use another name: the test environment's webhook has a URL, and merging a Service into it would be rejected.
    if (kind.endsWith('WebhookConfiguration')) metadata.name = `${metadata.name}-of-the-chart`;
    await kube
      .patch({ apiVersion, kind, name: metadata.name, namespace: metadata.namespace }, object, {
        kind: 'apply',
        force: true,
        fieldManager: 'test',
        dryRun: true,
        fieldValidation: 'Strict',
      })
      .catch((error: unknown) => rejected.push(`${kind} ${metadata.name}: ${String(error)}`));
  }
  expect(rejected).toEqual([]);
});

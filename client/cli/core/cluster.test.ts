import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CliError } from './cli-error.js';
import { chooseKubeconfig, openCluster } from './cluster.js';

const kubeconfig = (context: string, namespace?: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': context,
    contexts: [{ name: context, context: { cluster: context, user: context, namespace } }],
    clusters: [{ name: context, cluster: { server: 'http://127.0.0.1:1' } }],
    users: [{ name: context, user: {} }],
  });

let folder: string;
let userKubeconfig: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-cluster-'));
  userKubeconfig = join(folder, 'own.yaml');
  await writeFile(userKubeconfig, kubeconfig('production', 'payments'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function writeLocalEnvironment(): Promise<void> {
  await writeFile(join(folder, 'kubeconfig'), kubeconfig('drover'));
  await writeFile(join(folder, 'endpoints.json'), JSON.stringify({ temporal: '127.0.0.1:7233' }));
}

const standalone = { env: {}, asKubectlPlugin: false };
const asPlugin = { env: {}, asKubectlPlugin: true };

describe('cluster selection', () => {
  it('uses the data directory of a running environment', async () => {
    await writeLocalEnvironment();
    const cluster = await openCluster({ dataDir: folder }, standalone);
    expect(cluster.context).toBe('drover');
    expect(cluster.namespace).toBe('default');
    expect(cluster.local?.endpoints.temporal).toBe('127.0.0.1:7233');
  });

  it.for([
    ['http://127.0.0.1:1', '127.0.0.1:7233'],
    ['http://127.0.0.1:2', undefined],
  ])(
    'uses the current cluster, and with a data directory running for %s, Temporal %s',
    async ([kubernetes, temporal]) => {
      await writeFile(
        join(folder, 'endpoints.json'),
        JSON.stringify({ kubernetes, temporal: '127.0.0.1:7233' }),
      );
      const cluster = await openCluster(
        { dataDir: folder, useCurrentCluster: true },
        { ...standalone, env: { KUBECONFIG: userKubeconfig } },
      );
      expect(cluster.context).toBe('production');
      expect(cluster.local?.endpoints.temporal).toBe(temporal);
    },
  );

  it('prefers an explicit kubeconfig to a running data directory', async () => {
    await writeLocalEnvironment();
    const cluster = await openCluster({ dataDir: folder, kubeconfig: userKubeconfig }, standalone);
    expect(cluster.context).toBe('production');
    expect(cluster.namespace).toBe('payments');
    expect(cluster.local).toBeUndefined();
  });

  it('prefers an explicit namespace to that of the context', async () => {
    const cluster = await openCluster({ kubeconfig: userKubeconfig, namespace: 'other' }, standalone);
    expect(cluster.namespace).toBe('other');
  });

  it('never uses the KUBECONFIG variable without a flag', async () => {
    const error = await chooseKubeconfig(
      { dataDir: join(folder, 'none') },
      { env: { KUBECONFIG: userKubeconfig }, asKubectlPlugin: false },
    ).catch((caught: unknown) => caught);
    expect(error).toBeInstanceOf(CliError);
    expect((error as CliError).message).toContain('nothing is running in');
    expect((error as CliError).hints.join('\n')).toContain(`KUBECONFIG=${userKubeconfig} is not used`);
  });

  it('uses the current cluster on request, and as a kubectl plugin', async () => {
    expect(await chooseKubeconfig({ useCurrentCluster: true }, standalone)).toEqual({ kind: 'user' });
    expect(await chooseKubeconfig({}, asPlugin)).toEqual({ kind: 'user' });
  });

  it('uses a data directory as a kubectl plugin only if it is specified', async () => {
    await writeLocalEnvironment();
    expect((await chooseKubeconfig({ dataDir: folder }, asPlugin)).kind).toBe('embedded');
  });

  it('rejects mutually exclusive flags', async () => {
    await expect(
      chooseKubeconfig({ kubeconfig: userKubeconfig, useCurrentCluster: true }, standalone),
    ).rejects.toThrow('are mutually exclusive');
  });

  it('lists the available contexts when one is unknown', async () => {
    const error = await openCluster({ kubeconfig: userKubeconfig, context: 'staging' }, standalone).catch(
      (caught: unknown) => caught,
    );
    expect((error as CliError).message).toContain('has no context "staging"');
    expect((error as CliError).hints).toEqual(['available contexts: production']);
  });

  it('reports a missing or invalid kubeconfig file', async () => {
    await expect(openCluster({ kubeconfig: join(folder, 'missing') }, standalone)).rejects.toThrow(
      /kubeconfig file .* not found/,
    );
    const broken = join(folder, 'broken');
    await writeFile(broken, 'contexts: [');
    await expect(openCluster({ kubeconfig: broken }, standalone)).rejects.toThrow('cannot read kubeconfig');
  });
});

/**
 * Runs a task-flow operator on the local control plane, as two processes that each have only their generated role.
 */
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { KIT_LABEL } from '../api/task-flow/annotations.js';
import type { KubeClient } from '../kube/client.js';
import { loadKubeConfig } from '../kube/config.js';
import { createKubeClient } from '../kube/kubeconfig-client.js';
import type { TypedObject } from '../kube/object.js';
import { packageRoot } from '../runtime/package-root.js';
import { respondsOk } from './network/responds-ok.js';
import { applyCrds, readObjects } from './apply.js';
import type { ChildContext } from './processes/children.js';
import type { ChildCommand, LocalOperator } from './options.js';
import { awaitAllOrThrow } from './progress.js';
import type { ProcessRunner } from './processes/runner.js';
import { writeJson } from './data/state.js';
import type { LocalState } from './data/state.js';
import { systemNamespace } from './control-plane/system-namespace.js';

const TOKEN_SECONDS = 365 * 86_400;

/** The OceanBase operator, with the simulator as its database. */
export async function oceanbaseOperator(env: Record<string, string> = {}): Promise<LocalOperator> {
  const program = (name: string): ChildCommand => ({
    command: process.execPath,
    args: [join(packageRoot(), 'dist', 'programs', `${name}.js`)],
  });
  return {
    name: 'oceanbase',
    program: { ...program('oceanbase'), env },
    simulator: program('oceanbase-simulator'),
    manifests: await readObjects(join(packageRoot(), 'deploy', 'operators', 'oceanbase')),
  };
}

/** Returns the OceanBase operator if the environment has started it and has not been stopped since. */
export async function findStartedOperator({
  mode,
  processes,
}: LocalState): Promise<LocalOperator | undefined> {
  const { operatorBridge, operatorWorker, oceanbase } = processes;
  const wasStarted = [operatorBridge, operatorWorker, oceanbase]
    .flatMap((record) => record?.command ?? [])
    .some((word) => /^oceanbase(-simulator)?\.js$/.test(basename(word)));
  return wasStarted && mode.cluster === 'embedded' ? oceanbaseOperator() : undefined;
}

/** Installs an operator and starts those of its processes that are not running. */
export async function startOperator(
  { name, program, manifests, simulator }: LocalOperator,
  runner: ProcessRunner,
  { paths, ports, temporal, namespace }: Pick<ChildContext, 'paths' | 'ports' | 'temporal' | 'namespace'>,
): Promise<void> {
  const admin = createKubeClient(loadKubeConfig({ file: paths.kubeconfig }));
  const isForeign = await Promise.all(manifests.map((object) => isForeignCrd(admin, object)));
  await applyCrds(
    admin,
    manifests.filter((_, index) => !isForeign[index]),
  );
  const start = (
    process: 'oceanbase' | 'operatorBridge' | 'operatorWorker',
    child: ChildCommand,
    env: Record<string, string>,
  ): Promise<void> =>
    runner.ensure({
      ...child,
      name: process,
      env: { ...env, ...child.env },
      log: join(paths.logs, `${process}.log`),
      ready: () => respondsOk(`http://127.0.0.1:${ports[process]}/readyz`),
      readyTimeoutMs: 120_000,
    });
  const startComponent = async (
    component: string,
    process: 'operatorBridge' | 'operatorWorker',
  ): Promise<void> => {
    const kubeconfig = join(paths.root, `${process}.kubeconfig`);
    await writeJson(
      kubeconfig,
      await buildServiceAccountKubeconfig(admin, paths.kubeconfig, `${name}-operator-${component}`),
    );
    await start(process, program, {
      TEMPORAL_ADDRESS: temporal,
      TEMPORAL_NAMESPACE: namespace,
      DROVER_ONLY: component,
      DROVER_KUBECONFIG: kubeconfig,
      DROVER_NAMESPACE: systemNamespace,
      DROVER_HEALTH_PORT: String(ports[process]),
      DROVER_WEBHOOK_PORT: String(ports.operatorWebhook),
      DROVER_WEBHOOK_URL: `https://127.0.0.1:${ports.operatorWebhook}`,
      DROVER_UNSEALED_STEERING: 'All',
      OCEANBASE_URL: `http://127.0.0.1:${ports.oceanbase}`,
    });
  };
  const flags = [
    '--kubeconfig',
    paths.kubeconfig,
    '--port',
    String(ports.oceanbase),
    '--journal',
    paths.oceanbaseJournal,
  ];
  await awaitAllOrThrow([
    startComponent('bridge', 'operatorBridge'),
    startComponent('worker', 'operatorWorker'),
    ...(simulator === undefined
      ? []
      : [start('oceanbase', { ...simulator, args: [...simulator.args, ...flags] }, {})]),
  ]);
}

/** Whether the cluster has this CRD from another project. The kit's own CRDs are updated, or they would prune new fields. */
async function isForeignCrd(
  admin: KubeClient,
  { apiVersion, kind, metadata }: TypedObject,
): Promise<boolean> {
  if (kind !== 'CustomResourceDefinition') return false;
  const installed = await admin.get({ apiVersion, kind, name: metadata.name });
  return installed !== undefined && installed.metadata.labels?.[KIT_LABEL] === undefined;
}

/** Returns the administrator's kubeconfig with a service account token in place of the certificate. */
async function buildServiceAccountKubeconfig(
  admin: KubeClient,
  adminFile: string,
  account: string,
): Promise<object> {
  const { status } = await admin.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${systemNamespace}/serviceaccounts/${account}/token`,
    body: {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: { expirationSeconds: TOKEN_SECONDS },
    },
  });
  const config = JSON.parse(await readFile(adminFile, 'utf8')) as { users: { name: string }[] };
  return { ...config, users: config.users.map(({ name }) => ({ name, user: { token: status.token } })) };
}

/** The command line and readiness check of each control plane process. */
import { join } from 'node:path';
import { Agent } from 'undici';
import type { KubeClient } from '../../kube/client.js';
import { respondsOk } from '../network/responds-ok.js';
import { SERVICE_RANGE, type ControlPlaneCredentials } from './credentials.js';
import type { ControlPlaneOptions, ControlPlaneProcess, ControlPlaneProgram } from './options.js';
import { fakeNodeSelector } from '../fake-node/node.js';
import type { ProcessSpec } from '../processes/processes.js';
import { existsSync } from 'node:fs';

const startTimeoutMs = 60_000;

/**
 * The controllers that the examples and tests depend on: those that make Jobs, workloads, namespaces, garbage
 * collection, the deletion of claims and service accounts behave as on a real cluster, and the one that removes the not-ready taint from the
 * fake node. Controllers that need a cloud, volumes or a network are omitted.
 */
const controllers = [
  'clusterrole-aggregation-controller',
  'cronjob-controller',
  'daemonset-controller',
  'deployment-controller',
  'garbage-collector-controller',
  'job-controller',
  'namespace-controller',
  'node-lifecycle-controller',
  'persistentvolumeclaim-protection-controller',
  'pod-garbage-collector-controller',
  'replicaset-controller',
  'resourcequota-controller',
  'root-ca-certificate-publisher-controller',
  'serviceaccount-controller',
  'serviceaccount-token-controller',
  'statefulset-controller',
  'taint-eviction-controller',
  'ttl-after-finished-controller',
  'validatingadmissionpolicy-status-controller',
];

/** The credentials and files that are created before any process starts. */
export interface ControlPlaneFiles {
  credentials: ControlPlaneCredentials;
  admin: KubeClient;
  /** Configuration files. */
  schedulerConfig: string;
  stages: string;
}

/** Builds the process specs of a prepared control plane. */
export function controlPlaneProcesses(
  options: ControlPlaneOptions,
  files: ControlPlaneFiles,
): Record<ControlPlaneProcess, ProcessSpec> {
  const { paths, ports, programs } = options;
  const { admin, credentials, schedulerConfig, stages } = files;
  const etcd = `https://127.0.0.1:${ports.etcd}`;
  const etcdClient = new Agent({ connect: { ...credentials.etcdClient, timeout: 3000 } });
  const spec = (
    name: ControlPlaneProcess,
    program: ControlPlaneProgram,
    args: string[],
    ready: () => Promise<boolean> = () => Promise.resolve(true),
  ): ProcessSpec => ({
    name,
    command: programs[program].path,
    args,
    env: { KUBECONFIG: undefined },
    log: join(paths.logs, `${name}.log`),
    ready,
    readyTimeoutMs: startTimeoutMs,
  });
  return {
    etcd: spec('etcd', 'etcd', etcdArguments(options, etcd), () => respondsOk(`${etcd}/health`, etcdClient)),
    apiserver: spec(
      'apiserver',
      'kube-apiserver',
      apiServerArguments(options, credentials, etcd),
      async () => {
        await admin.text({ method: 'GET', path: '/readyz', timeoutMs: 2000 }, 1000);
        return true;
      },
    ),
    controllerManager: spec(
      'controllerManager',
      'kube-controller-manager',
      controllerManagerArguments(options, credentials),
    ),
    scheduler: spec('scheduler', 'kube-scheduler', ['--config', schedulerConfig, '--secure-port', '0']),
    kwok: spec('kwok', 'kwok', [
      ...['--kubeconfig', credentials.kubeconfigs.kwok, '--config', stages],
      ...['--manage-nodes-with-label-selector', fakeNodeSelector, '--node-lease-duration-seconds', '40'],
    ]),
  };
}

function etcdArguments({ paths, ports, ephemeral }: ControlPlaneOptions, server: string): string[] {
  const pki = (file: string): string => join(paths.pki, file);
  const peer = `https://127.0.0.1:${ports.etcdPeer}`;
  return [
    ...['--name', 'drover', '--data-dir', ephemeral ? paths.etcdEphemeral : paths.etcd],
    ...['--listen-client-urls', server, '--advertise-client-urls', server],
    ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
    ...['--initial-cluster', `drover=${peer}`],
    ...['--client-cert-auth', '--trusted-ca-file', pki('etcd-ca.crt')],
    ...['--cert-file', pki('etcd.crt'), '--key-file', pki('etcd.key')],
    ...['--peer-client-cert-auth', '--peer-trusted-ca-file', pki('etcd-ca.crt')],
    ...['--peer-cert-file', pki('etcd.crt'), '--peer-key-file', pki('etcd.key')],
    ...['--auto-compaction-retention', '1h', '--log-level', 'warn'],
    ...(ephemeral ? ['--unsafe-no-fsync'] : []),
  ];
}

function apiServerArguments(
  { paths, ports }: ControlPlaneOptions,
  { serviceAccounts }: ControlPlaneCredentials,
  etcd: string,
): string[] {
  const pki = (file: string): string => join(paths.pki, file);
  return [
    ...['--bind-address', '127.0.0.1', '--secure-port', String(ports.apiserver)],
    ...['--advertise-address', '127.0.0.1', '--endpoint-reconciler-type', 'none'],
    ...['--tls-cert-file', pki('apiserver.crt'), '--tls-private-key-file', pki('apiserver.key')],
    ...['--client-ca-file', pki('ca.crt')],
    ...['--etcd-servers', etcd, '--etcd-cafile', pki('etcd-ca.crt')],
    ...['--etcd-certfile', pki('etcd-client.crt'), '--etcd-keyfile', pki('etcd-client.key')],
    ...['--service-account-issuer', 'https://kubernetes.default.svc'],
    ...['--service-account-key-file', serviceAccounts.publicKey],
    ...['--service-account-signing-key-file', serviceAccounts.privateKey],
    ...['--authorization-mode', 'Node,RBAC', '--anonymous-auth=false'],
    ...['--service-cluster-ip-range', SERVICE_RANGE, '--allow-privileged', '--profiling=false'],
    ...(existsSync(paths.authentication) ? ['--authentication-config', paths.authentication] : []),
    ...(existsSync(paths.auditPolicy)
      ? ['--audit-policy-file', paths.auditPolicy, '--audit-log-path', paths.auditLog]
      : []),
  ];
}

function controllerManagerArguments(
  { paths, moreControllers = [] }: ControlPlaneOptions,
  { kubeconfigs, serviceAccounts }: ControlPlaneCredentials,
): string[] {
  return [
    ...['--kubeconfig', kubeconfigs['controller-manager'], '--use-service-account-credentials'],
    ...['--service-account-private-key-file', serviceAccounts.privateKey],
    ...['--root-ca-file', join(paths.pki, 'ca.crt')],
    ...['--leader-elect=false', '--secure-port', '0', '--profiling=false'],
    ...['--controllers', [...controllers, ...moreControllers].join(',')],
    ...['--node-monitor-period', '2s', '--kube-api-qps', '200', '--kube-api-burst', '400'],
    ...['--concurrent-job-syncs', '10'],
  ];
}

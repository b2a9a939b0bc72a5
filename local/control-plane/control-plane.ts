import { join } from 'node:path';
import { stringify } from 'yaml';
import { certificateEndpoint } from '../../kube/certificate-endpoint.js';
import { createEndpointClient, type KubeClient } from '../../kube/client.js';
import { issueControlPlaneCredentials } from './credentials.js';
import type { ControlPlaneOptions, ControlPlaneProcess } from './options.js';
import { controlPlaneProcesses } from './processes.js';
import { buildKwokStages } from '../fake-node/stages.js';
import type { ProcessSpec } from '../processes/processes.js';
import { writePrivateFileAtomically } from '../data/state.js';

/** A prepared control plane. Its files are written, but no process is started. */
export interface ControlPlane {
  server: string;
  specs: Record<ControlPlaneProcess, ProcessSpec>;
  /** A client with the administrator's certificate. */
  admin: KubeClient;
  /** The kubeconfig files of Drover's own processes. */
  kubeconfigs: { bridge: string; worker: string; server: string; clusternet: string };
}

/** Writes the certificates, kubeconfigs and configuration files, and returns the spec of each process. */
export async function prepareControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  const { paths, ports } = options;
  const server = `https://127.0.0.1:${ports.apiserver}`;
  const credentials = await issueControlPlaneCredentials(paths, server);
  const schedulerConfig = join(paths.data, 'scheduler.yaml');
  const stages = join(paths.data, 'stages.yaml');
  await writePrivateFileAtomically(
    schedulerConfig,
    schedulerConfiguration(credentials.kubeconfigs.scheduler),
  );
  await writePrivateFileAtomically(stages, buildKwokStages());
  const admin = createEndpointClient(certificateEndpoint({ server, ...credentials.admin }));
  const { bridge, worker, server: stateServer, clusternet } = credentials.kubeconfigs;
  return {
    server,
    specs: controlPlaneProcesses(options, { credentials, admin, schedulerConfig, stages }),
    admin,
    kubeconfigs: { bridge, worker, server: stateServer, clusternet },
  };
}

function schedulerConfiguration(kubeconfigFile: string): string {
  return stringify({
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    leaderElection: { leaderElect: false },
    clientConnection: { kubeconfig: kubeconfigFile, qps: 200, burst: 400 },
  });
}

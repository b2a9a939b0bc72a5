import { join } from 'node:path';
import { stringify } from 'yaml';
import { certificateEndpoint } from '../kube/certificate-endpoint.js';
import { createEndpointClient, type KubeClient } from '../kube/client.js';
import { issueCredentials } from './control-plane-credentials.js';
import type { ControlPlaneOptions, ControlPlaneProcess } from './control-plane-options.js';
import { controlPlaneProcesses } from './control-plane-processes.js';
import { stagesFile } from './fake-node/stages.js';
import type { ProcessSpec } from './processes.js';
import { writeWhole } from './state.js';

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
export async function layOutControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  const { paths, ports } = options;
  const server = `https://127.0.0.1:${ports.apiserver}`;
  const credentials = await issueCredentials(paths, server);
  const schedulerConfig = join(paths.data, 'scheduler.yaml');
  const stages = join(paths.data, 'stages.yaml');
  await writeWhole(schedulerConfig, schedulerConfiguration(credentials.kubeconfigs.scheduler));
  await writeWhole(stages, stagesFile());
  const admin = createEndpointClient(certificateEndpoint({ server, ...credentials.admin }));
  const { bridge, worker, server: states, clusternet } = credentials.kubeconfigs;
  return {
    server,
    specs: controlPlaneProcesses(options, { credentials, admin, schedulerConfig, stages }),
    admin,
    kubeconfigs: { bridge, worker, server: states, clusternet },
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

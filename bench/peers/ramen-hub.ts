/** Runs a build of Ramen's hub operator, which the user supplies, against the local environment's hub. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parse, stringify } from 'yaml';
import { RAMEN_SETTINGS } from '../../api/placement/names.js';
import { SIM_RAMEN_NAMESPACE } from '../../local/placement/hub-objects.js';
import type { System } from '../lib/system.js';

export interface RamenHub {
  pid: number;
  /** Rejects when the operator exits, so that a wait for its work does not hang. */
  exited: Promise<never>;
  stop(): void;
}

/** By default the operator listens on all interfaces, needs a pod for leader election, and installs itself with OLM. */
const LOCAL_SETTINGS = {
  // Ramen's own default, which only its recent builds merge into an existing configuration.
  maxConcurrentReconciles: 50,
  health: { healthProbeBindAddress: '0' },
  metrics: { bindAddress: '0' },
  leaderElection: { leaderElect: false },
  drClusterOperator: { deploymentAutomationEnabled: false, s3SecretDistributionEnabled: false },
};

export async function startRamenHub(binary: string, { kube, kubeconfig }: System): Promise<RamenHub> {
  const key = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    namespace: SIM_RAMEN_NAMESPACE,
    name: RAMEN_SETTINGS.configMap,
  };
  const text = (await kube.get<{ data: Record<string, string> }>(key))?.data[RAMEN_SETTINGS.key] ?? '{}';
  const settings = stringify({ ...(parse(text) as object), ...LOCAL_SETTINGS });
  await kube.patch(key, { data: { [RAMEN_SETTINGS.key]: settings } }, { kind: 'merge' });

  const logPath = join(dirname(kubeconfig), 'ramen-hub.log');
  const log = await open(logPath, 'w');
  // Logging at Ramen's default level would count toward its CPU time.
  const child = spawn(binary, ['--zap-log-level=error'], {
    env: { KUBECONFIG: kubeconfig, RAMEN_CONTROLLER_TYPE: 'dr-hub', POD_NAMESPACE: SIM_RAMEN_NAMESPACE },
    stdio: ['ignore', log.fd, log.fd],
  });
  await Promise.all([once(child, 'spawn'), log.close()]);
  const exited = once(child, 'exit').then(([code]) => {
    throw new Error(`Ramen's hub operator exited with code ${String(code)}; see ${logPath}`);
  });
  exited.catch(() => undefined);
  return { pid: child.pid ?? 0, exited, stop: () => void child.kill('SIGKILL') };
}

/** A second, real control plane for actions with a `target`. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { KubeClient } from '../../kube/client.js';
import { down, up } from '../../local/index.js';
import { connect } from './action-driver.js';
import { servers } from './servers.js';

export interface SecondCluster {
  /** An administrator's client. */
  kube: KubeClient;
  /** The contents of an administrator's kubeconfig. */
  kubeconfig: string;
  close(): Promise<void>;
}

/** Like a real target, it has none of Drover's CRDs unless `crdDir` names them. */
export async function startSecondCluster(crdDir?: string): Promise<SecondCluster> {
  const options = {
    dataDir: await mkdtemp(join(tmpdir(), 'drover-second-')),
    ephemeral: true,
    temporal: servers.temporal,
    temporalNamespace: servers.temporalNamespace,
    crdDir,
    progress: () => undefined,
  };
  const { kubeconfig } = await up(options);
  return {
    kube: connect(kubeconfig),
    kubeconfig: await readFile(kubeconfig, 'utf8'),
    async close() {
      await down(options);
      await rm(options.dataDir, { recursive: true, force: true });
    },
  };
}

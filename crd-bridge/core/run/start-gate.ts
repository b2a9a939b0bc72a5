import { errorMessage } from '../../../api/core/errors.js';
import type { KindDescriptor } from '../../../api/core/kind-descriptor.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { describeControllerEvidence, findPreviousController } from '../../../kube/previous-controller.js';
import type { BridgeConfig } from '../../config.js';
import { createCrdCheck } from '../crd-check.js';
import { createGate } from '../queue/gate.js';
import { createOtherInstallationCheck } from '../other-installation.js';
import type { StartGate } from '../queue/gate.js';
import type { Log } from '../log.js';

/** Check interval while the gate is closed. It is short because a user is probably waiting. */
const CLOSED_CHECK_MS = 3000;

/**
 * The gate is closed while the controller that Drover replaces is running (S5.14), while an older Drover installation
 * exists in the cluster, and while the installed CRDs lack fields that the bridge writes.
 */
export function createStartGate(parts: {
  config: BridgeConfig;
  kube: KubeClient;
  kinds: readonly KindDescriptor[];
  log: Log;
}): StartGate {
  const { config, kube, log } = parts;
  const checks = [
    createPreviousControllerCheck(config, kube),
    createOtherInstallationCheck(config, kube),
    createCrdCheck(parts),
  ];
  return createGate({
    async check() {
      for (const check of checks) {
        const found = await check();
        if (found !== undefined) return found;
      }
      return undefined;
    },
    openMs: config['previous-controller-check'],
    closedMs: Math.min(CLOSED_CHECK_MS, config['previous-controller-check']),
    log,
  });
}

function createPreviousControllerCheck(
  config: BridgeConfig,
  kube: KubeClient,
): () => Promise<string | undefined> {
  const names = config['previous-controller'];
  if (names.length === 0) return () => Promise.resolve(undefined);
  const namespace = config['previous-controller-namespace'];
  const options = { names, ...(namespace !== undefined && { namespace }) };
  return async () => {
    try {
      const signs = await findPreviousController(kube, options);
      return signs.length === 0
        ? undefined
        : `the previous controller is still running: ${describeControllerEvidence(signs)}; scale it to zero, and executions start here automatically`;
    } catch (error) {
      const advice =
        error instanceof KubeError && error.code === 403
          ? '; grant the permissions in deploy/rbac/bridge.yaml of the Drover package or, if no other controller for these kinds was ever installed, set --previous-controller= (DROVER_PREVIOUS_CONTROLLER)'
          : '';
      throw new Error(`cannot check whether another controller is running: ${errorMessage(error)}${advice}`, {
        cause: error,
      });
    }
  };
}

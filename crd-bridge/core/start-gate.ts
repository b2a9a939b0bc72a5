import { errorMessage } from '../../api/core/errors.js';
import type { KindDescriptor } from '../../api/core/kind-descriptor.js';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import { describeSigns, findPreviousController } from '../../kube/previous-controller.js';
import type { BridgeConfig } from '../config.js';
import { definitionsLook } from './definitions-look.js';
import { createGate } from './gate.js';
import { otherInstallationLook } from './other-installation.js';
import type { Gate } from './gate.js';
import type { Log } from './log.js';

/** Check interval while the gate is closed. It is short because a user is probably waiting. */
const CLOSED_LOOK_MS = 3000;

/**
 * The gate is closed while the controller that Drover replaces is running (S5.14), while an older Drover installation
 * exists in the cluster, and while the installed CRDs lack fields that the bridge writes.
 */
export function startGate(parts: {
  config: BridgeConfig;
  kube: KubeClient;
  kinds: readonly KindDescriptor[];
  log: Log;
}): Gate {
  const { config, kube, log } = parts;
  const looks = [takeoverLook(config, kube), otherInstallationLook(config, kube), definitionsLook(parts)];
  return createGate({
    async look() {
      for (const look of looks) {
        const found = await look();
        if (found !== undefined) return found;
      }
      return undefined;
    },
    openMs: config['previous-controller-check'],
    closedMs: Math.min(CLOSED_LOOK_MS, config['previous-controller-check']),
    log,
  });
}

function takeoverLook(config: BridgeConfig, kube: KubeClient): () => Promise<string | undefined> {
  const names = config['previous-controller'];
  if (names.length === 0) return () => Promise.resolve(undefined);
  const namespace = config['previous-controller-namespace'];
  const options = { names, ...(namespace !== undefined && { namespace }) };
  return async () => {
    try {
      const signs = await findPreviousController(kube, options);
      return signs.length === 0
        ? undefined
        : `the previous controller is still running: ${describeSigns(signs)}; scale it to zero, and executions start here automatically`;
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

import { isObject } from '../../../../api/core/json.js';
import { asWarning } from '../../../../api/core/warning.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { listManagedClusters } from './clusternet.js';
import { renderGlobalizationSpec } from '../../../../api/plan/actions/clusternet-body.js';
import { evaluateSelector } from '../../../../api/core/label-selector.js';
import type { ObjectHandlerOptions } from '../objects/object-action.js';
import type { ObjectHandler } from '../objects/object-handler.js';
import { createOverrideHandler } from './override-object.js';

/**
 * Handles Globalization actions, which override what Clusternet deploys to many clusters (GlobalizationAction in
 * bcs-drplan-controller). The object is cluster-scoped. Without a clusterAffinity it affects every cluster.
 */
export function createGlobalizationHandler(options: Partial<ObjectHandlerOptions> = {}): ObjectHandler {
  return createOverrideHandler(
    {
      kind: 'Globalization',
      outputs: 'globalizationRef',
      read({ action: { globalization: block }, scope }) {
        if (block === undefined) return undefined;
        return {
          operation: block.operation,
          name: renderString(block.name, scope),
          body: renderGlobalizationSpec(block, scope),
        };
      },
      async findWarning({ spec }, { kube, signal }) {
        const affinity = isObject(spec) ? spec.clusterAffinity : undefined;
        if (affinity === undefined || affinity === null) return undefined;
        // Only a hint: an account may be allowed to write Globalizations without being allowed to list clusters.
        const clusters = await listManagedClusters(kube, signal).catch(() => undefined);
        const matches = clusters?.some(({ metadata }) => {
          const selection = evaluateSelector(affinity, metadata.labels ?? {});
          return selection.ok && selection.matches;
        });
        return matches === false
          ? asWarning(
              'NoClusterMatches',
              'no ManagedCluster matches its clusterAffinity, so it has no effect; correct the labels',
            )
          : undefined;
      },
    },
    options,
  );
}

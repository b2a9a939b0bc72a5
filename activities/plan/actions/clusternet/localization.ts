import { renderString } from '../../../../api/plan/template/render.js';
import { CLUSTERS } from './clusternet.js';
import { renderLocalizationSpec } from '../../../../api/plan/actions/clusternet-body.js';
import type { ObjectHandlerOptions } from '../objects/object-action.js';
import type { ObjectHandler } from '../objects/object-handler.js';
import { createOverrideHandler } from './override-object.js';
import { asWarning } from '../../../../api/core/warning.js';

/**
 * Handles Localization actions, which override what Clusternet deploys to one cluster (LocalizationAction in
 * bcs-drplan-controller; S3.31, S3.32).
 */
export function createLocalizationHandler(options: Partial<ObjectHandlerOptions> = {}): ObjectHandler {
  return createOverrideHandler(
    {
      kind: 'Localization',
      outputs: 'localizationRef',
      read({ action: { localization: block }, scope }) {
        if (block === undefined) return undefined;
        return {
          operation: block.operation,
          name: renderString(block.name, scope),
          namespace: renderString(block.namespace, scope),
          body: renderLocalizationSpec(block, scope),
        };
      },
      async findWarning({ metadata: { namespace = '' } }, { kube }) {
        const clusters = await kube
          .list({ apiVersion: CLUSTERS, kind: 'ManagedCluster' }, { namespace, limit: 1 })
          // Only a hint: an account may be allowed to write Localizations without being allowed to list clusters.
          .catch(() => undefined);
        return clusters?.items.length === 0
          ? asWarning(
              'NoClusterMatches',
              `namespace ${namespace} has no ManagedCluster, so it has no effect; a Localization must be in its cluster's namespace`,
            )
          : undefined;
      },
    },
    options,
  );
}

/** ApplicationSets on a hub without Argo CD. */
import { RAMEN_LABELS } from '../../../api/placement/names.js';
import type { KubeClient } from '../../../kube/client.js';
import { poll } from '../../support/poll.js';

export const APPLICATION_SET = { apiVersion: 'argoproj.io/v1alpha1', kind: 'ApplicationSet' };

export async function installApplicationSetCrd(hub: KubeClient): Promise<void> {
  await hub.create({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'applicationsets.argoproj.io' },
    spec: {
      group: 'argoproj.io',
      scope: 'Namespaced',
      names: { kind: APPLICATION_SET.kind, plural: 'applicationsets' },
      versions: [
        {
          name: 'v1alpha1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
        },
      ],
    },
  });
  await poll(() => hub.list(APPLICATION_SET).then(Boolean, () => false), Boolean);
}

/**
 * Builds an ApplicationSet for the Placement of the same name.
 *
 * @param wrap nests the Placement's generator in another one
 */
export function buildApplicationSet(
  metadata: { namespace: string; name: string },
  destination: string,
  wrap = (generator: object): object => generator,
) {
  const labelSelector = { matchLabels: { [RAMEN_LABELS.placement]: metadata.name } };
  return {
    ...APPLICATION_SET,
    metadata,
    spec: {
      generators: [wrap({ clusterDecisionResource: { labelSelector } })],
      template: { spec: { destination: { namespace: destination } } },
    },
  };
}

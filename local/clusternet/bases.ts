import { createHash } from 'node:crypto';
import type { TypedObject } from '../../kube/object.js';
import { clusternetNames, simulatorAnnotations } from './labels.js';
import type { DescriptionRendering } from './render.js';
import { clusternetResources, type Base, type ManagedCluster, type Subscription } from './world.js';

const controller = 'clusternet-controller-manager';
/** The longest Subscription name that its Bases still carry as a label. */
const maxLabeledName = 57;

/**
 * Builds the Bases for a cluster that a Subscription has just been bound to: one, or two if the cluster's annotation
 * requests the race of the real controllers. Their names end in five arbitrary characters.
 */
export function newBases(subscription: Subscription, cluster: ManagedCluster): TypedObject[] {
  const { name, uid = '', generation = 0 } = subscription.metadata;
  const { namespace = '', annotations } = cluster.metadata;
  const isTwice = annotations?.[simulatorAnnotations.twoBases] !== undefined;
  return (isTwice ? ['one', 'two'] : ['one']).map((turn) => ({
    apiVersion: clusternetResources.bases.group,
    kind: 'Base',
    metadata: {
      name: `${name}-${jsonDigest([uid, namespace, generation, turn]).slice(0, 5)}`,
      namespace,
      finalizers: [clusternetNames.finalizer],
      labels: {
        ...originLabels('Subscription', subscription),
        ...(name.length <= maxLabeledName && {
          [clusternetNames.config.name]: name,
          [clusternetNames.subscription.name]: name,
        }),
        [clusternetNames.subscription.namespace]: subscription.metadata.namespace ?? '',
        [clusternetNames.subscription.uid]: uid,
        ...clusterLabels(cluster),
      },
    },
    spec: { feeds: subscription.spec.feeds ?? [] },
  }));
}

/** Picks the one Base of a cluster that receives a Subscription's changes. Any others keep their old spec. */
export function currentBase(bases: readonly Base[]): Base | undefined {
  const secondOf = ({ metadata }: Base): number => new Date(metadata.creationTimestamp ?? 0).getUTCSeconds();
  return [...bases].sort((a, b) => secondOf(b) - secondOf(a))[0];
}

/** Builds a Description for a Base. The Base owns it, so it is garbage collected with the Base. */
export function newDescription(
  base: Base,
  cluster: ManagedCluster,
  {
    name,
    renderedFrom,
    spec,
  }: { name: string; renderedFrom: string; spec: Omit<DescriptionRendering, 'renderedFrom'> },
): TypedObject {
  const { uid = '', labels } = base.metadata;
  return {
    apiVersion: clusternetResources.descriptions.group,
    kind: 'Description',
    metadata: {
      name,
      namespace: base.metadata.namespace,
      finalizers: [clusternetNames.finalizer],
      annotations: { [simulatorAnnotations.renderedFrom]: renderedFrom },
      labels: {
        ...originLabels('Base', base),
        [clusternetNames.subscription.namespace]: labels?.[clusternetNames.subscription.namespace] ?? '',
        [clusternetNames.subscription.uid]: labels?.[clusternetNames.subscription.uid] ?? '',
        ...clusterLabels(cluster),
      },
      ownerReferences: [
        {
          apiVersion: clusternetResources.bases.group,
          kind: 'Base',
          name: base.metadata.name,
          uid,
          controller: true,
          blockOwnerDeletion: true,
        },
      ],
    },
    spec,
  };
}

function originLabels(kind: string, { metadata }: TypedObject): Record<string, string> {
  return {
    [clusternetNames.createdBy]: controller,
    [clusternetNames.config.kind]: kind,
    [clusternetNames.config.namespace]: metadata.namespace ?? '',
    [clusternetNames.config.uid]: metadata.uid ?? '',
  };
}

function clusterLabels({ metadata, spec }: ManagedCluster): Record<string, string> {
  return { [clusternetNames.cluster.id]: spec.clusterId, [clusternetNames.cluster.name]: metadata.name };
}

export function jsonDigest(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex');
}

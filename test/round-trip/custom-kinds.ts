/** The kinds of Argo Rollouts and KEDA, and another with a scale, without their controllers. */
import { keyOf, type KubeClient } from '../../kube/client.js';
import { condition, poll } from '../support/stack.js';

const CUSTOM: Record<string, [group: string, scale?: object]> = {
  Rollout: ['argoproj.io', { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.HPAReplicas' }],
  ScaledObject: ['keda.sh'],
  ScaledJob: ['keda.sh'],
  Pool: ['example.test', { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' }],
};
export const custom = (kind: string, namespace: string, name: string, spec: object, annotations = {}) => ({
  apiVersion: `${CUSTOM[kind][0]}/v1alpha1`,
  kind,
  metadata: { namespace, name, annotations },
  spec,
});

export async function installCustomKinds(kube: KubeClient): Promise<void> {
  for (const [kind, [group, scale]] of Object.entries(CUSTOM)) {
    const plural = `${kind.toLowerCase()}s`;
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const crd = await kube.create({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind, plural },
        versions: [{ name: 'v1alpha1', served: true, storage: true, schema, subresources: { scale } }],
      },
    });
    await poll(
      () => kube.get(keyOf(crd)),
      (found) => condition(found, 'Established')?.status === 'True',
    );
  }
}

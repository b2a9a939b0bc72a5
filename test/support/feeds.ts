import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';

/** Stores an object as Clusternet does for a feed. @returns a function that deletes it */
export async function createFeed(kube: KubeClient, template: KubeObject): Promise<() => Promise<unknown>> {
  const { apiVersion = '', kind = '' } = template;
  const { name, namespace = '' } = template.metadata;
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const labels = Object.entries({ group, version, kind, name, namespace }).map(
    ([key, value]): [string, string] => [`apps.clusternet.io/config.${key}`, value],
  );
  const type = { apiVersion: 'apps.clusternet.io/v1alpha1', kind: 'Manifest' };
  const key = { namespace: 'clusternet-reserved', name: `${kind.toLowerCase()}s.${namespace}.${name}` };
  const manifest = { ...type, metadata: { ...key, labels: Object.fromEntries(labels) }, template };
  await kube.create(manifest);
  return () => kube.delete({ ...type, ...key });
}

/** Simulates the kubelet's volume mounts: each mount becomes a folder below a root folder. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';

interface Source {
  secret?: { name?: string; secretName?: string; items?: { key: string; path: string }[] };
  configMap?: { name: string; items?: { key: string; path: string }[] };
  serviceAccountToken?: { audience: string; path: string };
}

/** The fields of a pod spec that these tests use. */
export interface PodSpec {
  serviceAccountName: string;
  containers: {
    name: string;
    args: string[];
    env: { name: string; value?: string }[];
    volumeMounts?: { name: string; mountPath: string }[];
  }[];
  volumes?: (Source & { name: string; projected?: { sources: Source[] } })[];
}

interface PodContext {
  kube: KubeClient;
  namespace: string;
  pod: PodSpec;
}

/** Creates the mounts of a pod's first container below `root`. */
export async function mountVolumes(context: PodContext, root: string): Promise<void> {
  const { containers, volumes = [] } = context.pod;
  for (const { name, mountPath } of containers[0]?.volumeMounts ?? []) {
    const volume = volumes.find((each) => each.name === name);
    if (volume === undefined) throw new Error(`the pod mounts volume ${name}, but does not define it`);
    await mkdir(join(root, mountPath), { recursive: true });
    for (const source of volume.projected?.sources ?? [volume])
      for (const [path, content] of await readVolumeFiles(context, source))
        await writeFile(join(root, mountPath, path), content);
  }
}

async function readVolumeFiles(
  context: PodContext,
  { secret, configMap, serviceAccountToken: token }: Source,
): Promise<[string, string][]> {
  if (token !== undefined) return [[token.path, await requestPodToken(context, token.audience)]];
  const source = secret ?? configMap;
  if (source === undefined) return [];
  const [kind, encoding] =
    secret === undefined ? (['ConfigMap', 'utf8'] as const) : (['Secret', 'base64'] as const);
  const key = {
    apiVersion: 'v1',
    kind,
    namespace: context.namespace,
    name: secret?.secretName ?? source.name ?? '',
  };
  const { data = {} } = (await context.kube.get<KubeObject & { data: Record<string, string> }>(key)) ?? {};
  const items = source.items ?? Object.keys(data).map((path) => ({ key: path, path }));
  return items.map((item) => [item.path, Buffer.from(data[item.key] ?? '', encoding).toString()]);
}

async function requestPodToken(
  { kube, namespace, pod: { serviceAccountName } }: PodContext,
  audience: string,
): Promise<string> {
  const { items } = await kube.list(
    { apiVersion: 'v1', kind: 'Pod' },
    { namespace, fieldSelector: `spec.serviceAccountName=${serviceAccountName}` },
  );
  const { status } = await kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${serviceAccountName}/token`,
    body: {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: {
        audiences: [audience],
        boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: items[0]?.metadata.name },
      },
    },
  });
  return status.token;
}

/** Minimal CRDs of the products that the recipes write to, and the part of CloudNativePG's operator that switches roles. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { poll } from '../support/poll.js';

const string = { type: 'string' };
const boolean = { type: 'boolean' };
const strings = { type: 'array', items: string };
const object = (properties: object) => ({ type: 'object', properties });

/** Each `spec` has only real fields, so that the API server rejects a misspelled one. */
export const KINDS = {
  application: {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    spec: {
      syncPolicy: object({
        automated: object({ enabled: boolean, prune: boolean, selfHeal: boolean, allowEmpty: boolean }),
      }),
    },
  },
  kustomization: {
    apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
    kind: 'Kustomization',
    spec: { suspend: boolean },
  },
  helmRelease: { apiVersion: 'helm.toolkit.fluxcd.io/v2', kind: 'HelmRelease', spec: { suspend: boolean } },
  backup: { apiVersion: 'velero.io/v1', kind: 'Backup', spec: {} },
  restore: {
    apiVersion: 'velero.io/v1',
    kind: 'Restore',
    spec: {
      backupName: string,
      scheduleName: string,
      includedNamespaces: strings,
      excludedResources: strings,
    },
  },
  cluster: {
    apiVersion: 'postgresql.cnpg.io/v1',
    kind: 'Cluster',
    spec: {
      externalClusters: { type: 'array', items: object({ name: string }) },
      replica: {
        ...object({
          enabled: { type: 'boolean' },
          self: string,
          minApplyDelay: string,
          primary: string,
          source: string,
          promotionToken: string,
        }),
        required: ['source'],
      },
    },
    // CloudNativePG's webhook has this rule.
    rule: '!has(self.spec.replica.promotionToken) || size(self.spec.replica.promotionToken) == 0 || self.spec.replica.primary == (has(self.spec.replica.self) ? self.spec.replica.self : self.metadata.name)',
  },
};

/** Creates a CRD, and returns its key once it is served. */
export async function installCrd(
  kube: KubeClient,
  { apiVersion, kind, spec, rule }: { apiVersion: string; kind: string; spec: object; rule?: string },
) {
  const [group, version] = apiVersion.split('/');
  const plural = `${kind.toLowerCase()}s`;
  const type = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
  const name = `${plural}.${group}`;
  const openAPIV3Schema = {
    ...object({
      spec: object(spec),
      status: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    }),
    ...(rule !== undefined && { 'x-kubernetes-validations': [{ rule }] }),
  };
  await kube.create({
    ...type,
    metadata: { name },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema },
          // Velero writes status as part of the object.
          ...(group !== 'velero.io' && { subresources: { status: {} } }),
        },
      ],
    },
  });
  await poll(() => kube.list({ apiVersion, kind }, {}).catch(() => undefined));
  return { ...type, name };
}

export const FENCE = 'cnpg.io/fencedInstances';

export interface PostgresSite {
  kube: KubeClient;
  name: string;
  /** Its name in the topology, if that differs. */
  self?: string;
  /** The change of role that it never finishes. */
  stuckIn?: 'demotion' | 'promotion';
}

type Cluster = KubeObject & { spec: { replica: { primary: string; promotionToken?: string } } };

/**
 * Creates a Cluster at each site, of which the first is primary, and reconciles them until the test ends.
 *
 * @returns the log of role changes
 */
export async function runCloudNativePg(
  namespace: string,
  sites: [PostgresSite, PostgresSite],
): Promise<string[]> {
  const type = { apiVersion: KINDS.cluster.apiVersion, kind: KINDS.cluster.kind };
  const [first, second] = sites.map(({ name, self = name }) => self);
  for (const [index, { kube, name, self }] of sites.entries()) {
    const replica = { self, primary: first, source: index === 0 ? second : first };
    const externalClusters = [{ name: first }, { name: second }];
    await kube.create({ ...type, metadata: { name, namespace }, spec: { replica, externalClusters } });
    const status = { phase: 'Cluster in healthy state', instances: 1, readyInstances: 1 };
    await kube.patch({ ...type, namespace, name }, { status }, { kind: 'merge', subresource: 'status' });
  }
  const log: string[] = [];
  const primaries = new Set([first]);
  let token: string | undefined;
  const reconcile = async ({ kube, name, self = name, stuckIn }: PostgresSite): Promise<void> => {
    const key = { ...type, namespace, name };
    const { metadata, spec } = (await kube.get<Cluster>(key))!;
    const { primary, promotionToken } = spec.replica;
    const report = (status: object) => kube.patch(key, { status }, { kind: 'merge', subresource: 'status' });
    const fence = async (on: boolean) => {
      await kube.patch(
        key,
        { metadata: { annotations: { [FENCE]: on ? '["*"]' : null } } },
        { kind: 'merge' },
      );
      await report({ switchReplicaClusterStatus: { inProgress: on || null } });
    };
    const isFenced = metadata.annotations?.[FENCE] !== undefined;
    await report({
      currentPrimary: `${name}-1`,
      instancesReportedState: { [`${name}-1`]: { isPrimary: primaries.has(self), timeLineID: 1 } },
      readyInstances: isFenced ? null : 1,
      ...(!promotionToken && { lastPromotionToken: null }),
      ...(primary === self && { demotionToken: null }),
    });
    if ((primary === self) === primaries.has(self)) return;
    if (primaries.has(self)) {
      if (!isFenced) await fence(true);
      if (stuckIn === 'demotion') return;
      primaries.delete(self);
      token = btoa(randomUUID());
      log.push(`${self} demoted`);
      await report({ demotionToken: token });
      await fence(false);
    } else if (stuckIn !== 'promotion') {
      const isClean = primaries.size === 0 && promotionToken === token;
      log.push(`${self} promoted ${isClean ? 'with' : 'without'} the token`);
      primaries.add(self);
      await report({ lastPromotionToken: promotionToken || null });
    }
  };
  const stop = new AbortController();
  const running = (async () => {
    while (!stop.signal.aborted) {
      for (const site of sites) await reconcile(site);
      await sleep(200);
    }
  })();
  onTestFinished(() => {
    stop.abort();
    return running;
  });
  return log;
}

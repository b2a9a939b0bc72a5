/** Another team's mutating webhook. Each history decides what it does to its Deployments. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import type { KubeClient } from '../../../kube/client.js';
import { CertificateAuthority } from '../../../local/control-plane/certificates.js';

/** The webhook sees only the namespaces with this label. */
export const WEBHOOK_LABEL = 'model.example.com/webhook';
const REGISTRATION = { apiVersion: 'admissionregistration.k8s.io/v1', kind: 'MutatingWebhookConfiguration' };
const NAME = 'mutate.model.example.com';

/** A Deployment or its Scale. */
interface Workload {
  spec: { replicas: number; template?: { spec: { containers: object[] } } };
}

/** Each returns a JSON patch. */
const MUTATIONS = {
  cap: ({ spec }: Workload) =>
    spec.replicas > 0 ? [{ op: 'replace', path: '/spec/replicas', value: 0 }] : [],
  sidecar: ({ spec }: Workload) =>
    spec.template?.spec.containers.length === 1
      ? [{ op: 'add', path: '/spec/template/spec/containers/-', value: { name: 'proxy', image: 'proxy:1' } }]
      : [],
};

export type Webhook = Awaited<ReturnType<typeof startWebhook>>;

export async function startWebhook(kube: KubeClient, pki: string) {
  const authority = await CertificateAuthority.open(pki, 'ca');
  const pair = await authority.issue({
    name: NAME,
    commonName: NAME,
    hosts: ['127.0.0.1'],
    usage: ['server'],
  });
  const enabled = new Set<string>();
  const server = createServer(pair, (incoming, response) => {
    void json(incoming).then(({ request: { uid, name, object }, ...review }) => {
      const operations = Object.entries(MUTATIONS).flatMap(([mutation, mutate]) =>
        enabled.has(`${mutation} ${name}`) ? mutate(object as Workload) : [],
      );
      const patch = operations.length > 0 && {
        patchType: 'JSONPatch',
        patch: btoa(JSON.stringify(operations)),
      };
      response.setHeader('content-type', 'application/json');
      return response.end(JSON.stringify({ ...review, response: { uid, allowed: true, ...patch } }));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const resources = ['deployments', 'deployments/scale'];
  await kube.create({
    ...REGISTRATION,
    metadata: { name: NAME },
    webhooks: [
      {
        name: NAME,
        clientConfig: {
          url: `https://127.0.0.1:${server.address().port}`,
          caBundle: btoa(authority.certificate),
        },
        rules: [{ apiGroups: ['apps'], apiVersions: ['v1'], operations: ['UPDATE'], resources }],
        namespaceSelector: { matchLabels: { [WEBHOOK_LABEL]: 'on' } },
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        timeoutSeconds: 30,
      },
    ],
  });
  return {
    enable: (mutation: keyof typeof MUTATIONS, deployment: string) =>
      enabled.add(`${mutation} ${deployment}`),
    async close() {
      await kube.delete({ ...REGISTRATION, name: NAME });
      server.close().closeAllConnections();
    },
  };
}

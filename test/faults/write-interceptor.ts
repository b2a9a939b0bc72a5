import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { applyObject } from '../../local/apply.js';
import { CertificateAuthority } from '../../local/control-plane/certificates.js';

/** A write that an API server is about to store. */
export interface InterceptedWrite {
  server: string;
  operation: string;
  isStatus: boolean;
  object: KubeObject & { status?: { phase?: string; status?: string } };
  /** The currently stored object. */
  previous: InterceptedWrite['object'] | undefined;
}

interface Review {
  request: {
    uid: string;
    operation: string;
    subResource?: string;
    object: InterceptedWrite['object'] | null;
    oldObject: InterceptedWrite['object'];
  };
}

/**
 * Installs an admission webhook on each API server. It holds a write just before it is stored, so the components need
 * no fault injection hooks.
 *
 * @param admit returns false to fail the write as if the server were unavailable
 */
export async function installWriteInterceptor(
  servers: Record<string, KubeClient>,
  { folder, resources }: { folder: string; resources: readonly string[] },
  admit: (write: InterceptedWrite) => Promise<boolean>,
): Promise<void> {
  const ca = await CertificateAuthority.open(folder, 'tripwire-ca');
  const pair = await ca.issue({
    name: 'tripwire',
    commonName: 'tripwire',
    hosts: ['127.0.0.1'],
    usage: ['server'],
  });
  const listener = createServer(pair, (incoming, response) => {
    const answer = async (): Promise<void> => {
      const { uid, operation, subResource, object, oldObject } = ((await json(incoming)) as Review).request;
      const allowed = await admit({
        server: incoming.url?.split(/[/?]/)[1] ?? '',
        operation,
        isStatus: subResource === 'status',
        object: object ?? oldObject,
        previous: operation === 'CREATE' ? undefined : oldObject,
      });
      response.setHeader('content-type', 'application/json');
      response.end(
        JSON.stringify({
          apiVersion: 'admission.k8s.io/v1',
          kind: 'AdmissionReview',
          response: { uid, allowed, status: { code: 503, message: 'a fault was injected' } },
        }),
      );
    };
    answer().catch(() => response.destroy());
  });
  await once(listener.listen(0, '127.0.0.1').unref(), 'listening');
  for (const [name, kube] of Object.entries(servers)) {
    await applyObject(kube, {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'tripwire' },
      webhooks: [
        {
          name: 'tripwire.example.com',
          clientConfig: {
            url: `https://127.0.0.1:${(listener.address() as AddressInfo).port}/${name}`,
            caBundle: btoa(ca.certificate),
          },
          rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources }],
          timeoutSeconds: 30,
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    });
  }
}

/** Creates and modifies Terraform objects on the real API server, as a user would. */
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { TERRAFORM_KIND_NAMES } from '../../../api/terraform/kind-names.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { poll } from '../../support/poll.js';

type Kind = keyof typeof TERRAFORM_KIND_NAMES;

/** Terraform objects in one namespace, accessed as one user. */
export interface IacObjects {
  create: <T = KubeObject>(kind: Kind, name: string, spec: object, metadata?: object) => Promise<T>;
  get: <T = KubeObject>(kind: Kind, name: string) => Promise<T | undefined>;
  annotate: (kind: Kind, name: string, annotations: Record<string, string | null>) => Promise<KubeObject>;
  /** Merges into the spec. */
  change: (kind: Kind, name: string, spec: object) => Promise<KubeObject>;
  delete: (kind: Kind, name: string) => Promise<boolean>;
  /** Waits for an Event of an object. @returns its message */
  event: (name: string, reason: string) => Promise<string | undefined>;
}

/** @param kube a client that authenticates as the user */
export function iacObjects(kube: KubeClient, namespace: string): IacObjects {
  const key = (kind: Kind, name: string) => ({ apiVersion: TERRAFORM_API, kind, namespace, name });
  return {
    create: (kind, name, spec, metadata = {}) =>
      kube.create({
        apiVersion: TERRAFORM_API,
        kind,
        metadata: { ...metadata, name, namespace },
        spec,
      }),
    get: (kind, name) => kube.get(key(kind, name)),
    annotate: (kind, name, annotations) =>
      kube.patch(key(kind, name), { metadata: { annotations } }, { kind: 'merge' }),
    change: (kind, name, spec) => kube.patch(key(kind, name), { spec }, { kind: 'merge' }),
    delete: (kind, name) => kube.delete(key(kind, name)),
    async event(name, reason) {
      const fieldSelector = `involvedObject.name=${name},reason=${reason}`;
      const found = await poll(
        () =>
          kube.list<{ message: string }>({ apiVersion: 'v1', kind: 'Event' }, { namespace, fieldSelector }),
        ({ items }) => items.length > 0,
      );
      return found.items[0]?.message;
    },
  };
}

/** Returns the API server's error message for a request. @throws Error if the request succeeded */
export async function getRejectionMessage(request: Promise<unknown>): Promise<string> {
  try {
    await request;
  } catch (error) {
    if (error instanceof KubeError) return error.message;
    throw error;
  }
  throw new Error('expected the API server to reject the request');
}

/**
 * Records every version of the placement objects on the hub, in write order. It watches etcd directly, because an API
 * server watch loses versions when the server is killed, and separate watches are not ordered relative to each other.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Agent, request } from 'undici';
import type { KubeObject } from '../../../kube/object.js';
import { dataPaths } from '../../../local/data/paths.js';
import { readState } from '../../../local/data/state.js';
import { poll } from '../../support/poll.js';

/** One write. */
export interface HubObjectVersion {
  /** Such as `manifestworks`. */
  resource: string;
  namespace: string;
  name: string;
  /** Absent if the object was deleted. */
  object?: KubeObject;
}

export interface HubHistory {
  /** The versions received so far. */
  versions: HubObjectVersion[];
  /** Waits until the history has caught up with a resource version. */
  reach(resourceVersion: string | undefined): Promise<void>;
  close(): Promise<void>;
}

interface WatchResponse {
  result?: { events?: { kv: { key: string; value?: string; mod_revision: string } }[] };
}

const WATCHED_KEY =
  /^\/registry\/[^/]+\/(manifestworks|managedclusterviews|placementdecisions|placementrules|drplacementcontrols)\/([^/]+)\/(.+)$/;
const decoded = (text: string): string => Buffer.from(text, 'base64').toString();

/** Starts recording the history of the hub in a data directory. */
export async function recordHubHistory(dataDir: string): Promise<HubHistory> {
  const paths = dataPaths(dataDir);
  const [ca, cert, key] = await Promise.all(
    ['etcd-ca.crt', 'etcd-client.crt', 'etcd-client.key'].map((name) => readFile(join(paths.pki, name))),
  );
  const dispatcher = new Agent({ connect: { ca, cert, key }, bodyTimeout: 0 });
  const versions: HubObjectVersion[] = [];
  let revision: number | undefined;
  async function follow(): Promise<void> {
    const range = {
      key: btoa('/registry/'),
      range_end: btoa('/registry0'),
      start_revision: (revision ?? -1) + 1,
    };
    const port = (await readState(paths.state))?.ports.etcd;
    const { body } = await request(`https://127.0.0.1:${port}/v3/watch`, {
      method: 'POST',
      body: JSON.stringify({ create_request: range }),
      dispatcher,
    });
    body.on('error', () => undefined);
    for await (const line of createInterface({ input: body })) {
      for (const { kv } of (JSON.parse(line) as WatchResponse).result?.events ?? []) {
        revision = Number(kv.mod_revision);
        const [, resource, namespace = '', name = ''] = WATCHED_KEY.exec(decoded(kv.key)) ?? [];
        if (resource === undefined) continue;
        const object = kv.value === undefined ? undefined : (JSON.parse(decoded(kv.value)) as KubeObject);
        delete object?.metadata.managedFields;
        versions.push({ resource, namespace, name, object });
      }
    }
  }
  const following = (async () => {
    while (!dispatcher.destroyed) {
      // etcd may be unavailable.
      await follow().catch(() => undefined);
      await sleep(200);
    }
  })();
  const reach = async (resourceVersion = '1'): Promise<void> => {
    await poll(
      () => Promise.resolve(revision ?? 0),
      (reached) => reached >= Number(resourceVersion),
    );
  };
  await reach();
  return { versions, reach, close: () => dispatcher.destroy().then(() => following) };
}

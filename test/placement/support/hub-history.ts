/**
 * Every version of the hub's objects of placements, in the order in which they were written. Read from etcd: a watch on an API
 * server that is killed loses versions, and two watches have no order between them.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Agent, request } from 'undici';
import type { KubeObject } from '../../../kube/object.js';
import { dataPaths } from '../../../local/paths.js';
import { readState } from '../../../local/state.js';
import { poll } from '../../support/poll.js';

/** One write. */
export interface Version {
  /** Such as `manifestworks`. */
  resource: string;
  namespace: string;
  name: string;
  /** Absent: it was deleted. */
  object?: KubeObject;
}

export interface HubHistory {
  /** What has come so far. */
  versions: Version[];
  /** Waits until the version of an object that was read has come. */
  reach(resourceVersion: string | undefined): Promise<void>;
  close(): Promise<void>;
}

interface Answer {
  result?: { events?: { kv: { key: string; value?: string; mod_revision: string } }[] };
}

const KEPT =
  /^\/registry\/[^/]+\/(manifestworks|managedclusterviews|placementdecisions|drplacementcontrols)\/([^/]+)\/(.+)$/;
const decoded = (text: string): string => Buffer.from(text, 'base64').toString();

/** Follows the hub of a data dir from now on. */
export async function followHub(dataDir: string): Promise<HubHistory> {
  const paths = dataPaths(dataDir);
  const [ca, cert, key] = await Promise.all(
    ['etcd-ca.crt', 'etcd-client.crt', 'etcd-client.key'].map((name) => readFile(join(paths.pki, name))),
  );
  const dispatcher = new Agent({ connect: { ca, cert, key }, bodyTimeout: 0 });
  const versions: Version[] = [];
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
      for (const { kv } of (JSON.parse(line) as Answer).result?.events ?? []) {
        revision = Number(kv.mod_revision);
        const [, resource, namespace = '', name = ''] = KEPT.exec(decoded(kv.key)) ?? [];
        if (resource === undefined) continue;
        const object = kv.value === undefined ? undefined : (JSON.parse(decoded(kv.value)) as KubeObject);
        delete object?.metadata.managedFields;
        versions.push({ resource, namespace, name, object });
      }
    }
  }
  const following = (async () => {
    while (!dispatcher.destroyed) {
      // etcd may be away.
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

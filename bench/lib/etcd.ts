/**
 * Writes directly to the local environment's etcd. Creating a year of executions through the API server would take
 * hours.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Agent, request } from 'undici';
import type { TypedObject } from '../../kube/object.js';
import type { DataPaths } from '../../local/data/paths.js';
import { readState } from '../../local/data/state.js';

/** etcd accepts at most 128 operations and 1.5 MiB per transaction. */
const BATCH_SIZE = 100;

/** Stores custom resources of a namespaced kind whose plural ends in a plain `s`, as the API server would. */
export async function seedEtcd(paths: DataPaths, objects: Iterable<TypedObject>): Promise<void> {
  const [ca, cert, key] = await Promise.all(
    ['etcd-ca.crt', 'etcd-client.crt', 'etcd-client.key'].map((name) => readFile(join(paths.pki, name))),
  );
  const dispatcher = new Agent({ connect: { ca, cert, key } });
  const url = `https://127.0.0.1:${(await readState(paths.state))?.ports.etcd}/v3/kv/txn`;
  const puts: object[] = [];
  async function commit(): Promise<void> {
    const response = await request(url, {
      method: 'POST',
      dispatcher,
      body: JSON.stringify({ success: puts.splice(0) }),
    });
    const text = await response.body.text();
    if (response.statusCode !== 200) throw new Error(`etcd returned ${response.statusCode}: ${text}`);
  }
  try {
    for (const object of objects) if (puts.push(buildPut(object)) === BATCH_SIZE) await commit();
    await commit();
  } finally {
    await dispatcher.close();
  }
}

function buildPut(object: TypedObject): object {
  const { resourceVersion: _, ...metadata } = object.metadata;
  const [group] = object.apiVersion.split('/');
  const key = `/registry/${group}/${object.kind.toLowerCase()}s/${metadata.namespace}/${metadata.name}`;
  return {
    requestPut: {
      key: btoa(key),
      value: Buffer.from(JSON.stringify({ ...object, metadata })).toString('base64'),
    },
  };
}

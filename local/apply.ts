import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { errorMessage } from '../api/core/errors.js';
import type { KubeClient } from '../kube/client.js';
import { ignoring, isForbidden } from '../kube/error.js';
import type { ObjectKey, TypedObject } from '../kube/object.js';
import { pollUntil } from '../runtime/poll.js';

/** The field manager for objects that the local environment applies. */
export const fieldManager = 'drover-local';

/**
 * Reads every `*.yaml`, `*.yml` and `*.json` file of a folder, in name order.
 *
 * @throws Error naming the file when the folder or a document cannot be read.
 */
export async function readObjects(folder: string): Promise<TypedObject[]> {
  const objects: TypedObject[] = [];
  for (const name of (await readdir(folder)).sort()) {
    if (/\.(ya?ml|json)$/.test(name)) objects.push(...(await readObjectsFile(join(folder, name))));
  }
  return objects;
}

/** {@link readObjects} for one file. */
export async function readObjectsFile(file: string): Promise<TypedObject[]> {
  return parseAllDocuments(await readFile(file, 'utf8')).flatMap((document) => {
    if (document.errors.length > 0) throw new Error(`${file}: ${document.errors[0]!.message}`);
    const value = document.toJS() as TypedObject | null;
    if (value === null) return [];
    if (!value.apiVersion || !value.kind || !value.metadata?.name) {
      throw new Error(`${file}: a document lacks apiVersion, kind or metadata.name`);
    }
    return [value];
  });
}

/**
 * Applies an object with server-side apply, taking over fields that other managers own.
 *
 * @throws Error with the object and the server's response
 */
export const applyObject = (kube: KubeClient, object: TypedObject): Promise<TypedObject> =>
  withErrorContext(`applying ${describe(object)}`, () => serverSideApply(kube, object, {}));

/**
 * Uses a dry run to determine whether applying an object would change it. Returns `forbidden` if the object exists but
 * the user may not change it.
 *
 * @throws Error with the object and the server's response
 */
export async function wouldApplyChange(
  kube: KubeClient,
  object: TypedObject,
): Promise<'yes' | 'no' | 'forbidden'> {
  const before = await withErrorContext(`reading ${describe(object)}`, () => kube.get(objectKeyOf(object)));
  if (before === undefined) return 'yes';
  const after = await withErrorContext(`trying to apply ${describe(object)}`, () =>
    serverSideApply(kube, object, { dryRun: true }).catch(ignoring(isForbidden)),
  );
  if (after === undefined) return 'forbidden';
  return after.metadata.generation === before.metadata.generation ? 'no' : 'yes';
}

/**
 * Applies CRDs and waits until they are served.
 *
 * @throws Error if a CRD is not served in time, with the server's reason
 */
export async function applyCrds(kube: KubeClient, objects: readonly TypedObject[]): Promise<void> {
  await Promise.all(objects.map((object) => applyObject(kube, object)));
  const crds = objects.filter(({ kind }) => kind === 'CustomResourceDefinition');
  await Promise.all(crds.map((crd) => waitServed(kube, crd)));
}

/** Applies only the CRDs that the cluster lacks, so that another project's CRDs are never replaced. */
export async function applyMissingCrds(kube: KubeClient, objects: readonly TypedObject[]): Promise<void> {
  const installed = await Promise.all(objects.map((object) => kube.get(objectKeyOf(object))));
  await applyCrds(
    kube,
    objects.filter((_, index) => installed[index] === undefined),
  );
}

interface Crd extends TypedObject {
  status?: { conditions?: { type: string; status: string; message?: string }[] };
}

/** Long enough for an API server on a busy machine. */
const SERVED_TIMEOUT_MS = 120_000;

async function waitServed(kube: KubeClient, crd: TypedObject): Promise<void> {
  const { name } = crd.metadata;
  const read = (): Promise<Crd | undefined> =>
    withErrorContext(`reading ${name}`, () => kube.get<Crd>(objectKeyOf(crd)));
  const isServed = (one: Crd | undefined): boolean =>
    one?.status?.conditions?.some((c) => c.type === 'Established' && c.status === 'True') === true;
  const found = await pollUntil(read, isServed, { timeoutMs: SERVED_TIMEOUT_MS, everyMs: 50 });
  const why = found?.status?.conditions?.find((c) => c.status === 'False')?.message ?? 'no reason given';
  if (!isServed(found)) throw new Error(`custom resource ${name} is not served after 30 s: ${why}`);
}

const describe = ({ kind, metadata }: TypedObject): string => `${kind} ${metadata.name}`;

/** As with kubectl, a namespaced object without a namespace goes to `default`. */
const objectKeyOf = ({ apiVersion, kind, metadata }: TypedObject): ObjectKey => ({
  apiVersion,
  kind,
  namespace: metadata.namespace ?? 'default',
  name: metadata.name,
});

const serverSideApply = (
  kube: KubeClient,
  object: TypedObject,
  options: { dryRun?: boolean },
): Promise<TypedObject> =>
  kube.patch<TypedObject>(objectKeyOf(object), object, {
    kind: 'apply',
    force: true,
    fieldManager,
    ...options,
  });

/** Prefixes an error's message with the operation that failed. */
async function withErrorContext<T>(what: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw new Error(`${what}: ${errorMessage(error)}`, { cause: error });
  }
}

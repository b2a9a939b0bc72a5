import type { KubeClient } from './client.js';
import { KubeError } from './error.js';

/** Reads the OpenAPI v3 schemas that an API server publishes. */
export interface OpenApi<T> {
  /**
   * Returns the result of `transform` for the document of a group version, or undefined if the server has no such
   * document.
   *
   * A document is read to completion and cached even if the caller stops waiting, so that the next caller can use it.
   *
   * @throws KubeError if the server does not respond within {@link READ_MS} or denies the request
   */
  of(apiVersion: string): Promise<T | undefined>;
}

/** How long the index is cached. It lists the documents, each with a content hash. */
const INDEX_FRESH_MS = 5000;
/** Timeout for one request. */
const READ_MS = 10_000;
/** Maximum number of cached results. A document can be several megabytes. */
const MAX_CACHED_DOCUMENTS = 16;

interface Index {
  paths: Record<string, { serverRelativeURL: string } | undefined>;
}

/**
 * Reads documents on demand, and again when they change.
 *
 * @param transform derives the value to cache from a document's `components.schemas`
 */
export function createOpenApi<T>(
  kube: Pick<KubeClient, 'raw'>,
  transform: (schemas: Record<string, unknown>, apiVersion: string) => T,
): OpenApi<T> {
  let index: { at: number; read: Promise<Index> } | undefined;
  const documents = new Map<string, Promise<T>>();

  async function get<R>(path: string): Promise<R> {
    const signal = AbortSignal.timeout(READ_MS);
    try {
      return await kube.raw<R>({ method: 'GET', path, signal });
    } catch (error) {
      if (!signal.aborted) throw error;
      throw new KubeError(`GET ${path}: no response within ${READ_MS / 1000} s`, {
        code: 0,
        reason: 'Unreachable',
        cause: error,
      });
    }
  }

  function readIndex(): Promise<Index> {
    if (index !== undefined && Date.now() - index.at < INDEX_FRESH_MS) return index.read;
    const read = get<Index>('/openapi/v3');
    const current = { at: Date.now(), read };
    index = current;
    read.catch(() => {
      if (index === current) index = undefined;
    });
    return read;
  }

  return {
    async of(apiVersion) {
      const name = apiVersion.includes('/') ? `apis/${apiVersion}` : `api/${apiVersion}`;
      let path: string | undefined;
      try {
        path = (await readIndex()).paths[name]?.serverRelativeURL;
      } catch (error) {
        // Servers before 1.24 do not serve OpenAPI v3.
        if (error instanceof KubeError && error.code === 404) return undefined;
        throw error;
      }
      if (path === undefined) return undefined;
      const known = documents.get(path);
      if (known !== undefined) return known;
      const read = get<{ components?: { schemas?: Record<string, unknown> } }>(path).then(({ components }) =>
        transform(components?.schemas ?? {}, apiVersion),
      );
      documents.set(path, read);
      read.catch(() => documents.delete(path));
      const [oldest] = documents.keys();
      if (documents.size > MAX_CACHED_DOCUMENTS && oldest !== undefined) documents.delete(oldest);
      return read;
    },
  };
}

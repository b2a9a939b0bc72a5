/**
 * Paginated listing with pages sized by bytes instead of by count. A whole page is held in memory, and object sizes can
 * differ by a factor of 1,000.
 */
import type { KubeClient, KubeList, ListOptions } from './client.js';
import { isTooLarge } from './error.js';

/** Target page size, in bytes. */
const PAGE_BYTES = 2 * 1024 * 1024;
/** Maximum size of a page with more than one object, in bytes. Reading a larger page is aborted. */
const MAX_PAGE_BYTES = 8 * 1024 * 1024;
/** The limit for the first page, when object sizes are still unknown. */
const FIRST_LIMIT = 16;
const MAX_LIMIT = 500;
/** Maximum growth factor of the limit. A page of small objects may be followed by large ones. */
const GROWTH = 4;

/**
 * Yields the pages of a list in order. The first page is small, and each later limit is based on the size of the
 * previous page. A page that is too large is requested again with a lower limit.
 *
 * @throws KubeError with code 410 if the continue token expires
 */
export async function* listPages<T>(
  kube: Pick<KubeClient, 'list'>,
  type: { apiVersion: string; kind: string },
  options: Omit<ListOptions, 'limit' | 'continue' | 'maxBytes'> = {},
): AsyncGenerator<KubeList<T>> {
  // The API server rejects resourceVersion in a request that has a continue token.
  const { resourceVersion, resourceVersionMatch, ...rest } = options;
  const from = {
    ...(resourceVersion !== undefined && { resourceVersion }),
    ...(resourceVersionMatch !== undefined && { resourceVersionMatch }),
  };
  let limit = FIRST_LIMIT;
  let next: string | undefined;
  for (;;) {
    let page: KubeList<T>;
    try {
      page = await kube.list<T>(type, {
        ...rest,
        limit,
        ...(limit > 1 && { maxBytes: MAX_PAGE_BYTES }),
        ...(next === undefined ? from : { continue: next }),
      });
    } catch (error) {
      if (!isTooLarge(error) || limit === 1) throw error;
      limit = Math.max(1, Math.floor(limit / GROWTH));
      continue;
    }
    yield page;
    next = page.metadata.continue || undefined;
    limit = nextPageLimit(limit, { count: page.items.length, bytes: page.bytes });
    if (next === undefined) return;
  }
}

/**
 * Computes the limit for the next page.
 *
 * @param page the previous page; without `bytes`, the limit is unchanged
 */
export function nextPageLimit(limit: number, page: { count: number; bytes?: number | undefined }): number {
  const { count, bytes } = page;
  if (count === 0 || bytes === undefined || bytes === 0) return limit;
  const fitting = Math.floor((PAGE_BYTES * count) / bytes);
  return Math.max(1, Math.min(fitting, limit * GROWTH, MAX_LIMIT));
}

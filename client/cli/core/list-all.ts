import type { KubeClient, ListOptions } from '../../../kube/client.js';

const PAGE_SIZE = 500;

interface Type {
  apiVersion: string;
  kind: string;
}

/**
 * Lists all objects of a kind page by page and retains only what `keep` returns for each page. Adds apiVersion and
 * kind, which list items lack.
 *
 * @param options.namespace undefined means all namespaces
 */
export async function collectListPages<T extends object, Kept>(
  kube: KubeClient,
  type: Type,
  {
    namespace,
    keep,
    ...filter
  }: Pick<ListOptions, 'labelSelector' | 'fieldSelector' | 'metadataOnly'> & {
    namespace: string | undefined;
    keep: (page: (T & Type)[]) => Kept[];
  },
): Promise<Kept[]> {
  const kept: Kept[] = [];
  let next: string | undefined;
  do {
    const page = await kube.list<T>(type, {
      ...filter,
      limit: PAGE_SIZE,
      ...(namespace !== undefined && { namespace }),
      ...(next !== undefined && { continue: next }),
    });
    kept.push(...keep(page.items.map((item) => ({ ...type, ...item }))));
    next = page.metadata.continue || undefined;
  } while (next !== undefined);
  return kept;
}

/** Lists all objects of a kind. An undefined namespace means all namespaces. */
export const listAll = <T extends object>(
  kube: KubeClient,
  type: Type,
  namespace: string | undefined,
): Promise<(T & Type)[]> => collectListPages<T, T & Type>(kube, type, { namespace, keep: (page) => page });

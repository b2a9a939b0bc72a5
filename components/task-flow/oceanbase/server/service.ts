/** Keeps a server's Pod behind the Service whose IP is the server's address (F7.20). */
import { Pod, refOf, Service } from 'drover/operator';
import type { Attempt, ObjectOf, Resource } from 'drover/operator';
import type { OBServer } from '../kinds/cluster.js';
import { API } from '../kinds/shared.js';
import { getOceanbaseAnnotation } from '../relations.js';

type Labels = Record<string, string>;
type ServerService = ObjectOf<typeof Service>;

export const usesService = (server: Resource): boolean =>
  ['service', 'standalone'].includes(getOceanbaseAnnotation(server, 'mode') ?? '');

/** Pods of every Drover release have this label, so a rollback does not break the Service. */
export const buildServerSelector = ({ metadata }: Resource): Labels => ({ 'ref-observer': metadata.name });

/** The labels that this operator's Services and ob-operator's select. */
export const buildSelectedLabels = (server: Resource): Labels => ({
  ...buildServerSelector(server),
  [`${API.group}/observer-uid`]: server.metadata.uid ?? '',
});

/** The keys of a Service's selector that these labels do not satisfy. */
export const findUnmatchedKeys = (service: ServerService | undefined, labels: Labels = {}): string[] =>
  Object.entries((service?.spec.selector ?? {}) as Labels)
    .filter(([key, value]) => labels[key] !== value)
    .map(([key]) => key);

/** Makes a Service select its Pod. Neither is recreated, because the Service would lose its IP. */
export async function attachPodToService(
  c: Attempt<typeof OBServer>,
  pod: ObjectOf<typeof Pod>,
  service: ServerService | undefined,
): Promise<void> {
  if (service === undefined || findUnmatchedKeys(service, pod.metadata.labels).length === 0) return;
  const labels = buildSelectedLabels(c.object);
  await c.patch(Pod, refOf(pod), { metadata: { labels } });
  // Before April 2024, ob-operator selected the zone's `ref-uid`. On a Pod, that label must name the OBServer.
  const stale = findUnmatchedKeys(service, { ...pod.metadata.labels, ...labels });
  if (stale.length === 0) return;
  const selector = {
    ...Object.fromEntries(stale.map((key) => [key, null])),
    ...buildServerSelector(c.object),
  };
  await c.patch(Service, refOf(service), { spec: { selector } });
}

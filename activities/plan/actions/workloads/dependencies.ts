/** Finds the objects without which a workload's pods would not start, and that its site lacks (O13.4). */
import { DEPENDENCY_KINDS, listPodReferences, podSpecOf } from '../../../../api/plan/workloads.js';
import { listInNamespaces, type SiteReader } from './read-site.js';
import { formatName, isNamedIn, type Site, type SurveyScope } from './site.js';

/** @returns what each workload and CronJob lacks, as `Kind/name`. An object that an entry names may be created by its step. */
export async function findMissingDependencies(
  site: Site,
  scope: SurveyScope,
  reader: SiteReader,
): Promise<Record<string, string[]>> {
  const entries = [...scope.exclude, ...scope.covered];
  const needs = [...site.workloads.map(({ object }) => object), ...site.cronJobs].flatMap((user) =>
    listPodReferences(podSpecOf(user))
      .map(({ kind, name }) => ({ user, kind, metadata: { namespace: user.metadata.namespace, name } }))
      .filter((need) => DEPENDENCY_KINDS.includes(need.kind) && !isNamedIn(entries, need)),
  );
  const { objects, unlisted } = await listInNamespaces(
    [...new Set(needs.map(({ kind }) => kind))].map((kind) => ({ apiVersion: 'v1', kind })),
    [...new Set(needs.flatMap(({ metadata }) => metadata.namespace ?? []))],
    { ...reader, metadataOnly: true },
  );
  const present = new Set(objects.map(formatName));
  const missing: Record<string, string[]> = {};
  for (const need of needs) {
    const { user, kind, metadata } = need;
    const isKnown = !unlisted.some((one) => one.kind === kind && one.namespace === metadata.namespace);
    if (isKnown && !present.has(formatName(need)))
      (missing[formatName(user)] ??= []).push(`${kind}/${metadata.name}`);
  }
  return missing;
}

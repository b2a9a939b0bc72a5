/** Describes what a site runs, for an application's inventory and gaps. It changes nothing. */
import type {
  Declarations,
  InventoryContents,
  SiteSurvey,
} from '../../../../api/plan/application/inventory.js';
import { listHosts } from '../../../../api/plan/application/hosts.js';
import { ENTRY_POINT_TYPES, listContainers, podSpecOf } from '../../../../api/plan/workloads.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { surveySyncers } from '../../gitops/gaps.js';
import { createSyncerFinder } from '../../gitops/syncers.js';
import { findOrdinal } from '../objects/losses/stateful-set.js';
import { listRunning } from './changes.js';
import { findMissingDependencies } from './dependencies.js';
import { describeUnusableSwitch, readMovedFields } from './moved-fields.js';
import { discoverCustomTypes, listInNamespaces, readSite, type SiteReader } from './read-site.js';
import {
  countReadyReplicas,
  createOwnerLookup,
  describeUnaccountedPods,
  describeUnlistedKind,
  formatName,
  isNamedIn,
  isPaused,
  isSuspended,
  readPausedReplicas,
  specOf,
  statusOf,
} from './site.js';
import type { Site, SurveyScope } from './site.js';

const CLAIM = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };

type Gaps = SiteSurvey['gaps'];

/** @throws KubeError if the site does not answer */
export async function surveySite(
  kube: KubeClient,
  scope: SurveyScope,
  signal: AbortSignal,
  declarations?: Declarations,
): Promise<SiteSurvey> {
  const reader = { kube, signal };
  const namespaces = [...new Set(scope.namespaces)];
  const [site, claims, entries] = await Promise.all([
    discoverCustomTypes(reader).then((types) => readSite(scope, types, reader)),
    listInNamespaces([CLAIM], namespaces, reader),
    // A move does not act on entry points, so one that may not be listed is no gap.
    listInNamespaces(ENTRY_POINT_TYPES, namespaces, reader),
  ]);
  const unlisted = [...site.unlisted, ...claims.unlisted].filter(
    ({ namespace }) => !site.missingNamespaces.includes(namespace),
  );
  const kept = claims.objects.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const [gitOps, lacks] = await Promise.all([
    surveyGitOps(site, scope, reader, declarations),
    findMissingDependencies(site, scope, reader),
  ]);
  const gaps: Gaps = [
    ...site.missingNamespaces.map((subject) => ({
      reason: 'MissingNamespace' as const,
      subject,
      message: `namespace ${subject} does not exist; deploy the application there, or correct spec.namespaces`,
    })),
    ...unlisted.map((one) => ({
      reason: 'NotListable' as const,
      subject: `${one.namespace}/${one.kind}`,
      message: describeUnlistedKind(one),
    })),
    ...describeUnaccountedPods(site).map((gap) => ({ reason: 'UnaccountedPod' as const, ...gap })),
    ...listUnaccountedClaims(kept, site, scope),
    ...listUnaccountedHosts(entries.objects, scope),
    ...(entries.unlisted.some(({ kind }) => ['Ingress', 'Service'].includes(kind))
      ? []
      : listRemovedHosts(entries.objects, scope)),
    ...gitOps.gaps,
  ];
  return {
    contents: describeContents(site, kept, entries.objects.filter(isEntryPoint)),
    running: listRunning(site).sort(),
    pods: site.pods.flatMap(({ pod, role }) => (role === 'unaccounted' ? [] : formatName(pod))).sort(),
    gaps: sortBy(gaps, ({ reason, subject }) => `${reason} ${subject}`),
    syncers: gitOps.syncers,
    lacks,
  };
}

async function surveyGitOps(
  site: Site,
  scope: SurveyScope,
  reader: SiteReader,
  declarations: Declarations | undefined,
): Promise<Pick<SiteSurvey, 'gaps' | 'syncers'>> {
  const { objects, fields, switched } = await readMovedFields(site, scope, reader);
  const { gitOps } = scope;
  const options = {
    finder: createSyncerFinder(reader, gitOps),
    gitOps,
    declarations,
    now: reader.kube.now(),
  };
  if (scope.switch === undefined || switched !== undefined) return surveySyncers(objects, fields, options);
  // Without its switch, every count would be named as contested too.
  const { gaps, syncers } = await surveySyncers(objects, [], options);
  const message = describeUnusableSwitch(scope.switch);
  return { gaps: [...gaps, { reason: 'SwitchMissing', subject: 'switch', message }], syncers };
}

const sortBy = <T>(items: readonly T[], keyOf: (item: T) => string): T[] =>
  items.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));

const isEntryPoint = (object: KubeObject): boolean =>
  object.kind !== 'Service' || ['LoadBalancer', 'NodePort'].includes(String(specOf(object).type));

const toName = ({ metadata: { namespace = '', name } }: KubeObject): { namespace: string; name: string } => ({
  namespace,
  name,
});

function describeContents(site: Site, claims: KubeObject[], entryPoints: KubeObject[]): InventoryContents {
  return {
    workloads: sortBy(site.workloads, ({ object }) => formatName(object)).map((workload) => {
      const { object, replicas } = workload;
      const { apiVersion = '', kind = '' } = object;
      const images = [...new Set(listContainers(podSpecOf(object)).flatMap(({ image }) => image ?? []))];
      const readyReplicas = countReadyReplicas(workload, site);
      const ready = readyReplicas >= replicas;
      const isPartlyReady = !ready && readyReplicas > 0;
      return {
        ...toName(object),
        apiVersion,
        kind,
        replicas,
        ready,
        ...(isPartlyReady && { readyReplicas }),
        images,
      };
    }),
    cronJobs: sortBy(site.cronJobs, formatName).map((object) => {
      const { lastScheduleTime } = statusOf(object);
      return {
        ...toName(object),
        suspended: isSuspended(object),
        ...(typeof lastScheduleTime === 'string' && { lastScheduleTime }),
      };
    }),
    autoscalers: sortBy([...site.scaledObjects, ...site.scaledJobs], formatName).map((object) => {
      const pausedReplicas = readPausedReplicas(object);
      return {
        ...toName(object),
        kind: object.kind ?? '',
        paused: isPaused(object),
        ...(pausedReplicas !== undefined && { pausedReplicas }),
      };
    }),
    claims: sortBy(claims, formatName).map(toName),
    entryPoints: sortBy(entryPoints, formatName).map((object) => ({
      ...toName(object),
      kind: object.kind ?? '',
    })),
  };
}

function listUnaccountedHosts(entryPoints: readonly KubeObject[], { hosts, exclude }: SurveyScope): Gaps {
  const published = entryPoints.filter((object) => !isNamedIn(exclude, object)).flatMap(listHosts);
  return [...new Set(published)]
    .filter((host) => hosts?.includes(host) === false)
    .map((subject) => ({
      reason: 'UnaccountedHost',
      subject,
      message: `no traffic entry switches ${subject}, so it would still lead to the old site; repeat "drover init", or add an entry for it`,
    }));
}

function listRemovedHosts(entryPoints: readonly KubeObject[], { dnsEntries = {} }: SurveyScope): Gaps {
  const published = new Set(entryPoints.flatMap(listHosts));
  return Object.entries(dnsEntries)
    .filter(([host]) => !published.has(host))
    .map(([subject, names]) => ({
      reason: 'UnaccountedHost',
      subject,
      message: `${subject} is no longer published, so a move would wait for it in vain; remove the traffic entries ${names.join(' and ')}`,
    }));
}

/** An entry accounts for the claims that its object owns, mounts, or creates from a template. */
function listUnaccountedClaims(claims: readonly KubeObject[], site: Site, scope: SurveyScope): Gaps {
  const entries = [...scope.exclude, ...scope.covered];
  const listChain = createOwnerLookup(site.objects);
  const isAccounted = (object: KubeObject): boolean =>
    listChain(object).some((link) => isNamedIn(entries, link));
  const accounted = site.objects.filter(isAccounted);
  const uses = (object: KubeObject, claim: KubeObject): boolean =>
    object.metadata.namespace === claim.metadata.namespace &&
    (findOrdinal(object, claim) !== undefined ||
      (
        (object.kind === 'Pod' ? specOf(object) : podSpecOf(object)) as ReturnType<typeof podSpecOf>
      ).volumes?.some(
        ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim.metadata.name,
      ) === true);
  // The claim of an ephemeral volume ends with its pod. A StatefulSet's pod owns a claim only on its way out.
  const isEphemeral = (claim: KubeObject): boolean =>
    claim.metadata.ownerReferences?.some(
      ({ kind, name }) => kind === 'Pod' && claim.metadata.name.startsWith(`${name}-`),
    ) === true;
  return claims
    .filter(
      (claim) => !isAccounted(claim) && !isEphemeral(claim) && !accounted.some((one) => uses(one, claim)),
    )
    .map((claim) => {
      const user = site.objects.find((one) => uses(one, claim));
      const owner = formatName(listChain(user ?? claim).at(-1) ?? claim);
      return {
        reason: 'UnaccountedClaim',
        subject: formatName(claim),
        message: `${formatName(claim)} belongs to no data entry, so its data would stay behind; add ${owner} to covers of one`,
      };
    });
}

/** Completes an application from what its two sites have (O12.15). It only reads, and only adds to a spec. */
import {
  discoverCustomTypes,
  listInNamespaces,
  readSite,
} from '../../../../activities/plan/actions/workloads/read-site.js';
import {
  createOwnerLookup,
  formatName,
  type Site as Listing,
} from '../../../../activities/plan/actions/workloads/site.js';
import { surveySite } from '../../../../activities/plan/actions/workloads/survey.js';
import { errorMessage } from '../../../../api/core/errors.js';
import type { SiteSurvey } from '../../../../api/plan/application/inventory.js';
import { buildSurveyScope } from '../../../../api/plan/application/entries.js';
import { listSwitchedHosts } from '../../../../api/plan/application/hosts.js';
import { withoutLocalHosts } from '../../../../api/plan/application/survey.js';
import type {
  DataEntry,
  DRApplication,
  DRApplicationSpec,
  TrafficEntry,
} from '../../../../api/plan/application/schema.js';
import { DATABASE_TYPE } from '../../../../api/plan/gitops.js';
import { ENTRY_POINT_TYPES } from '../../../../api/plan/workloads.js';
import type { KubeClient } from '../../../../kube/client.js';
import { CliError } from '../../core/cli-error.js';
import type { ConvertedSteps } from './convert.js';
import { buildDataEntries, findDataHolders, nameEntry, type DataHolder } from './data.js';
import { listEntries, readProducts, recognizeProducts, type Products } from './recognize/index.js';
import type { Site, Sites } from './sites.js';

export interface DraftRequest {
  /** With all its namespaces, and whatever else is known already. */
  application: DRApplication;
  /** The namespaces that it has had before. The user has decided on their entries, so only a gap adds one. */
  settled: readonly string[];
  /** The values of `--exclude`. */
  exclude: readonly string[];
  steps?: ConvertedSteps | undefined;
}

export interface Draft {
  application: DRApplication;
  sites: Sites;
  /** Of each site, as the bridge would get it for this spec. */
  surveys: SiteSurvey[];
  /** All objects and their owners, as namespace/Kind/name. */
  subjects: string[];
  hasEntryPoint: boolean;
  /** Why a product that has shipped workflows got an Approval. */
  unpaired: string[];
}

const READ_MS = 120_000;

/** An entry is Kind/name or namespace/Kind/name. */
export const matchesEntry = (subject: string, entry: string): boolean =>
  subject === entry || subject.slice(subject.indexOf('/') + 1) === entry;

const unique = <T>(items: readonly T[]): T[] => [...new Set(items)];
const unlessEmpty = <T>(items: T[]): T[] | undefined => (items.length === 0 ? undefined : items);

function readBoth<T>(
  sites: Sites,
  read: (reader: { kube: KubeClient; signal: AbortSignal }, site: string) => Promise<T>,
): Promise<T[]> {
  const readOne = ({ kube, context, name }: Site): Promise<T> =>
    read({ kube, signal: AbortSignal.timeout(READ_MS) }, name).catch((error: unknown) => {
      throw new CliError(`cannot read context "${context}": ${errorMessage(error)}`, {
        hints: ['nothing was written'],
        cause: error,
      });
    });
  return Promise.all(sites.map(readOne));
}

const surveyBoth = (sites: Sites, spec: DRApplicationSpec): Promise<SiteSurvey[]> =>
  readBoth(sites, ({ kube, signal }) => surveySite(kube, buildSurveyScope(spec), signal));

export async function draftApplication(request: DraftRequest, sites: Sites): Promise<Draft> {
  const { application, settled, steps } = request;
  const { namespaces } = application.spec;
  const [listings, entryPoints, [primary, standby]] = await Promise.all([
    readBoth(sites, async (reader) =>
      readSite({ namespaces, exclude: [], covered: [] }, await discoverCustomTypes(reader), reader),
    ),
    readBoth(sites, (reader) => listInNamespaces(ENTRY_POINT_TYPES, namespaces, reader)),
    readBoth(sites, (reader, site) => readProducts(site, namespaces, reader)),
  ]);
  const subjects = unique(listings.flatMap(listSubjects));
  const holders = [...new Map(listings.flatMap(findDataHolders).map((one) => [one.subject, one])).values()];
  const shorten = (subject: string): string =>
    namespaces.length === 1 ? subject.slice(subject.indexOf('/') + 1) : subject;
  const isNew = (subject: string): boolean => !settled.includes(subject.split('/')[0] ?? '');
  // A converted directory has its own steps.
  const products: Products =
    steps === undefined && primary && standby
      ? recognizeProducts(primary, standby)
      : { data: [], traffic: [] };
  const taken = new Set(application.spec.data?.map(({ name }) => name));
  const isCovered = (subject: string): boolean =>
    buildSurveyScope(application.spec).covered.some((entry) => matchesEntry(subject, entry));
  const automated = listEntries(products.data).filter(({ covers }) => !covers.some(isCovered));
  const exclude = unique([
    ...(application.spec.exclude ?? []),
    ...request.exclude.filter((entry) => subjects.some((subject) => matchesEntry(subject, entry))),
    ...listReplicated(holders, listings)
      .filter((subject) => isNew(subject) && !automated.some(({ covers }) => covers.includes(subject)))
      .map(shorten),
  ]);
  const added = automated.map((one) => ({
    ...one,
    name: nameEntry(one.name, taken),
    covers: one.covers.map(shorten),
  }));
  const base = {
    ...application.spec,
    exclude: unlessEmpty(exclude),
    data: [...(application.spec.data ?? []), ...added],
  };
  const found = await findUncovered(base, sites, { holders, isNew });
  const hasEntryPoint = entryPoints.some(
    ({ objects, unlisted }) => objects.length > 0 || unlisted.some(({ kind }) => kind === 'Service'),
  );
  const data = [...base.data, ...buildData(found, steps?.data ?? [], { shorten, taken: base.data })];
  const decidesTraffic = settled.length === 0 || (base.traffic === undefined && products.traffic.length > 0);
  const traffic = decidesTraffic
    ? buildTraffic(steps?.traffic ?? listSwitches())
    : extendTraffic(await addHosts(base, products, sites));
  const unpaired = [...products.data, ...(decidesTraffic ? products.traffic : [])].flatMap((one) =>
    'unpaired' in one &&
    !isCovered(one.subject) &&
    !automated.some(({ covers }) => covers.includes(one.subject))
      ? `a person must move ${one.subject}, because ${one.unpaired}`
      : [],
  );
  const spec = { ...base, data: unlessEmpty(data), traffic };
  const syncers = (await surveyBoth(sites, spec)).flatMap((survey) => survey.syncers ?? []);
  if (syncers.length > 0)
    spec.gitOps = { ...spec.gitOps, syncers: unique([...(spec.gitOps?.syncers ?? []), ...syncers]) };
  return {
    application: { ...application, spec },
    sites,
    surveys: await surveyBoth(sites, spec),
    subjects,
    hasEntryPoint,
    unpaired,
  };

  function listSwitches(): TrafficEntry[] {
    const isComplete = products.traffic.every((one) => 'entries' in one);
    return [...listEntries(products.traffic), ...(isComplete ? [] : [{ name: '' }])];
  }

  /** Any Service may be what a gateway or a mesh in another namespace sends users to. */
  function buildTraffic(converted: readonly TrafficEntry[]): TrafficEntry[] {
    const own = converted.length > 0 ? converted : hasEntryPoint ? [{ name: '' }] : [];
    const names = new Set<string>();
    const nameOf = ({ name, workflowRef }: TrafficEntry): string =>
      (steps === undefined ? name : workflowRef?.name) || application.metadata.name;
    return own.map((entry) => ({
      ...entry,
      name: nameEntry(nameOf(entry), names),
    }));
  }

  /** "No traffic" was said of the earlier namespaces only. */
  function extendTraffic(before: TrafficEntry[] | undefined): TrafficEntry[] | undefined {
    const isAdded = entryPoints.some(({ objects }) => objects.some((object) => isNew(formatName(object))));
    return before?.length === 0 && isAdded ? buildTraffic([]) : before;
  }
}

/** A host name that a release has added gets its entries, or else an Approval. */
async function addHosts(
  spec: DRApplicationSpec,
  products: Products,
  sites: Sites,
): Promise<TrafficEntry[] | undefined> {
  const { traffic = [] } = spec;
  const switched = listSwitchedHosts(spec);
  if (switched === undefined) return spec.traffic;
  const gaps = withoutLocalHosts((await surveyBoth(sites, spec)).flatMap((survey) => survey.gaps));
  const hosts = unique(
    gaps.flatMap(({ reason, subject }) =>
      reason === 'UnaccountedHost' && !switched.includes(subject) ? subject : [],
    ),
  );
  const found = hosts.map(
    (host) =>
      products.traffic.find(
        (one) => 'entries' in one && listSwitchedHosts({ traffic: one.entries })?.includes(host) === true,
      ) ?? { entries: [{ name: host.replace('*', 'all') }] },
  );
  const names = new Set(traffic.map(({ name }) => name));
  return [
    ...traffic,
    ...listEntries(found).map((entry) => ({ ...entry, name: nameEntry(entry.name, names) })),
  ];
}

function listSubjects({ objects }: Listing): string[] {
  const listChain = createOwnerLookup(objects);
  return objects.map((object) => formatName(listChain(object).at(-1) ?? object));
}

/** An operator's database that replicates between the sites must keep running at both. CloudNativePG's has no zero. */
const listReplicated = (holders: readonly DataHolder[], listings: readonly Listing[]): string[] =>
  holders
    .filter(({ subject, isCustom, hasScale }) => {
      const twins = listings.map(({ workloads }) =>
        workloads.find(({ object }) => formatName(object) === subject),
      );
      const isDatabase = twins.some((one) => one?.object.apiVersion === DATABASE_TYPE.apiVersion);
      return isCustom && hasScale && (isDatabase || twins.every((one) => (one?.replicas ?? 0) > 0));
    })
    .map(({ subject }) => subject);

interface Uncovered {
  holders: DataHolder[];
  /** The claims that no entry covers, and those of them that the holders do not account for either. */
  claims: string[];
  looseClaims: string[];
}

async function findUncovered(
  spec: DRApplicationSpec,
  sites: Sites,
  { holders, isNew }: { holders: readonly DataHolder[]; isNew: (subject: string) => boolean },
): Promise<Uncovered> {
  const listGaps = async (covers: string[], reasons: readonly string[]): Promise<string[]> => {
    const surveys = await surveyBoth(sites, { ...spec, data: [...(spec.data ?? []), { name: '', covers }] });
    return unique(
      surveys.flatMap(({ gaps }) =>
        gaps.flatMap(({ reason, subject }) => (reasons.includes(reason) ? subject : [])),
      ),
    );
  };
  const reasons = ['UnaccountedClaim', 'UnaccountedPod'];
  const [open, { covered }] = [await listGaps([], reasons), buildSurveyScope(spec)];
  // A workload whose claims the workflows move needs no entry of its own.
  const hasWorkflows = spec.data?.some(({ workflowRef }) => workflowRef !== undefined) === true;
  const added: DataHolder[] = [];
  for (const holder of holders.filter(
    ({ subject }) => !covered.some((entry) => matchesEntry(subject, entry)),
  ))
    if (
      (isNew(holder.subject) && !(holder.hasClaims && !holder.isCustom && hasWorkflows)) ||
      (open.length > 0 && (await listGaps([holder.subject], reasons)).length < open.length)
    )
      added.push(holder);
  return {
    holders: added.sort((a, b) => (a.subject < b.subject ? -1 : 1)),
    claims: await listGaps([], ['UnaccountedClaim']),
    looseClaims: await listGaps(
      added.map(({ subject }) => subject),
      ['UnaccountedClaim'],
    ),
  };
}

/**
 * A move neither stops nor starts what a workflow covers, and a converted workflow expects its workloads to be stopped. So
 * it covers only the claims, and what the generated plans left to operators.
 */
function buildData(
  { holders, claims, looseClaims }: Uncovered,
  converted: readonly TrafficEntry[],
  { shorten, taken: before }: { shorten: (subject: string) => string; taken: readonly DataEntry[] },
): DataEntry[] {
  const taken = new Set(before.map(({ name }) => name));
  const steps = converted.length > 0 ? converted : [{ name: '' }];
  const manual = steps.find(({ workflowRef }) => workflowRef === undefined);
  return steps.flatMap((step, index) => {
    if (step === manual)
      return buildDataEntries([...holders.map(({ subject }) => subject), ...looseClaims].map(shorten), taken);
    if (step.workflowRef === undefined) return [];
    const operated = holders.flatMap(({ subject, isCustom, hasScale }) =>
      isCustom && !hasScale ? subject : [],
    );
    const covers = manual === undefined && index === 0 ? [...operated, ...claims].map(shorten) : [];
    const { name, ...use } = step;
    return { name: nameEntry(name, taken), covers, ...use };
  });
}

/** The two moves of an application, and when each is allowed. The functions are pure, and load no schema. */
import { LABELS } from '../../core/group.js';
import type { ObjectMeta } from '../../core/schema.js';
import { formatRisk } from '../consent.js';
import { shortenDnsLabel } from '../naming.js';
import type { PlanRefusal } from '../reasons.js';
import type { DRPlanExecution } from '../types.js';
import type { DRApplication, SiteStatus } from './schema.js';

const MAX_NAME_LENGTH = 63;

/** The parameters through which every workflow of a move gets the names of the sites. */
export const SITE_PARAMETERS: readonly string[] = ['from', 'to'];

/** It is "true" only in a rejoin plan, after a person has agreed to lose the standby's own writes. */
export const DISCARD_PARAMETER = 'discard';

export const joinName = (...parts: string[]): string => shortenDnsLabel(parts.join('-'), MAX_NAME_LENGTH);

/** @param application the application's name */
export const movePlanName = (application: string, site: string): string => joinName(application, 'to', site);

/** The plan that makes a site the replica of the other again. */
export const rejoinPlanName = (application: string, site: string): string =>
  joinName(application, 'rejoin', site);

/** The name of the application that owns a plan or a workflow. */
export const findOwningApplication = ({ metadata }: { metadata: Partial<ObjectMeta> }): string | undefined =>
  metadata.labels?.[LABELS.application];

export const findOtherSite = ({ spec }: Pick<DRApplication, 'spec'>, site: string): string =>
  spec.sites.find((one) => one !== site) ?? site;

/** The site to which a plan moves the application, if it is one of its two. */
export const findDestination = ({ metadata, spec }: DRApplication, plan: string): string | undefined =>
  spec.sites.find((site) => movePlanName(metadata.name, site) === plan);

export const findRejoiningSite = ({ metadata, spec }: DRApplication, plan: string): string | undefined =>
  spec.sites.find((site) => rejoinPlanName(metadata.name, site) === plan);

export const findSiteState = ({ status }: Pick<DRApplication, 'status'>, site: string): SiteStatus['state'] =>
  status?.sites?.find(({ name }) => name === site)?.state ?? 'Unknown';

export const runsWholeApplication = ({ status }: Pick<DRApplication, 'status'>, site: string): boolean =>
  status?.sites?.some(
    ({ name, state, partial }) => name === site && state === 'Running' && partial !== true,
  ) === true;

/** The site that an unfinished move has stopped, if it has run again since. Either site may then have the newer data. */
export const findRestartedSite = ({ status }: DRApplication): string | undefined =>
  status?.move?.restarted === true ? status.move.stopped : undefined;

/** The consent to a move that may lose the data of one entry. */
export const formatDataRisk = (plan: string, entry: string): string =>
  formatRisk('PlanNotReady', `${plan}/data/${entry}`);

/** The consent to go on with a move although its old site has run again. */
export const formatRestartRisk = (plan: string): string => formatRisk('PlanNotReady', `${plan}/stop`);

/** Whether the data that an attempt has moved to `to` may be old, and that site has not served with it. */
export function isOvertaken(application: DRApplication, to: string, { status }: DRPlanExecution): boolean {
  const hasStarted = status?.stageStatuses?.find(({ name }) => name === 'start')?.phase === 'Succeeded';
  return (
    findRestartedSite(application) === findOtherSite(application, to) &&
    !(hasStarted && findSiteState(application, to) === 'Running')
  );
}

/** Refuses a move to where the application already runs alone. In any doubt, either direction is allowed (O13.6). */
export function checkMove(application: DRApplication, to: string): PlanRefusal | undefined {
  const { activeSite, move } = application.status ?? {};
  const from = findOtherSite(application, to);
  const [source, destination] = [findSiteState(application, from), findSiteState(application, to)];
  if (
    move?.running === true ||
    move?.unfinished === true ||
    source === 'Running' ||
    destination === 'Stopped'
  )
    return undefined;
  if (activeSite !== to && !(runsWholeApplication(application, to) && source === 'Stopped')) return undefined;
  const { name } = application.metadata;
  return {
    reason: 'AlreadyAtSite',
    message: `application "${name}" already runs at ${to} alone; to move it to ${from}, run plan "${movePlanName(name, from)}"`,
  };
}

/** What `drover init --from-namespace` reports about the plans that it has generated. The functions are pure. */
import { countOf, formatTruncatedList } from '../../../../api/core/text.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { hasReplicas, isRunning, nameOwner, nameWorkload } from '../../../../api/plan/workloads.js';
import { describeKey } from '../../../../kube/object.js';
import { MAX_NAMED, type Application } from './application.js';
import { listResumedSyncers, listSyncers, namePlan } from './direction.js';
import type { Site } from './site.js';

const BUILT_IN_OWNERS = /^(Deployment|ReplicaSet|StatefulSet|DaemonSet|Job)\//;

const formatNames = (names: readonly string[]): string => formatTruncatedList([...new Set(names)], MAX_NAMED);

export function describeApplication(app: Application): [label: string, value: string][] {
  const { live, started, cronJobs, data, entryPoints, excluded } = app;
  const moved = [...started, ...cronJobs];
  const facts: [string, string][] = [
    ['runs on', live.name],
    ['moves', `${countOf(moved.length, 'workload')}: ${formatNames(moved.map(nameWorkload))}`],
    ['asks to move data', formatNames(data.names)],
    ['asks to switch', formatNames(entryPoints)],
    ['leaves to operators', formatNames(listOwned(live))],
    ['does not stop', formatNames(listLeftRunning(live))],
    ['does not start', formatNames(excluded)],
  ];
  return facts.filter(([, value]) => value !== '');
}

/** Some operators create pods or ReplicaSets themselves. */
function listOwned({ workloads, replicaSets, pods }: Site): string[] {
  const direct = [...replicaSets, ...pods]
    .flatMap(({ metadata }) => nameOwner(metadata) ?? [])
    .filter((owner) => !BUILT_IN_OWNERS.test(owner));
  const owned = workloads.flatMap((one) => {
    const owner = nameOwner(one.metadata);
    return owner === undefined ? [] : `${nameWorkload(one)} (${owner})`;
  });
  return [...owned, ...direct.map((owner) => `the pods of ${owner}`)];
}

const listLeftRunning = ({ workloads, replicaSets, pods }: Site): string[] =>
  [...workloads.filter(({ kind }) => kind === 'DaemonSet'), ...replicaSets, ...pods]
    .filter(({ metadata }) => nameOwner(metadata) === undefined)
    .map(nameWorkload);

/** What the user must do, or must know before a run. */
export function listWarnings(app: Application, sites: readonly Site[]): Warning[] {
  const idle = sites.filter((site) => site !== app.live);
  return [
    ...idle.flatMap((site) => warnAboutStandby(app, site)),
    ...sites.flatMap((site) => warnAboutGitOps(app, site)),
    ...warnAboutMissedSchedules(app),
  ];
}

/** Only a Planned run copies the time of the last Job. */
function warnAboutMissedSchedules({ cronJobs }: Application): Warning[] {
  const names = cronJobs.filter(({ spec }) => spec?.startingDeadlineSeconds === undefined).map(nameWorkload);
  return names.length === 0
    ? []
    : [
        asWarning(
          'CronJobRunsTwice',
          `when an Emergency run or a revert resumes ${formatNames(names)}, that site at once repeats its last scheduled Job, which the other site has run; set spec.startingDeadlineSeconds on both sites to prevent that`,
        ),
      ];
}

function warnAboutStandby({ started, cronJobs, scaledObjects }: Application, site: Site): Warning[] {
  const present = new Map([...site.workloads, ...site.scaledObjects].map((one) => [nameWorkload(one), one]));
  const missing = [...started, ...cronJobs, ...scaledObjects]
    .map(nameWorkload)
    .filter((name) => !present.has(name));
  const active = site.workloads
    .filter((one) => !hasReplicas(one) && isRunning(one))
    .map(nameWorkload)
    .filter((name) => cronJobs.some((one) => nameWorkload(one) === name));
  return [
    ...(missing.length === 0
      ? []
      : [
          asWarning(
            'StandbyLacksWorkload',
            `${site.name} lacks ${formatNames(missing)}, so both plans would fail; deploy that there, or pass --exclude`,
          ),
        ]),
    ...(active.length === 0
      ? []
      : [
          asWarning(
            'CronJobRunsTwice',
            `${formatNames(active)} is active on both sites; suspend it on ${site.name}`,
          ),
        ]),
  ];
}

function warnAboutGitOps(app: Application, site: Site): Warning[] {
  const resumed = listResumedSyncers(app, site);
  const kept = listSyncers(app, site).filter((one) => !resumed.includes(one));
  return [
    ...site.gitOps.doubts.map((doubt) =>
      asWarning(
        'GitOpsNotSuspended',
        `on ${site.name}, ${doubt}; suspend it by other means, or it undoes a run`,
      ),
    ),
    ...kept.map(({ key, mayApplyOthers }) =>
      asWarning(
        'GitOpsStaysSuspended',
        `plan ${namePlan(app, site)} leaves ${describeKey(key)} suspended on ${site.name}, because it could reset the replicas${mayApplyOthers ? ' of other namespaces too, even after a revert' : ''}; change them in Git after a run, and then resume it`,
      ),
    ),
  ];
}

/** Adds to the runbook of a move the commands that stop and start the workloads without Drover (O10.20). Pure. */
import type { ViewStep } from '../../core/view/model.js';
import type { DRPlan } from '../types.js';
import { findDestination, findOtherSite } from './moves.js';
import type { DRApplication } from './schema.js';

const LABEL = 'Without Drover';
const KEDA = 'autoscaling.keda.sh';

/** The site to which the next move leads. An open move may have made it the active site already. */
export function findNextSite(application: DRApplication, plans: readonly DRPlan[]): string {
  const { move, activeSite = application.spec.sites[0] ?? '' } = application.status ?? {};
  const isOpen = move?.running === true || move?.unfinished === true;
  const plan = plans.find(({ status }) =>
    status?.executionHistory?.some(
      ({ name, operationType }) => name === move?.execution && operationType === 'Execute',
    ),
  );
  const destination =
    isOpen && plan !== undefined ? findDestination(application, plan.metadata.name) : undefined;
  return destination ?? findOtherSite(application, activeSite);
}

/** @param steps the runbook of the plan that leads to that site */
export function withManualSteps(
  application: DRApplication,
  to: string,
  steps: readonly ViewStep[],
): ViewStep[] {
  const from = findOtherSite(application, to);
  const texts: Record<string, string[]> = {
    'Workloads Stop': [
      `# Skip this while ${from} does not answer, and do it before that site can take writes again.`,
      ...listCommands(application, from, false),
    ],
    'Workloads Start': [
      ...listCommands(application, to, true),
      `# Afterwards, delete the DRApplication and create it again, so that ${to} becomes its active site.`,
    ],
  };
  return steps.map((step) => {
    const lines = step.level === 'action' ? texts[step.type ?? ''] : undefined;
    return lines === undefined ? step : { ...step, listings: [{ label: LABEL, value: lines.join('\n') }] };
  });
}

/** In the order of a move: nothing may start a workload that is stopped, and a Job needs the workloads. */
function listCommands({ spec, status }: DRApplication, site: string, isStart: boolean): string[] {
  const { inventory } = status ?? {};
  if (inventory === undefined)
    return [`# There is no inventory yet. Use the workloads of namespace ${spec.namespaces.join(', ')}.`];
  const kubectl = (namespace: string): string => `kubectl --context ${site} -n ${namespace}`;
  const scalers = inventory.autoscalers
    .filter(({ paused }) => !paused)
    .map(
      ({ namespace, kind, name }) =>
        `${kubectl(namespace)} annotate --overwrite ${kind.toLowerCase()}/${name} ${isStart ? `${KEDA}/paused- ${KEDA}/paused-replicas-` : `${KEDA}/paused=true`}`,
    );
  const workloads = inventory.workloads
    .filter(({ replicas }) => replicas > 0 || !isStart)
    .map(
      ({ namespace, kind, name, replicas }) =>
        `${kubectl(namespace)} scale ${kind.toLowerCase()}/${name} --replicas=${isStart ? replicas : 0}`,
    );
  const cronJobs = inventory.cronJobs
    .filter(({ suspended }) => !suspended)
    .map(
      ({ namespace, name }) =>
        `${kubectl(namespace)} patch cronjob/${name} -p '{"spec":{"suspend":${!isStart}}}'`,
    );
  const { switch: toggle, gitOps } = spec;
  return [
    `# As of ${inventory.takenAt}. Use your own name for the context ${site}.`,
    ...(gitOps?.syncers ?? []).map((syncer) => `# First suspend ${syncer}, if it would undo these changes.`),
    ...(toggle === undefined
      ? []
      : [
          `# First set ${JSON.stringify(toggle.field)} of ${toggle.kind} ${toggle.name} to ${JSON.stringify(isStart ? toggle.active : toggle.standby)}.`,
        ]),
    ...(isStart ? [...scalers, ...workloads, ...cronJobs] : [...cronJobs, ...scalers, ...workloads]),
  ];
}

/** Why `drover init` writes no application for some namespaces. The functions are pure. */
import { formatTruncatedList } from '../../../../api/core/text.js';
import type { Draft } from './draft.js';
import type { Target } from './targets.js';

export interface Obstacle {
  /** `Empty`: there is nothing to protect. `Unfit`: it is not deployed for a move. `Failed`: the command could not do its work. */
  kind: 'Empty' | 'Unfit' | 'Failed';
  message: string;
  hints: string[];
}

const MAX_NAMED = 5;

export function findObstacle(
  { application, sites, surveys }: Draft,
  { stored, conversion }: Target,
): Obstacle | undefined {
  const { namespaces } = application.spec;
  const shown = `${namespaces.length === 1 ? 'namespace' : 'the namespaces'} ${namespaces.join(', ')}`;
  if (conversion !== undefined && conversion.obstacles.length > 0)
    return {
      kind: 'Failed',
      message: `the generated plans of ${shown} have changes that an application would lose`,
      hints: [...conversion.obstacles, 'the plans also keep working as they are'],
    };
  const findGaps = (reason: string): { context: string; subjects: string } | undefined =>
    sites
      .map(({ context }, index) => ({
        context,
        subjects: formatTruncatedList(
          surveys[index]?.gaps.flatMap((gap) => (gap.reason === reason ? gap.subject : [])) ?? [],
          MAX_NAMED,
        ),
      }))
      .find(({ subjects }) => subjects !== '');
  const [unlisted, missing] = [findGaps('NotListable'), findGaps('MissingNamespace')];
  if (unlisted !== undefined)
    return {
      kind: 'Failed',
      message: `context "${unlisted.context}" may not list ${unlisted.subjects}`,
      hints: ['use a context that may, because the application could lack entries for its data'],
    };
  // The condition of an application that exists reports how it runs.
  const isNew = (stored ?? conversion) === undefined;
  const empty: Obstacle | undefined =
    isNew &&
    surveys.every(
      ({ contents: { workloads, cronJobs, autoscalers } }) =>
        workloads.length + cronJobs.length + autoscalers.length === 0,
    )
      ? {
          kind: 'Empty',
          message: `neither cluster has a workload to move in ${shown}`,
          hints: ['check the name'],
        }
      : undefined;
  if (missing !== undefined)
    return {
      kind: empty?.kind ?? 'Unfit',
      message: `context "${missing.context}" has no namespace ${missing.subjects}`,
      hints: ['deploy the application to both clusters, with zero replicas on the standby'],
    };
  if (empty !== undefined || !isNew) return empty;
  const [primary = [], standby = []] = surveys.map(({ running }) => running);
  if (primary.length + standby.length === 0)
    return {
      kind: 'Unfit',
      message: `the application in ${shown} runs on neither cluster`,
      hints: ['start it on the primary'],
    };
  if (primary.length === 0 || standby.length === 0) return undefined;
  return {
    kind: 'Unfit',
    message: `the application in ${shown} runs on both clusters; context "${sites[1].context}" runs ${formatTruncatedList(standby, MAX_NAMED)}`,
    hints: [
      'at the site that serves no users, scale the workloads to zero, suspend the CronJobs and pause the KEDA objects',
      'or pass --exclude for each that must run on both, such as the replica of a database',
    ],
  };
}

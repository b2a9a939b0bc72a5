/** Foresees that a ResourceQuota refuses a pod that does not state its CPU or memory. */
import { listContainers, podSpecOf, type Workload } from '../../../api/plan/workloads.js';
import { untriedFinding, warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import { readContainerDefaults, readUnscopedQuotas, type Resources } from './quotas.js';

const COMPUTE = /^(?:(requests|limits)\.)?(cpu|memory)$/;

/** A limit also sets the request. */
function isStated(resources: Resources, key: string): boolean {
  const [, side, name = ''] = COMPUTE.exec(key) ?? [];
  return (
    (resources?.limits?.[name] ?? (side === 'limits' ? undefined : resources?.requests?.[name])) !== undefined
  );
}

export async function checkPodQuota(owner: Workload, attempt: Attempt): Promise<PreflightFinding[]> {
  const { action, identity } = attempt;
  const { namespace } = owner.metadata;
  const containers = listContainers(podSpecOf(owner));
  const demands = (await readUnscopedQuotas(namespace, attempt))
    .flatMap(({ metadata, spec }) =>
      Object.keys(spec?.hard ?? {}).map((key) => ({ quota: metadata.name, key })),
    )
    .filter(({ key }) => COMPUTE.test(key) && containers.some(({ resources }) => !isStated(resources, key)));
  if (demands.length === 0) return [];
  const defaults = await readContainerDefaults(namespace, attempt);
  if (defaults === undefined)
    return [untriedFinding(`its pod needs the defaults of a LimitRange, which ${identity} cannot list`)];
  const unmet = demands.filter(({ key }) => !defaults.some((resources) => isStated(resources, key)));
  const [first] = unmet;
  if (first === undefined) return [];
  const field = action.job?.script === undefined ? 'the resources of each container' : 'job.script.resources';
  const keys = [...new Set(unmet.map(({ key }) => key))].join(', ');
  const message = `ResourceQuota ${namespace}/${first.quota} refuses its pod, which does not state ${keys}; set ${field}`;
  return [warningFinding('failed', 'PodQuota', message)];
}

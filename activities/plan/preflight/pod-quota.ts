/** Foresees that a ResourceQuota refuses a pod that does not state its CPU or memory. */
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { untriedFinding, warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';

type Amounts = Record<string, unknown>;
type Resources = { requests?: Amounts; limits?: Amounts } | undefined;

type ResourceQuota = KubeObject & { spec?: { hard?: Amounts; scopes?: string[]; scopeSelector?: object } };
type LimitRange = KubeObject & {
  spec?: { limits?: { type?: string; default?: Amounts; defaultRequest?: Amounts }[] };
};

const COMPUTE = /^(?:(requests|limits)\.)?(cpu|memory)$/;

/** A limit also sets the request. */
function isStated(resources: Resources, key: string): boolean {
  const [, side, name = ''] = COMPUTE.exec(key) ?? [];
  return (
    (resources?.limits?.[name] ?? (side === 'limits' ? undefined : resources?.requests?.[name])) !== undefined
  );
}

type PodSpec = Partial<Record<'initContainers' | 'containers', { resources?: Resources }[]>>;

export async function checkPodQuota(
  { metadata: { namespace }, spec: job }: KubeObject,
  { kube, management, action, identity, signal }: Attempt,
): Promise<PreflightFinding[]> {
  const pod = (job as { template: { spec: PodSpec } }).template.spec;
  const containers = [pod.initContainers ?? [], pod.containers ?? []].flat();
  // The worker may list the quotas of a namespace with plans.
  const readers = action.target === undefined ? [kube, management] : [kube];
  const list = async <T extends KubeObject>(kind: string): Promise<T[] | undefined> => {
    for (const reader of readers)
      try {
        return (await reader.list<T>({ apiVersion: 'v1', kind }, { namespace, signal })).items;
      } catch (error) {
        if (!(error instanceof KubeError)) throw error;
      }
    return undefined;
  };
  // No Job needs this permission, so its absence must not weaken the result.
  const demands = ((await list<ResourceQuota>('ResourceQuota')) ?? [])
    .filter(({ spec }) => (spec?.scopes ?? spec?.scopeSelector) === undefined)
    .flatMap(({ metadata, spec }) =>
      Object.keys(spec?.hard ?? {}).map((key) => ({ quota: metadata.name, key })),
    )
    .filter(({ key }) => COMPUTE.test(key) && containers.some(({ resources }) => !isStated(resources, key)));
  if (demands.length === 0) return [];
  const ranges = await list<LimitRange>('LimitRange');
  if (ranges === undefined)
    return [untriedFinding(`its pod needs the defaults of a LimitRange, which ${identity} cannot list`)];
  const defaults = ranges
    .flatMap(({ spec }) => spec?.limits ?? [])
    .filter(({ type }) => type === 'Container')
    .map((range) => ({ requests: range.defaultRequest, limits: range.default }));
  const unmet = demands.filter(({ key }) => !defaults.some((resources) => isStated(resources, key)));
  const [first] = unmet;
  if (first === undefined) return [];
  const field = action.job?.script === undefined ? 'the resources of each container' : 'job.script.resources';
  const keys = [...new Set(unmet.map(({ key }) => key))].join(', ');
  const message = `ResourceQuota ${namespace}/${first.quota} refuses its pod, which does not state ${keys}; set ${field}`;
  return [warningFinding('failed', 'PodQuota', message)];
}

/** Compares the workloads of two clusters with each other, and with what a plan writes (O5.10). The functions are pure. */
import { countOf, formatTruncatedList } from '../../../../api/core/text.js';
import { COVERAGE_GAPS, type CoveredWorkload } from '../../../../api/plan/schema/coverage.js';
import {
  hasReplicas,
  isRunning,
  listContainers,
  listPodReferences,
  nameOwner,
  nameWorkload,
  podSpecOf,
  type Workload,
  withoutRegistry,
} from '../../../../api/plan/workloads.js';

/** A step that may write at the destination, but whose writes only a run shows. */
export interface UnknownStep {
  action: string;
  /** What it may write. Absent if that may be anything, and likewise for a name. */
  objects?: readonly { kind: string; name: string | undefined }[] | undefined;
  /** It may create what is missing, as a restore does, but is not taken to start what exists. */
  onlyCreates?: true;
}

export interface CoverageFacts {
  /** The name of the destination, for messages. */
  destination: string;
  /** Undefined if that cluster cannot be read. */
  from: readonly Workload[] | undefined;
  to: readonly Workload[];
  /** The names of the objects at the destination, by kind. A kind that could not be read is absent. */
  present: ReadonlyMap<string, ReadonlySet<string>>;
  /** The names of the Secrets at the source, if they could be read. */
  sourceSecrets?: ReadonlySet<string> | undefined;
  /** What the plan writes into the namespace at the destination, in order and without deletions. */
  writes: readonly Workload[];
  unknownSteps: readonly UnknownStep[];
  exclude: readonly string[];
}

type Finding = Pick<CoveredWorkload, 'result' | 'message'>;

const MAX_NAMED = 5;
const NEED_NO_SOURCE = ['DependencyMissing', 'Excluded', 'Owned'];
const RUNS_ON_BOTH = {
  result: 'RunsOnBoth',
  message: 'it runs on both clusters, and no step moves it; if that is intended, exclude it',
};

export function compareWorkloads(facts: CoverageFacts): CoveredWorkload[] {
  const byName = (all: readonly Workload[]): Map<string, Workload> =>
    new Map(all.map((one) => [nameWorkload(one), one]));
  const [from, to] = [byName(facts.from ?? []), byName(facts.to)];
  return [...new Set([...from.keys(), ...to.keys()])].sort().map((workload) => {
    const pair = { name: workload, source: from.get(workload), twin: to.get(workload) };
    const finding = judge(pair, facts);
    return {
      workload,
      from: facts.from === undefined ? 'unknown' : describeState(pair.source),
      to: describeState(pair.twin),
      // What a twin lacks matters most while the source is down.
      ...(facts.from === undefined && !NEED_NO_SOURCE.includes(finding.result)
        ? { result: 'NotChecked' }
        : finding),
    };
  });
}

function describeState(workload: Workload | undefined): string {
  if (workload === undefined) return 'missing';
  if (hasReplicas(workload)) return countOf(workload.spec?.replicas ?? 1, 'replica');
  return isRunning(workload) ? 'active' : 'suspended';
}

interface Pair {
  name: string;
  source: Workload | undefined;
  twin: Workload | undefined;
}

function judge(pair: Pair, facts: CoverageFacts): Finding {
  const { name, source, twin } = pair;
  if (facts.exclude.includes(name)) return { result: 'Excluded' };
  const owner = [source, twin].map((one) => one && nameOwner(one.metadata)).find(Boolean);
  if (owner !== undefined) return { result: 'Owned', message: `it is left to ${owner}` };
  const writes = facts.writes.filter((one) => nameWorkload(one) === name);
  const isStarted = writes.some((write) => starts(write, twin));
  const running = [source, twin].filter((one) => one !== undefined && isRunning(one));
  if (!isStarted && running.length === 0) return { result: 'Idle', message: 'it runs on neither cluster' };
  const findings = [
    ...checkTwin(pair, writes, facts),
    ...(isStarted || twin?.kind === 'DaemonSet'
      ? []
      : [running.length === 2 ? RUNS_ON_BOTH : notStarted(pair, facts)]),
  ];
  const result = [...COVERAGE_GAPS, 'NotChecked'].find((worst) =>
    findings.some((one) => one.result === worst),
  );
  return {
    result: result ?? 'Covered',
    message: findings.map(({ message }) => message).join('; ') || undefined,
  };
}

const hasPods = (write: Workload): boolean => listContainers(podSpecOf(write)).length > 0;

/** A write that does not name the field leaves a twin as it is, and gives a new object the default. */
function starts(write: Workload, twin: Workload | undefined): boolean {
  const field = hasReplicas(write) ? write.spec?.replicas : write.spec?.suspend;
  return (field !== undefined || (twin === undefined && hasPods(write))) && isRunning(write);
}

/** @param object as KIND/NAME */
const findWriter = (object: string, steps: readonly UnknownStep[]): string | undefined =>
  steps.find(
    ({ objects }) =>
      objects?.some(({ kind, name }) =>
        name === undefined ? object.startsWith(`${kind}/`) : object === `${kind}/${name}`,
      ) ?? true,
  )?.action;

function notStarted({ name, twin }: Pair, { destination, unknownSteps }: CoverageFacts): Finding {
  const starter = findWriter(
    name,
    unknownSteps.filter(({ onlyCreates }) => twin === undefined || onlyCreates !== true),
  );
  return starter === undefined
    ? { result: 'NotStarted', message: `no step starts it in ${destination}` }
    : { result: 'NotChecked', message: `only a run shows whether action "${starter}" starts it` };
}

function checkTwin(
  { name, source, twin }: Pair,
  writes: readonly Workload[],
  facts: CoverageFacts,
): Finding[] {
  const planned = writes.findLast(hasPods);
  const effective = twin ?? planned;
  if (effective === undefined)
    return findWriter(name, facts.unknownSteps) === undefined
      ? [{ result: 'TwinMissing', message: `it does not exist in ${facts.destination}` }]
      : [];
  return [
    ...checkDependencies(effective, facts),
    ...(source === undefined || planned !== undefined ? [] : checkImages(source, effective, facts)),
  ];
}

function checkDependencies(twin: Workload, facts: CoverageFacts): Finding[] {
  const { present, writes, destination, sourceSecrets } = facts;
  // Charts often name a pull Secret that no cluster has or needs. A silent source cannot show that.
  const pullSecrets = (podSpecOf(twin).imagePullSecrets ?? []).flatMap(({ name = '' }) =>
    (sourceSecrets?.has(name) ?? facts.from === undefined) ? { kind: 'Secret', name } : [],
  );
  const absent = [...listPodReferences(podSpecOf(twin)), ...pullSecrets]
    .filter(({ kind, name }) => present.get(kind)?.has(name) === false)
    .filter(({ kind, name }) => !writes.some((write) => write.kind === kind && write.metadata.name === name))
    .map(({ kind, name }) => ({
      shown: `${kind} ${name}`,
      writer: findWriter(`${kind}/${name}`, facts.unknownSteps),
    }));
  const missing = absent.filter(({ writer }) => writer === undefined).map(({ shown }) => shown);
  if (missing.length === 0)
    return absent.slice(0, 1).map(({ shown, writer }) => ({
      result: 'NotChecked',
      message: `only a run shows whether action "${writer}" creates its ${shown}`,
    }));
  return [
    {
      result: 'DependencyMissing',
      message: `${destination} lacks its ${formatTruncatedList(missing, MAX_NAMED)}`,
    },
  ];
}

function checkImages(source: Workload, twin: Workload, { destination }: CoverageFacts): Finding[] {
  const theirs = new Map(listContainers(podSpecOf(twin)).map(({ name, image }) => [name, image]));
  return listContainers(podSpecOf(source))
    .map(({ name, image }) => ({
      name,
      wanted: withoutRegistry(image),
      found: withoutRegistry(theirs.get(name)),
    }))
    .filter(({ wanted, found }) => wanted !== found)
    .map(({ name, wanted, found }) => ({
      result: 'OtherImage',
      message: `container ${name} has ${found} in ${destination}, not ${wanted}`,
    }));
}

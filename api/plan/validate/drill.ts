/** Validates a plan's settings for fenced drills (O4.1, O4.2, O4.4). */
import { parseDuration } from '../../core/duration.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { MAX_TIMEOUT_MS } from '../actions/action-defaults.js';
import { drillModeOf, MAX_HOLD_MS } from '../drill/fenced.js';
import { HOST_PATTERN } from '../schema/policy.js';
import { mergeParameters, warnAboutLiteralPlaceholders } from '../template/parameters.js';
import { collectActionReferences } from '../template/references.js';
import { hasValueFrom } from '../template/value-from.js';
import type { Action, DrillFence, DrillSpec } from '../types.js';
import { checkReferable, isLabel } from './names.js';
import { findOverlaps, type Overlap } from '../drill/overlap.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';

const PATH = 'spec.drill';

/** @param workflows the actions of the plan's workflows, by `namespace/name` */
export function checkDrill(
  drill: DrillSpec | undefined,
  planNamespace: string,
  workflows: ReadonlyMap<string, readonly Action[]>,
): Problem[] {
  if (drill === undefined) return [];
  return [
    ...checkFence(drill.fence, planNamespace),
    ...checkParams(drill),
    ...checkMayOverlap(drill),
    ...checkDuration(drill.holdFor, 'holdFor', [0, MAX_HOLD_MS], 'at most 24h'),
    ...checkDuration(drill.timeout, 'timeout', [1000, MAX_TIMEOUT_MS], 'from 1s to 720h'),
    ...[...workflows].flatMap(([key, actions]) => warnAboutMissingOutputs(drill, key, actions)),
  ];
}

const isExactHost = (entry: string): boolean => HOST_PATTERN.test(entry) && !entry.includes('*');

const ENTRY_RULES: Record<keyof DrillFence, { accepts: (entry: string) => boolean; example: string }> = {
  namespaces: { accepts: isLabel, example: 'a namespace, such as shop-drill' },
  hosts: {
    accepts: isExactHost,
    example: 'a host in lower case, such as gslb-test.example.com or 10.1.2.3:8443',
  },
  clusters: { accepts: isExactHost, example: 'an API server in lower case, such as test.example.com:6443' },
  placements: {
    accepts: (entry) => /^[a-z0-9-]+\/[a-z0-9.-]+$/.test(entry),
    example: 'a DRPlacementControl as namespace/name, such as shop/shop',
  },
};

function checkFence(fence: DrillFence, planNamespace: string): Problem[] {
  return Object.entries(ENTRY_RULES).flatMap(([field, { accepts, example }]) =>
    (fence[field as keyof DrillFence] ?? []).flatMap((entry, index) => {
      const problem = (why: string): Problem[] => [
        error(`${PATH}.fence.${field}[${index}]`, 'InvalidField', `is ${formatFieldValue(entry)}${why}`),
      ];
      if (!accepts(entry)) return problem(`; must be the exact name of ${example}, without wildcards`);
      return field === 'namespaces' && entry === planNamespace
        ? problem(
            ", the plan's own namespace, which holds its Secrets and undo data; use a separate namespace",
          )
        : [];
    }),
  );
}

const PLAN_REFERENCE = /^([a-z0-9-]+\/)?[a-z0-9.-]+$/;

const checkMayOverlap = ({ mayOverlap = [] }: DrillSpec): Problem[] =>
  mayOverlap.flatMap((entry, index) =>
    PLAN_REFERENCE.test(entry)
      ? []
      : error(
          `${PATH}.mayOverlap[${index}]`,
          'InvalidField',
          `is ${formatFieldValue(entry)}; must be the exact name of a plan, such as failback or shop/install`,
        ),
  );

function checkParams({ params = [] }: DrillSpec): Problem[] {
  const path = `${PATH}.params`;
  const lookups = params.flatMap((param, index) =>
    hasValueFrom(param)
      ? [error(`${path}[${index}].valueFrom`, 'UnsupportedField', 'is not allowed in a drill; set a value')]
      : [],
  );
  if (lookups.length > 0) return lookups;
  return [
    ...checkReferable(params, path, 'parameter'),
    ...warnAboutLiteralPlaceholders(params, path),
    ...mergeParameters({ workflow: [], plan: params }, { at: 'plan', paths: { plan: path } }).problems,
  ];
}

function checkDuration(
  text: string | undefined,
  field: string,
  [min, max]: [number, number],
  range: string,
): Problem[] {
  const ms = parseDuration(text ?? '');
  if (text === undefined || (ms !== undefined && ms >= min && ms <= max)) return [];
  return [
    error(`${PATH}.${field}`, 'InvalidField', `is ${formatFieldValue(text)}; must be a duration ${range}`),
  ];
}

function warnAboutMissingOutputs(drill: DrillSpec, key: string, actions: readonly Action[]): Problem[] {
  const leftOut = new Set(
    actions.filter((action) => drillModeOf(action, drill) !== 'Run').map(({ name }) => name),
  );
  return actions.flatMap((action) => {
    if (leftOut.has(action.name)) return [];
    const read = collectActionReferences(action, '').flatMap(({ outputs }) => [...outputs]);
    const source = read.find((name) => leftOut.has(name));
    if (source === undefined) return [];
    const message = `runs action "${action.name}" of workflow ${key}, which reads the outputs of "${source}", but not "${source}" itself; give both the same drill field`;
    return [warning(PATH, 'UndefinedOutput', message)];
  });
}

/** Warns if a drill and a real run write the same objects. */
export function warnAboutOverlap(
  snapshotOf: (runMode: 'Drill' | 'Planned' | 'Emergency') => Snapshot,
): Problem[] {
  const drill = { name: 'drill', snapshot: snapshotOf('Drill') };
  const reals = [snapshotOf('Planned'), snapshotOf('Emergency')];
  const findFirst = (ignoresBodies: boolean): Overlap | undefined =>
    reals
      .flatMap((snapshot) => findOverlaps(drill, { name: 'real', snapshot }, { ignoresBodies }))
      // The parameters of such an action come from its execution.
      .find(({ subject }) => !subject.startsWith('*'));
  const possible = findFirst(true);
  if (possible === undefined) return [];
  const first = findFirst(false);
  const message =
    first === undefined
      ? `lets action "${possible.action}" and its rollback use the URL of a real run; unless their bodies name another target, a drill undoes that run`
      : `lets action "${first.action}" change ${first.subject}, as a real run does; a drill skips it or leaves it behind while a real run is in effect; separate them with drill.params`;
  return [warning(PATH, 'DrillOverlap', message)];
}

/** Resolves parameters that take their values from cluster objects, once, before a run starts (S1.23). */
import { modeText } from '../../../api/plan/order/hooks.js';
import type { ResolvedValue, Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { RenderError, renderString } from '../../../api/plan/template/render.js';
import { hasValueFrom } from '../../../api/plan/template/value-from.js';
import type { ManifestRef } from '../../../api/plan/template/value-from.js';
import type { Parameter, Scalar } from '../../../api/plan/types.js';
import { lookUpValue } from '../../../shared/lookups/look-up-value.js';
import type { FoundValue, LookupContext } from '../../../shared/lookups/look-up-value.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import { expandForEach } from '../../../api/plan/snapshot/copies.js';
import type { SnapshotReference, SnapshotStage } from '../../../api/plan/snapshot/snapshot-types.js';
import { hasNoItems, referencePathAt } from '../../../api/plan/snapshot/references.js';

/** The client and the execution that values are resolved for. */
export interface ResolveContext extends LookupContext {
  /** The default namespace for references that do not specify one. */
  namespace: string;
  executionName: string;
}

/** Decides whether a run takes the newest of several different matches, although the lookup has no `select`. */
export type ToleratesAmbiguity = (lookup: { message: string; isOfExecution: boolean }) => boolean;

type Values = Record<string, Scalar>;

/**
 * Returns a snapshot in which every `manifestRef` is a literal value. The run, its retries and its revert all use it. An
 * entry that a higher level overrides is not looked up. Placeholders in a reference can use the literal values of the
 * plan and the execution, the values already resolved for lower levels, and the item of a `forEach`.
 *
 * @throws StartRejectedError `ValueNotFound`, `ValueAmbiguous`, `ValueInvalid` or `ValueForbidden`; `KubeError` if a retry
 *   may succeed
 */
export async function resolveParameterValues(
  snapshot: Snapshot,
  context: ResolveContext,
  tolerates?: ToleratesAmbiguity,
): Promise<Snapshot> {
  if (!hasUnresolvedValues(snapshot)) return snapshot;
  const { spec } = snapshot.plan;
  const { globalParams = [] } = spec;
  const given = new Set(snapshot.params.filter(suppliesValue).map(({ name }) => name));
  const resolver = createResolver(snapshot, context, tolerates);

  const global = await resolver.resolveLevel(globalParams, {
    path: 'plan.spec.globalParams',
    values: { ...literals(globalParams), ...literals(snapshot.params) },
    overridden: given,
  });
  const params = await resolver.resolveLevel(snapshot.params, {
    path: 'execution.spec.params',
    values: { ...literals(global), ...literals(snapshot.params) },
  });
  const resolvedSpec = { ...spec, ...(spec.globalParams !== undefined && { globalParams: global }) };
  // A list can come from these levels, and each copy can then look up values of its own.
  const expanded = expandForEach({ ...snapshot, plan: { ...snapshot.plan, spec: resolvedSpec }, params });
  const stages: SnapshotStage[] = [];
  for (const [s, stage] of expanded.plan.spec.stages.entries()) {
    const workflows: SnapshotReference[] = [];
    for (const [w, use] of stage.workflows.entries()) {
      const own =
        use.params &&
        (await resolver.resolveLevel(use.params, {
          path: `plan.${referencePathAt(expanded, { stage: s, workflow: w })}.params`,
          values: { ...literals(global), ...literals(use.params), ...literals(params), ...itemOf(use) },
          // A reference without items never runs, and its lookups could need the item.
          overridden: hasNoItems(use) ? new Set(use.params.map(({ name }) => name)) : given,
        }));
      workflows.push({ ...use, ...(own !== undefined && { params: own }) });
    }
    stages.push({ ...stage, workflows });
  }
  return expandForEach({
    ...expanded,
    plan: { ...snapshot.plan, spec: { ...resolvedSpec, stages } },
    resolved: [...(snapshot.resolved ?? []), ...resolver.sources],
  });
}

const itemOf = ({ forEach, copy }: SnapshotReference): Values =>
  forEach === undefined || copy?.item === undefined ? {} : { [forEach.param]: copy.item };

export const hasUnresolvedValues = ({ plan, params }: Snapshot): boolean =>
  [
    ...params,
    ...(plan.spec.globalParams ?? []),
    ...plan.spec.stages.flatMap(({ workflows }) => workflows.flatMap((use) => use.params ?? [])),
  ].some((entry) => hasValueFrom(entry) && entry.valueFrom?.stageOutput === undefined);

/** Resolves the values of one snapshot. */
interface Resolver {
  /**
   * Resolves the entries of one level to literal values.
   *
   * @param level.values the values available to placeholders in references
   * @param level.overridden the names to skip because a higher level supplies their value
   */
  resolveLevel(
    entries: readonly Parameter[],
    level: { path: string; values: Values; overridden?: ReadonlySet<string> },
  ): Promise<Parameter[]>;
  /** The source of each value, in lookup order. */
  readonly sources: readonly ResolvedValue[];
}

/** Creates a resolver that looks up each distinct reference only once. */
function createResolver(
  snapshot: Snapshot,
  context: ResolveContext,
  tolerates?: ToleratesAmbiguity,
): Resolver {
  const { plan, operation, mode } = snapshot;
  const scope = {
    planName: plan.name,
    executionName: context.executionName,
    operation,
    ...(mode !== undefined && { mode: modeText(mode) }),
    outputs: {},
  };
  const lookups = new Map<string, Promise<FoundValue>>();
  const sources: ResolvedValue[] = [];

  /** Renders the placeholders in a reference. */
  function render(ref: ManifestRef, params: Values, paramLabel: string): ManifestRef {
    const text = (template = ''): string => renderString(template, { ...scope, params }).trim();
    try {
      return {
        ...ref,
        namespace: text(ref.namespace) || context.namespace,
        name: text(ref.name),
        labelSelector: text(ref.labelSelector),
      };
    } catch (error) {
      if (!(error instanceof RenderError)) throw error;
      return rejectStart(error.reason, `${paramLabel}: ${error.message}`);
    }
  }

  function lookUp(ref: ManifestRef, paramLabel: string): Promise<FoundValue> {
    const key = JSON.stringify(ref);
    const lookup = lookups.get(key) ?? lookUpValue(ref, context, paramLabel);
    lookups.set(key, lookup);
    return lookup;
  }

  return {
    sources,
    async resolveLevel(entries, { path, values, overridden }) {
      const result: Parameter[] = [];
      for (const [index, { valueFrom, ...rest }] of entries.entries()) {
        const { name } = rest;
        const ref = valueFrom?.manifestRef;
        if (ref === undefined || overridden?.has(name) === true) {
          result.push(valueFrom?.stageOutput === undefined ? rest : { ...rest, valueFrom });
          continue;
        }
        const at = `${path}[${index}]`;
        const wanted = render(ref, values, `parameter "${name}" (${at}.valueFrom.manifestRef)`);
        const { value, source, ambiguity: message } = await lookUp(wanted, `parameter "${name}" (${at})`);
        const isOfExecution = path.startsWith('execution.');
        if (message !== undefined && tolerates?.({ message, isOfExecution }) !== true)
          rejectStart('ValueAmbiguous', message);
        result.push({ ...rest, value });
        sources.push({ path: at, name, ...source });
      }
      return result;
    },
  };
}

const suppliesValue = (entry: Parameter): boolean =>
  hasValueFrom(entry) || (entry.value ?? entry.default ?? undefined) !== undefined;

function literals(entries: readonly Parameter[]): Values {
  const values = Object.create(null) as Values;
  for (const entry of entries) {
    const value = entry.value ?? entry.default;
    if (!hasValueFrom(entry) && value !== undefined && value !== null) values[entry.name] = value;
  }
  return values;
}

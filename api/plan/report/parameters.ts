import { parametersAt } from '../snapshot/snapshot.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import type { DRPlanExecutionSpec, Scalar } from '../types.js';
import type { ReportedParameter } from './document.js';

/** Lists the values that the workflows of a run had, after defaults, precedence and `valueFrom`. Nothing is redacted yet. */
export function listEffectiveParameters(snapshot: Snapshot): ReportedParameter[] {
  const uses = new Map<string, Map<Scalar, string[]>>();
  for (const [stage, { workflows }] of snapshot.plan.spec.stages.entries()) {
    for (const workflow of workflows.keys()) {
      for (const [name, value] of Object.entries(parametersAt(snapshot, { stage, workflow }).values)) {
        const byValue = uses.get(name) ?? new Map<Scalar, string[]>();
        const positions = byValue.get(value) ?? [];
        positions.push(`${stage}/${workflow}`);
        uses.set(name, byValue.set(value, positions));
      }
    }
  }
  return [...uses].flatMap(([name, byValue]) =>
    [...byValue].map(([value, workflows]) => ({ name, value, ...(byValue.size > 1 && { workflows }) })),
  );
}

/** Lists the values that the execution itself sets. Nothing is redacted yet. */
export const listRequestedParameters = ({ params = [] }: DRPlanExecutionSpec): ReportedParameter[] =>
  params.flatMap(({ name, value, default: fallback }) => {
    const given = value ?? fallback;
    return given === undefined ? [] : [{ name, value: given }];
  });

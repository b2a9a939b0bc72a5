import { findSimilarNames } from '../core/similar-names.js';
import type { DRPlan, DRWorkflow, Parameter } from './types.js';

/** Returns a warning for each parameter that the plan and its workflows do not use, with a suggested name. */
export function findUnusedParams(
  params: readonly Parameter[],
  plan: DRPlan,
  workflows: readonly DRWorkflow[],
): string[] {
  const declared = [
    ...(plan.spec.globalParams ?? []),
    ...plan.spec.stages.flatMap((stage) => stage.workflows.flatMap((reference) => reference.params ?? [])),
    ...workflows.flatMap((workflow) => workflow.spec.parameters ?? []),
  ].map((parameter) => parameter.name);
  const text = JSON.stringify([plan.spec, ...workflows.map((workflow) => workflow.spec)]);
  // Matches whole names only: a reference to "siteB" does not count as a use of "site".
  const read = [...text.matchAll(/\bparams\.([A-Za-z0-9_-]+)/g)].map(([, name = '']) => name);
  const indexed = [...text.matchAll(/\bparams\[(?:\\?["'])([A-Za-z0-9_-]+)/g)].map(([, name = '']) => name);
  const lists = plan.spec.stages.flatMap(({ workflows: uses }) =>
    uses.flatMap((use) => use.forEach?.itemsFrom ?? []),
  );
  const known = new Set([...declared, ...read, ...indexed, ...lists]);
  return params.flatMap(({ name }) => {
    if (known.has(name)) return [];
    const [near] = findSimilarNames(name, [...known], 1);
    const suggestion = near === undefined ? '' : `; did you mean "${near}"?`;
    return [`parameter "${name}" is not used${suggestion}`];
  });
}

/** Validates the parameters that take outputs of earlier stages (S12.1). */
import type { Problem } from '../../core/problem.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { drillModeOf } from '../drill/fenced.js';
import { findPublishedStageOutput } from '../mistakes/published-secrets.js';
import { findStageOutput, type PlanOutline } from '../snapshot/passed-sources.js';
import { collectReferences } from '../template/placeholders.js';
import type { DrillSpec, Parameter, WorkflowReference } from '../types.js';
import { whenReferences } from '../when/when.js';
import { computeStageOrder } from './reachable.js';
import { findWaitTimedBy } from './steering.js';

interface Reader {
  stage: number;
  reference: WorkflowReference;
  entry: Parameter;
  path: string;
}

export function checkStageOutputs(plan: PlanOutline, drill: DrillSpec | undefined): Problem[] {
  const readers = plan.stages.flatMap(({ workflows }, stage) =>
    workflows.flatMap((reference, use) =>
      (reference.params ?? []).flatMap((entry, index) => {
        const from = entry.valueFrom?.stageOutput;
        return from === undefined
          ? []
          : {
              stage,
              reference,
              entry,
              from,
              path: `spec.stages[${stage}].workflows[${use}].params[${index}]`,
            };
      }),
    ),
  );
  if (readers.length === 0) return [];
  const { before, graph } = computeStageOrder(plan.stages);
  return readers.flatMap(({ from, ...reader }) => {
    const path = `${reader.path}.valueFrom.stageOutput`;
    const source = findStageOutput(plan, from);
    const problems = checkNotFixed(plan, reader);
    if (source.kind === 'invalid')
      problems.push(error(`${path}.${source.field}`, 'UndefinedOutput', source.message));
    if (source.kind !== 'found') return problems;
    const passed = { source: source.action, output: from.name, parameter: reader.entry.name };
    problems.push(...findPublishedStageOutput(passed, plan.actionsOf(reader.reference) ?? [], path));
    if (before[reader.stage]?.has(source.at.stage) !== true) {
      const message = `is ${formatFieldValue(from.stage)}, which has not ended when this stage starts; use a stage that ${graph ? 'this one depends on' : 'comes earlier in the list'}`;
      problems.push(error(`${path}.stage`, 'UndefinedOutput', message));
    }
    if (
      drill !== undefined &&
      drillModeOf(source.action, drill) !== 'Run' &&
      !hasValueInDrill(reader.entry, drill)
    )
      problems.push(
        warning(
          path,
          'UndefinedOutput',
          `has no value in a drill, which does not run action "${from.action}"; set "${reader.entry.name}" in spec.drill.params`,
        ),
      );
    return problems;
  });
}

const hasValueInDrill = (entry: Parameter, { params = [] }: DrillSpec): boolean =>
  entry.default !== undefined || params.some(({ name }) => name === entry.name);

function checkNotFixed(plan: PlanOutline, reader: Reader): Problem[] {
  const use = findFixedUse(plan, reader);
  if (use === undefined) return [];
  const message = `is ${formatFieldValue(reader.entry.name)}, which ${use} needs when the run starts, so it cannot come from a stage; use another parameter`;
  return [error(`${reader.path}.name`, 'InvalidField', message)];
}

function findFixedUse(
  { stages, actionsOf }: PlanOutline,
  { stage, reference, entry: { name } }: Reader,
): string | undefined {
  const { forEach, params = [] } = reference;
  const when = stages[stage]?.when;
  if (name === 'mode') return 'spec.mode';
  if (forEach?.param === name || forEach?.itemsFrom === name) return 'forEach';
  if (when !== undefined && whenReferences(when).params.has(name)) return 'the condition of the stage';
  const lookup = params.find(({ valueFrom }) => collectReferences(valueFrom?.manifestRef).params.has(name));
  if (lookup !== undefined) return `the manifestRef of parameter "${lookup.name}"`;
  const wait = findWaitTimedBy(actionsOf(reference) ?? [], name);
  return wait && `the duration of Wait "${wait.name}"`;
}

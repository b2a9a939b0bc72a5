/** Reads the plans in a set of files, and lists what the runs that the files describe need. */
import { isUnknown } from '../../../../activities/plan/preflight/needs/need.js';
import { listRunRequirements } from '../../../../activities/plan/preflight/needs/run-needs.js';
import type { RunRequirement } from '../../../../activities/plan/preflight/needs/run-needs.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import { MAX_NESTING } from '../../../../api/plan/order/nesting.js';
import { takeSnapshot } from '../../../../api/plan/snapshot/snapshot.js';
import type {
  DRPlan,
  DRPlanExecution,
  DRPlanExecutionSpec,
  DRWorkflow,
  Parameter,
} from '../../../../api/plan/types.js';
import { CliError } from '../../core/cli-error.js';
import { EXIT } from '../../core/exit-codes.js';
import { listDefinitions } from '../manifests/applications.js';
import { validateFileObjects } from '../manifests/check.js';
import { NO_EXTERNAL_OBJECTS } from '../manifests/external-objects.js';
import { selectDroverObjects } from '../manifests/objects.js';
import { parseManifests } from '../manifests/parse.js';
import type { SourceFault, SourceText } from '../manifests/sources.js';

export interface PlanFiles {
  /** With those that the applications own. */
  plans: DRPlan[];
  workflows: DRWorkflow[];
  applications: DRApplication[];
  executions: DRPlanExecution[];
  crds: Record<string, unknown>[];
}

/** @throws CliError if the files are invalid or have no plan */
export function readPlanFiles(
  { texts, faults }: { texts: readonly SourceText[]; faults: readonly SourceFault[] },
  namespace: string,
): PlanFiles {
  const parsed = texts.map(parseManifests);
  const manifests = parsed.flatMap((file) => file.objects);
  const { objects, faults: unknownKinds } = selectDroverObjects(manifests, namespace);
  const errors = validateFileObjects(objects, NO_EXTERNAL_OBJECTS)
    .flatMap(({ problems }) => problems)
    // The DRPolicy that allows an action is usually not in the plan's files.
    .filter(({ severity, reason }) => severity === 'error' && reason !== 'PolicyRefused')
    // A stored plan with a mistake still needs its permissions, for an Emergency run.
    .filter(({ isMistake }) => isMistake !== true)
    .map((problem) => ({ ...problem, message: `${problem.path}: ${problem.message}` }));
  const [first] = [...faults, ...parsed.flatMap((file) => file.faults), ...unknownKinds, ...errors];
  if (first !== undefined)
    throw new CliError(`${first.file}:${first.line}:${first.column}: ${first.message}`, {
      hints: ['the command "validate" lists all errors'],
      exitCode: EXIT.invalid,
    });
  const select = <T>(kind: string): T[] =>
    objects.filter((one) => one.kind === kind).map(({ object }) => object as T);
  const { plans, workflows } = listDefinitions(objects);
  if (plans.length === 0)
    throw new CliError('the files contain no DRPlan or DRApplication', {
      hints: ['pass the files of a plan or an application, and of its workflows'],
      exitCode: EXIT.invalid,
    });
  return {
    plans,
    workflows,
    applications: select('DRApplication'),
    executions: select('DRPlanExecution'),
    crds: manifests.map(({ value }) => value).filter(({ kind }) => kind === 'CustomResourceDefinition'),
  };
}

type Run = Pick<DRPlanExecutionSpec, 'params' | 'mode' | 'runMode'>;

/** A nested plan runs as its own ServiceAccount, so its requirements are not those of its caller. */
export function listRequirementsByPlan(files: PlanFiles, params: Parameter[]): Map<DRPlan, RunRequirement[]> {
  const byPlan = new Map<DRPlan, RunRequirement[]>(files.plans.map((plan) => [plan, []]));
  const visited = new Set<string>();
  function visit(plan: DRPlan, run: Run, depth: number): void {
    const { metadata } = plan;
    const id = JSON.stringify([metadata.namespace, metadata.name, run, depth]);
    if (depth > MAX_NESTING || visited.has(id)) return;
    visited.add(id);
    const { snapshot } = takeSnapshot({
      plan,
      execution: { metadata, spec: { ...run, planRef: metadata.name, operationType: 'Execute' } },
      lookup: (namespace, name) => findNamed(files.workflows, namespace, name),
    });
    for (const found of listRunRequirements(snapshot)) {
      if (found.kind !== 'nested') {
        byPlan.get(plan)?.push(found);
        continue;
      }
      const nested = findNamed(files.plans, metadata.namespace, found.plan);
      if (nested !== undefined) visit(nested, { ...run, params: found.params }, depth + 1);
      else
        byPlan
          .get(plan)
          ?.push({ source: found.source, kind: 'gap', message: describeMissingPlan(found.plan) });
    }
  }
  for (const plan of files.plans) for (const run of listRuns(plan, files, params)) visit(plan, run, 0);
  return byPlan;
}

function* listRuns(
  { metadata, spec }: DRPlan,
  { executions }: PlanFiles,
  params: Parameter[],
): Generator<Run> {
  yield { params };
  if (spec.drill !== undefined) yield { params, runMode: 'Drill' };
  if (spec.readiness?.params !== undefined) yield { params: spec.readiness.params };
  for (const {
    metadata: { namespace },
    spec: run,
  } of executions)
    if (namespace === metadata.namespace && run.planRef === metadata.name && run.operationType === 'Execute')
      yield run;
}

const findNamed = <T extends DRPlan | DRWorkflow>(
  objects: readonly T[],
  namespace: string | undefined,
  name: string,
): T | undefined =>
  objects.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);

const describeMissingPlan = (name: string): string =>
  `its plan ${isUnknown(name) ? 'is known only in a run' : `"${name}" is not in the files`}; generate the RBAC of that plan too`;

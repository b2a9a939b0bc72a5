import { errorMessage } from '../../core/errors.js';
import { API_VERSION } from '../../core/group.js';
import type { DrKind } from '../kind-names.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../types.js';
import { listWorkflowReferences } from '../workflow-references.js';
import { listRecentRunNames, type WorkflowLookup } from './runbook.js';

/** Returns undefined if the object does not exist. */
export type ObjectReader = <T>(key: {
  apiVersion: string;
  kind: DrKind;
  namespace: string;
  name: string;
}) => Promise<T | undefined>;

/** Reads the objects that a plan's runbook and start form are made of. One that cannot be read does not fail the others. */
export async function readPlanSources(
  { metadata: { namespace = 'default' }, spec, status }: DRPlan,
  read: ObjectReader,
): Promise<{ lookup: WorkflowLookup; recentRuns: DRPlanExecution[] }> {
  const attempt = <T>(
    kind: DrKind,
    key: { namespace: string; name: string },
  ): Promise<T | string | undefined> =>
    read<T>({ apiVersion: API_VERSION, kind, ...key }).catch(errorMessage);
  const references = listWorkflowReferences({ namespace, spec });
  const [workflows, runs] = await Promise.all([
    Promise.all(references.map((reference) => attempt<DRWorkflow>('DRWorkflow', reference))),
    Promise.all(
      listRecentRunNames(status).map((name) =>
        attempt<DRPlanExecution>('DRPlanExecution', { namespace, name }),
      ),
    ),
  ]);
  const byName = new Map(references.map((one, index) => [`${one.namespace}/${one.name}`, workflows[index]]));
  const history = [...(status?.executionHistory ?? []), ...(status?.drillHistory ?? [])];
  return {
    lookup: (reference) => byName.get(`${reference.namespace || namespace}/${reference.name}`),
    // The history outlives its executions, whose names can be used again.
    recentRuns: runs.filter(
      (run): run is DRPlanExecution =>
        typeof run === 'object' && history.some(({ uid }) => uid === run.metadata.uid),
    ),
  };
}

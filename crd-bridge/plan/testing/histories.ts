/** A history of finished runs of several plans, behind the caches and reads that the bridge uses. */
import { createWriteIndex } from '../../../api/plan/effects/write-index.js';
import { createRunGraph } from '../../../api/plan/runs/graph.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { at, sampleStage } from '../../../api/plan/testing/sample-runs.js';
import type { Action, ActionStatus, DRPlanExecution, DRPlanSpec } from '../../../api/plan/types.js';
import type { EffectDeps } from '../effects/load.js';
import { trimExecution } from '../status/stub.js';
import type { CachedExecution } from '../types.js';

/** An action, and how it has ended. It has succeeded unless `status` differs. */
export type SampleStep = Omit<Action, 'name'> & { status?: Partial<ActionStatus> };

interface SampleRun {
  plan?: string;
  namespace?: string;
  drill?: DRPlanSpec['drill'];
  spec?: Partial<DRPlanExecution['spec']>;
  status?: DRPlanExecution['status'];
}

export interface History {
  deps: EffectDeps;
  /** The names of the executions that were read from the API server. */
  reads: string[];
  /** Adds a run after all earlier ones. */
  add(name: string, steps: SampleStep[], more?: SampleRun): { run: DRPlanExecution; snapshot: Snapshot };
  snapshots: Map<string, Snapshot>;
}

/** Writes the Deployment `west/NAME`. */
export function writeDeployment(name: string, body: object, operation = 'Apply'): SampleStep {
  const reference = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'west', name };
  const { apiVersion, kind, ...metadata } = reference;
  return {
    type: 'KubernetesResource',
    resource: { operation, manifest: JSON.stringify({ apiVersion, kind, metadata, ...body }) },
    status: { outputs: { resourceRefs: [reference] } },
  };
}

export function createHistory(): History {
  const [graph, writes] = [createRunGraph<CachedExecution>(), createWriteIndex<CachedExecution>()];
  const [runs, snapshots] = [new Map<string, DRPlanExecution>(), new Map<string, Snapshot>()];
  const reads: string[] = [];
  const digests = new Map<string, string>();
  const deps = {
    caches: {
      graph,
      writes,
      plans: { get: (): undefined => undefined },
      executions: { get: (namespace: string, name: string) => graph.find(namespace, { name }) },
    },
    kube: {
      get({ name }: { name: string }) {
        reads.push(name);
        return Promise.resolve(runs.get(name));
      },
    },
    snapshots: {
      read: ({ digest }: { digest: string }) =>
        snapshots.has(digest) ? Promise.resolve(snapshots.get(digest)) : Promise.reject(new Error('lost')),
    },
  } as unknown as EffectDeps;
  return {
    deps,
    reads,
    snapshots,
    add(name, steps, more = {}) {
      const { run, snapshot } = buildRun(name, steps, more, runs.size * 100);
      const content = JSON.stringify(snapshot);
      const digest = digests.get(content) ?? String(digests.size);
      digests.set(content, digest);
      snapshots.set(digest, snapshot);
      run.status = { snapshotRef: { name: digest, digest }, ...run.status };
      runs.set(name, run);
      for (const index of [graph, writes]) index.set(trimExecution(run));
      return { run, snapshot };
    },
  };
}

function buildRun(
  name: string,
  steps: SampleStep[],
  { plan = name, namespace = 'dr', drill, spec, status }: SampleRun,
  start: number,
): ReturnType<History['add']> {
  const actions = steps.map(({ status: _, ...action }, index) => ({ ...action, name: `a${index}` }));
  const statuses = steps.map((step, index) => ({
    name: `a${index}`,
    type: step.type,
    phase: 'Succeeded',
    completionTime: at(start + index + 1),
    ...step.status,
  }));
  const run: DRPlanExecution = {
    metadata: { name, namespace, uid: `uid-${name}` },
    spec: { planRef: plan, operationType: 'Execute', ...spec },
    status: {
      phase: statuses.some(({ phase }) => phase === 'Failed') ? 'Failed' : 'Succeeded',
      startTime: at(start),
      completionTime: at(start + 99),
      stageStatuses: [sampleStage('s', statuses)],
      ...status,
    },
  };
  const metadata = { name: plan, namespace };
  const { snapshot } = takeSnapshot({
    plan: { metadata, spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }], drill } },
    execution: run,
    lookup: () => ({ metadata, spec: { actions } }),
  });
  return { run, snapshot };
}

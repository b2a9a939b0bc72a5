/** A namespace in which the benchmark creates and watches workspaces and runs. */
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import { isTerminalRunPhase } from '../../api/terraform/run-ends.js';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import type { Bench } from '../lib/bench.js';
import { watchObjects, type ObservedObject } from '../lib/object-watch.js';
import { sum } from '../lib/statistics.js';
import { ownCpuSeconds } from './runners.js';

/** The state shared by the parts of the scenario. Each workspace has one run with the same name. */
export interface TerraformBench {
  bench: Bench;
  pids: { worker: number; server: number };
  /** Creates a workspace, waits until its workflow is running, and returns its UID. */
  workspace(name: string, text: string, spec?: object): Promise<string>;
  start(name: string): Promise<unknown>;
  request(name: string, verb: string, text: string): Promise<unknown>;
  /**
   * Waits for a phase or a stage.
   * @throws Error if the run ends without reaching it
   */
  reaches(name: string, phaseOrStage: string): Promise<ObservedObject<TerraformRun>>;
  /** The CPU seconds of the bridge, the worker and the server so far, excluding runners and engines. */
  cpuSeconds(): number;
  close(): Promise<unknown>;
}

export async function withTerraformBench<T>(
  bench: Bench,
  measure: (site: TerraformBench) => Promise<T>,
): Promise<T> {
  const site = await openTerraformBench(bench);
  try {
    return await measure(site);
  } finally {
    await site.close();
  }
}

async function openTerraformBench(bench: Bench): Promise<TerraformBench> {
  const { kube } = bench.system;
  const namespace = await bench.namespace();
  const { bridge = 0, worker = 0, server = 0 } = await bench.system.pids();
  const runType = { apiVersion: TERRAFORM_API, kind: 'TerraformRun' };
  const workspaceType = { apiVersion: TERRAFORM_API, kind: 'Workspace' };
  const runs = await watchObjects<TerraformRun>(kube, runType, namespace);
  const workspaces = await watchObjects<Workspace>(kube, workspaceType, namespace);
  return {
    bench,
    pids: { worker, server },
    async workspace(name, text, more = {}) {
      const spec = { configuration: { files: { 'main.tf': text } }, deletionPolicy: 'Orphan', ...more };
      await kube.create({ ...workspaceType, metadata: { namespace, name }, spec });
      const { object } = await workspaces.until(
        name,
        ({ status }) => status?.observedGeneration !== undefined,
      );
      return object.metadata.uid ?? '';
    },
    start: (name) =>
      kube.create({ ...runType, metadata: { namespace, name }, spec: { workspaceRef: { name } } }),
    request: (name, verb, text) =>
      kube.patch(
        { ...runType, namespace, name },
        { metadata: { annotations: { [`iac.drover.dev/${verb}`]: text } } },
        { kind: 'merge' },
      ),
    async reaches(name, wanted) {
      const hasReached = ({ status }: TerraformRun): boolean =>
        status?.phase === wanted || status?.stage === wanted;
      const seen = await runs.until(name, (run) => hasReached(run) || isTerminalRunPhase(run.status?.phase));
      if (!hasReached(seen.object))
        throw new Error(`run ${name} ended before reaching ${wanted}: ${seen.object.status?.message}`);
      return seen;
    },
    cpuSeconds: () => sum([bridge, worker, server].map(ownCpuSeconds)),
    close: () => Promise.all([runs.close(), workspaces.close()]),
  };
}

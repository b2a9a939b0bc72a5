/** Runs the scenario `exec` of bench/, which needs real containers. Its targets are not asserted. */
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { site, SYSTEM } from '../site.js';
import { findWorkerPid } from './runs.js';

export function testBenchmark(): void {
  it('measures an Exec', async () => {
    const options = process.env.DROVER_TEST_BENCH_OPTIONS ?? '--repeat 1 --runs 2 --set megabytes=2';
    // The benchmark creates namespaces of its own.
    const report = await site.admin.shell(`
      kubectl create clusterrole bench --verb impersonate --resource serviceaccounts --resource-name bench >&2
      trap 'kubectl delete clusterrole/bench clusterrolebinding/bench clusterrolebinding/drover-worker-plans >&2' EXIT
      for role in bench drover-worker-plans; do
        kubectl create clusterrolebinding $role --clusterrole $role --serviceaccount ${SYSTEM}:drover-worker >&2
      done
      node "${resolve('dist/bench/main.js')}" exec --kubeconfig "$KUBECONFIG" \\
        --pid worker=${await findWorkerPid()} ${options}`);
    process.stderr.write(report);
    expect(report).toMatch(/Exec against kubectl exec plus an empty action +\d/);
    expect(report).toMatch(/Exec with stdin against kubectl exec plus an empty action +\d/);
    expect(report).toMatch(/worker peak, tenfold output against output +\d/);
  });
}

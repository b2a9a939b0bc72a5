import { isTerminalItem } from '../../api/core/phase.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import type { Scenario } from '../lib/bench.js';
import { latencyFigures } from '../lib/figures.js';
import { executeRuns, expectSuccess, prepareRuns, watchRuns } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { callPath } from '../peers/peer.js';

export const lagScenario: Scenario = {
  name: 'lag',
  summary: "the delay from an action's response until status shows it finished, with 50 live runs",
  sizes: {
    runs: { value: 50, meaning: 'live runs' },
    actions: { value: 6, meaning: 'sequential calls per run' },
    'call-ms': { value: 5000, meaning: 'duration of a call in milliseconds, plus or minus 40%' },
  },
  async run(bench) {
    const [count, actions, delay] = [bench.size('runs'), bench.size('actions'), bench.size('call-ms')];
    const spread = Math.round(delay * 0.4);
    const planned = await prepareRuns(bench, {
      // Calls of equal duration would finish, and appear in status, in waves.
      shape: { stages: 1, actions, delay: [delay - spread, delay + spread] },
      count,
    });
    const watch = await watchRuns(bench, planned[0]?.namespace ?? '');
    /** When each action was first seen as finished, by the path of its call. */
    const visible = new Map<string, number>();
    watch.onChange(({ object, at }) => {
      for (const path of endedPaths(object)) if (!visible.has(path)) visible.set(path, at);
    });
    try {
      const { value: ended, figures } = await measureCosts(
        bench,
        { prefix: '', runs: count, ownWrites: count },
        () =>
          executeRuns(bench, planned, {
            parallel: 24,
            limitMs: 180_000 + actions * delay * 4,
            text: `${count} live runs`,
          }),
      );
      expectSuccess(bench, ended);
      const lags = bench.recorder.calls.flatMap(({ path, answeredAt }) => {
        const seen = visible.get(path);
        return answeredAt === undefined || seen === undefined ? [] : [Math.max(0, seen - answeredAt)];
      });
      return [
        ...latencyFigures('answered to visible', lags),
        { name: 'actions never seen', value: count * actions - visible.size, unit: 'calls', better: 'lower' },
        ...figures,
      ];
    } finally {
      await watch.close();
    }
  },
};

/** Returns the call paths of the actions that an execution shows as finished. */
function endedPaths(object: KubeObject): string[] {
  const { metadata, status } = object as unknown as DRPlanExecution;
  return (status?.stageStatuses ?? []).flatMap((stage, s) =>
    (stage.workflowExecutions ?? []).flatMap((workflow, w) =>
      (workflow.actionStatuses ?? []).flatMap((action, a) =>
        isTerminalItem(action.phase) ? [callPath(metadata.name, s, w, a)] : [],
      ),
    ),
  );
}

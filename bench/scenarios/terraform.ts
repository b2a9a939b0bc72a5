import type { Scenario } from '../lib/bench.js';
import { during } from '../lib/progress.js';
import { measureCallbacks } from '../terraform/callbacks.js';
import { measureIdle } from '../terraform/idle.js';
import { measureCancel, measureRuns } from '../terraform/runs.js';
import { openSite } from '../terraform/site.js';
import { measureStates } from '../terraform/states.js';

export const terraform: Scenario = {
  name: 'terraform',
  summary:
    'Terraform runs: overhead over the engine, cancellation, state storage, run task results, idle workspaces',
  sizes: {
    runs: { value: 10, meaning: 'sequential runs of each type' },
    callbacks: { value: 1000, meaning: 'run task results to send' },
    rate: { value: 100, meaning: 'results per second' },
    workspaces: { value: 1000, meaning: 'idle workspaces' },
    seconds: { value: 60, meaning: 'seconds to measure while idle' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const { progress } = bench;
    const site = await openSite(bench);
    try {
      return [
        ...(await during(progress, 'planning and applying', () => measureRuns(site))),
        ...(await during(progress, 'cancelling plans', () => measureCancel(site))),
        ...(await during(progress, 'storing states', () => measureStates(site))),
        ...(await measureCallbacks(bench)),
        ...(await during(progress, 'measuring idle workspaces', () => measureIdle(site))),
      ];
    } finally {
      await site.close();
    }
  },
};

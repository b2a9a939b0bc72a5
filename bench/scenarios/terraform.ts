import type { Scenario } from '../lib/bench.js';
import { during } from '../lib/progress.js';
import { measureCallbacks } from '../terraform/callbacks.js';
import { measureIdle } from '../terraform/idle.js';
import { measureCancel, measureRuns } from '../terraform/runs.js';
import { openSite } from '../terraform/site.js';
import { measureStates } from '../terraform/states.js';

export const terraform: Scenario = {
  name: 'terraform',
  summary: 'Terraform runs: what is added to the engine, cancels, states, results of tasks, idle workspaces',
  sizes: {
    runs: { value: 10, meaning: 'runs of each sort, one after the other' },
    callbacks: { value: 1000, meaning: 'results of run tasks that come' },
    rate: { value: 100, meaning: 'results a second' },
    workspaces: { value: 1000, meaning: 'workspaces at rest' },
    seconds: { value: 60, meaning: 'seconds of rest that are measured' },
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
        ...(await during(progress, 'workspaces at rest', () => measureIdle(site))),
      ];
    } finally {
      await site.close();
    }
  },
};

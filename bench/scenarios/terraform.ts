import type { Scenario } from '../lib/bench.js';
import { withProgressStep } from '../lib/progress.js';
import { measureCallbacks } from '../terraform/callbacks.js';
import { measureIdleWorkspaces } from '../terraform/idle.js';
import { measureTerraformCancel, measureTerraformRuns } from '../terraform/runs.js';
import { withTerraformBench } from '../terraform/terraform-bench.js';
import { measureStates } from '../terraform/states.js';
import { measureLargeRun } from '../terraform/large.js';
import { measureLargeRepository } from '../terraform/repository.js';

export const terraformScenario: Scenario = {
  name: 'terraform',
  summary: 'Terraform runs: overhead over the engine, cancellation, state storage, run task results',
  sizes: {
    runs: { value: 10, meaning: 'sequential runs of each type' },
    callbacks: { value: 1000, meaning: 'run task results to send' },
    rate: { value: 100, meaning: 'results per second' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  run(bench) {
    const { progress } = bench;
    return withTerraformBench(bench, async (site) => [
      ...(await withProgressStep(progress, 'planning and applying', () => measureTerraformRuns(site))),
      ...(await withProgressStep(progress, 'cancelling plans', () => measureTerraformCancel(site))),
      ...(await withProgressStep(progress, 'storing states', () => measureStates(site))),
      ...(await measureCallbacks(bench)),
    ]);
  },
};

export const terraformLargeScenario: Scenario = {
  name: 'terraform-large',
  summary: 'a Terraform run of 2,000 resources, compared with the engine alone',
  sizes: { resources: { value: 2000, meaning: 'resources that the run creates' } },
  needs: 'embedded',
  fresh: true,
  once: true,
  run: (bench) => withTerraformBench(bench, measureLargeRun),
};

export const terraformRepositoryScenario: Scenario = {
  name: 'terraform-repository',
  summary: 'the memory of a Terraform run from a git repository of 500 MB',
  sizes: { megabytes: { value: 500, meaning: 'size of the repository' } },
  needs: 'embedded',
  fresh: true,
  once: true,
  run: measureLargeRepository,
};

export const terraformIdleScenario: Scenario = {
  name: 'terraform-idle',
  summary: 'the share of a core that 1,000 idle workspaces add',
  sizes: {
    workspaces: { value: 1000, meaning: 'idle workspaces' },
    seconds: { value: 60, meaning: 'seconds to measure while idle' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  run: (bench) =>
    withProgressStep(bench.progress, 'measuring idle workspaces', () =>
      withTerraformBench(bench, measureIdleWorkspaces),
    ),
};

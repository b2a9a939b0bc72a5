import { expect, it } from 'vitest';
import { describeUnsupportedOptions, ENGINE_OPTION_NAMES, selectEngineOptions } from './options.js';

const workspace = { configuration: { files: {} } };
const run = { workspaceRef: { name: 'app' } };

it('a run whose settings are all at their defaults has no options [T19.9]', () => {
  const defaults = { ...workspace, overrideBackend: false, varFiles: [], terraformWorkspace: 'default' };
  expect(selectEngineOptions({ workspace: defaults, run: { ...run, refreshOnly: false } })).toBeUndefined();
});

it("a run's log level overrides its workspace's [T19.5]", () => {
  expect(
    selectEngineOptions({
      workspace: { ...workspace, logLevel: 'warn' },
      run: { ...run, logLevel: 'trace' },
    }),
  ).toEqual({ logLevel: 'trace' });
});

it('names the options that a runner does not implement [T19.9]', () => {
  const options = { varFiles: ['prod.tfvars'], parallelism: 2 };
  expect(describeUnsupportedOptions(undefined)).toBeUndefined();
  expect(describeUnsupportedOptions(options, ENGINE_OPTION_NAMES)).toBeUndefined();
  expect(describeUnsupportedOptions(options, ['parallelism'])).toContain('would ignore varFiles;');
});

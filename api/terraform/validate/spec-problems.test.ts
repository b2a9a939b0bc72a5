import { describe, expect, it } from 'vitest';
import type { WorkspaceSpec } from '../schema/workspace.js';
import { runProblems, workspaceProblems } from './spec-problems.js';

const FILES = { 'main.tf': 'resource "terraform_data" "a" {}\n' };
const spec = (more: Partial<WorkspaceSpec> = {}): WorkspaceSpec => ({
  configuration: { files: FILES },
  ...more,
});
const files = (more: Record<string, string>): Partial<WorkspaceSpec> => ({
  configuration: { files: { ...FILES, ...more } },
});

it('accepts a typical workspace', () => {
  const usual = spec({
    variables: [
      { key: 'size', value: '1' },
      { key: 'size', value: '2', variableType: 'environment' },
    ],
    planTimeout: '90m',
    driftCheckTimeZone: 'Europe/Berlin',
  });
  expect(workspaceProblems(usual)).toEqual([]);
});

describe('rejects specs that the CRD accepts, with the path, the value and the allowed values [T1.2] [T5.3] [T5.4]', () => {
  it.each<[string, Partial<WorkspaceSpec>, string, RegExp]>([
    ['no files', { configuration: { files: {} } }, 'spec.configuration.files', /is empty/],
    [
      'a quorum that cannot be reached',
      { approval: { quorum: 3, approvers: { users: ['ann'] } } },
      'spec.approval.quorum',
      /is 3; .* at most 1/,
    ],
    [
      'a backend',
      files({ 'b.tf': 'terraform {\n  backend "s3" {}\n}' }),
      'spec.configuration.files',
      /b\.tf, line 2/,
    ],
    [
      'a cloud block in JSON',
      files({ 'c.tf.json': '{"terraform":{"cloud":{}}}' }),
      'spec.configuration.files',
      /"cloud"/,
    ],
    [
      'encryption',
      files({ 'e.tofu': 'terraform {\n encryption {}\n}' }),
      'spec.configuration.files',
      /encryption/,
    ],
    [
      'a file outside the configuration',
      files({ '../a.tf': '' }),
      'spec.configuration.files',
      /"\.\.\/a\.tf"; use a relative path/,
    ],
    ['an absolute file path', files({ '/etc/a.tf': '' }), 'spec.configuration.files', /relative path/],
    [
      'large files',
      files({ 'a.tf': '#'.repeat(200_000), 'b.tf': '#'.repeat(100_000) }),
      'spec.configuration.files',
      /the limit is 262144/,
    ],
    [
      'a reserved variable',
      { variables: [{ key: 'LD_PRELOAD', value: 'x', variableType: 'environment' }] },
      'spec.variables[0].key',
      /"LD_PRELOAD".*the reserved names are/,
    ],
    [
      'a duplicate variable',
      {
        variables: [
          { key: 'a', value: '1' },
          { key: 'a', value: '2' },
        ],
      },
      'spec.variables[1].key',
      /must be unique/,
    ],
    ['a zero plan timeout', { planTimeout: '0s' }, 'spec.planTimeout', /"0s"; must be more than 0s/],
    ['a lock timeout that is too long', { lockTimeout: '25h' }, 'spec.lockTimeout', /at most 24h/],
    [
      'an unknown time zone',
      { driftCheckTimeZone: 'Europe/Atlantis' },
      'spec.driftCheckTimeZone',
      /"Europe\/Atlantis"; must be a known time zone/,
    ],
    [
      'a duplicate task',
      {
        runTasks: [
          { name: 'cost', stages: ['pre_plan'] },
          { name: 'cost', stages: ['post_plan'] },
        ],
      },
      'spec.runTasks[1].name',
      /"cost"/,
    ],
  ])('%s', (_, more, path, message) => {
    expect(workspaceProblems(spec(more))).toEqual([
      expect.objectContaining({ path, message: expect.stringMatching(message) as string }),
    ]);
  });

  it('a backend only in the root module, which is the working directory', () => {
    const backend = 'terraform {\n backend "s3" {}\n}';
    expect(workspaceProblems(spec(files({ 'modules/net/b.tf': backend })))).toEqual([]);
    expect(workspaceProblems(spec({ ...files({ 'live/b.tf': backend }), workdir: 'live' }))).toHaveLength(1);
  });

  it('a backend only if the workspace does not override it [T19.1]', () => {
    const own = files({ 'b.tf': 'terraform {\n cloud {}\n}' });
    const run = { workspaceRef: { name: 'app' }, ...own };
    expect(workspaceProblems(spec(own))[0]?.message).toContain('set spec.overrideBackend');
    expect(workspaceProblems(spec({ ...own, overrideBackend: true }))).toEqual([]);
    expect(runProblems(run, { overrideBackend: true })).toEqual([]);
    const encrypted = files({ 'b.tf': 'terraform {\n cloud {}\n encryption {}\n}' });
    expect(workspaceProblems(spec({ ...encrypted, overrideBackend: true }))).toMatchObject([
      { reason: 'EncryptionUnsupported' },
    ]);
  });

  it.each([
    ['/etc/prod.tfvars', 'outside the configuration'],
    ['../../prod.tfvars', 'outside the configuration'],
    ['prod.tfvars', 'has no file "live/prod.tfvars"'],
    ['a\nb', 'control character'],
  ])('the var-file %j [T19.3]', (file, message) => {
    const own = { ...files({ 'live/main.tf': '', 'prod.tfvars': '' }), workdir: './live/' };
    expect(workspaceProblems(spec({ ...own, varFiles: ['../prod.tfvars', file] }))).toMatchObject([
      {
        path: 'spec.varFiles[1]',
        reason: 'InvalidVarFile',
        message: expect.stringContaining(message) as string,
      },
    ]);
  });

  it('a run with its own configuration or variables', () => {
    const bad = {
      workspaceRef: { name: 'app' },
      configuration: { files: { 'b.tf': 'terraform {\n cloud {}\n}' } },
    };
    expect(runProblems(bad)).toMatchObject([{ reason: 'BackendConflict' }]);
    expect(
      runProblems({ workspaceRef: { name: 'app' }, variables: [{ key: 'count', value: '1' }] }),
    ).toMatchObject([{ path: 'spec.variables[0].key', reason: 'InvalidVariable' }]);
  });
});

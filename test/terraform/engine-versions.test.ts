/** Runners select real engines by version, and download them from a mirror on loopback. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { EngineName, FoundEngine } from '../../api/terraform/engine/engine.js';
import type { RunnerOrder } from '../../api/terraform/operation/runner-order.js';
import { ensureRealProviders, REAL_ENGINE_VERSIONS } from './support/real-providers.js';
import { startReleaseMirror, type ReleaseMirror } from './support/release-mirror.js';
import { createRunnerTestEnv, getOperationVerdict } from './support/runner-env.js';
import type { RunnerTestEnv, TestOperation } from './support/runner-env.js';

let real: Record<EngineName, FoundEngine>;
let env: RunnerTestEnv;
let mirror: ReleaseMirror;
beforeAll(async () => {
  real = (await ensureRealProviders()).engines;
});
beforeEach(async () => {
  env = await createRunnerTestEnv();
  mirror = await startReleaseMirror(env.scratch);
});
afterEach(async () => {
  await mirror.close();
  await env.close();
});

const requires = (constraint: string) =>
  `terraform {\n  required_version = "${constraint}"\n}\nresource "terraform_data" "a" {}\n`;

async function finish(operation: TestOperation) {
  await operation.start();
  const result = await operation.result();
  return { operation, version: result.engine?.version, verdict: getOperationVerdict(result) };
}

const plan = async (
  name: EngineName,
  files: Record<string, string>,
  order: Partial<RunnerOrder>,
  more = {},
) => finish(await env.plan({ files, order, operation: { engine: { name, version: 'latest' }, ...more } }));

const downloading = (overrides = {}) => ({
  engines: [],
  engineDownloads: { ...mirror.downloads, folder: join(env.scratch, 'engines'), ...overrides },
});

describe.each(['terraform', 'opentofu'] as const)('%s', (name) => {
  const version = REAL_ENGINE_VERSIONS[name];
  /** Selecting this one fails the run, because it does not exist. */
  const newer = { name, version: '1.99.0', path: '/nonexistent' };

  it('is selected by required_version, also for the apply [T2.4]', async () => {
    const order = { engines: [newer, real[name]] };
    const planned = await plan(name, { 'main.tf': requires(`~> ${version}`) }, order);
    expect(planned).toMatchObject({ version, verdict: { phase: 'planned' } });
    expect(await finish(await env.apply(planned.operation, { order }))).toMatchObject({
      version,
      verdict: { phase: 'applied' },
    });
  });

  it('is selected by the nearest version file [T2.4]', async () => {
    const file = `.${name}-version`;
    const files = {
      [file]: '1.99.0',
      [`envs/${file}`]: `${version}\n`,
      'envs/prod/main.tf': requires('>= 1.5'),
    };
    const planned = await plan(name, files, { engines: [newer, real[name]] }, { workdir: 'envs/prod' });
    expect(planned).toMatchObject({ version, verdict: { phase: 'planned' } });
  });

  it("plans no changes on a state that carries a newer engine's version [T5.3]", async () => {
    const [files, order] = [{ 'main.tf': requires('>= 1.5') }, { engines: [real[name]] }];
    await finish(await env.apply((await plan(name, files, order)).operation, { order }));
    const state = JSON.parse((await env.state()).bytes.toString());
    // The run still holds the slot, so the state goes to a workspace of its own.
    await mirror.close();
    await env.close();
    env = await createRunnerTestEnv();
    mirror = await startReleaseMirror(env.scratch);
    await env.setState(Buffer.from(JSON.stringify({ ...state, terraform_version: '1.99.0' })));
    expect((await plan(name, files, order)).verdict).toEqual({ phase: 'planned', hasChanges: false });
  });

  it('is downloaded once per host, in the newest release that the constraint allows [T2.7]', async () => {
    const { archive } = await mirror.publish(name, version, await readFile(real[name].path));
    const listed = ['1.5.7', version, `${version}+ent`, '1.16.0-rc1', '2.0.0'];
    mirror.files.set(
      '/index.json',
      JSON.stringify({ versions: Object.fromEntries(listed.map((id) => [id, {}])) }),
    );
    mirror.files.set('/api.json', JSON.stringify({ versions: listed.map((id) => ({ id })) }));
    const files = { 'main.tf': requires('~> 1.5') };
    const options = {
      files,
      order: downloading(),
      operation: {
        engine: { name, version: 'latest' },
        plan: { mode: 'refreshOnly', targets: [], replace: [] },
      },
    };
    const both = await Promise.all([env.plan(options).then(finish), env.plan(options).then(finish)]);
    for (const planned of both) expect(planned).toMatchObject({ version, verdict: { phase: 'planned' } });
    expect((await Promise.all(both.map(({ operation }) => operation.log()))).join()).toContain(
      `Downloading ${name} ${version} from 127.0.0.1`,
    );
    expect(mirror.requests.filter((path) => path === archive)).toHaveLength(1);
    const before = mirror.requests.length;
    expect((await plan(name, files, downloading())).version).toBe(version);
    expect(mirror.requests).toHaveLength(before);
  });
});

describe('a run fails with the cause and the fix', () => {
  const files = { '.terraform-version': '1.9.8', 'main.tf': '' };
  const publish = () => mirror.publish('terraform', '1.9.8', Buffer.from('#!/bin/sh\n'));
  async function expectRefusal(order: Partial<RunnerOrder>, message: RegExp) {
    const { verdict } = await plan('terraform', files, order);
    expect(verdict).toEqual({
      phase: 'failed',
      reason: 'EngineDownloadFailed',
      message: expect.stringMatching(message),
    });
    expect(await readdir(join(env.scratch, 'engines'))).toEqual([]);
  }

  it('if no installed engine satisfies the constraint, and downloads are off [T2.4]', async () => {
    const { verdict } = await plan(
      'terraform',
      { 'main.tf': requires('~> 1.2.0') },
      { engines: [real.terraform] },
    );
    expect(verdict).toMatchObject({
      reason: 'EngineNotFound',
      message: expect.stringMatching(/"~> 1.2.0" in main.tf.*found: terraform 1\.15.*--iac-engine-downloads/),
    });
  });

  it('if no release satisfies the constraint [T2.7]', async () => {
    mirror.files.set('/index.json', '{"versions":{"1.9.8":{}}}');
    const { verdict } = await plan('terraform', { 'main.tf': requires('>= 7') }, downloading());
    expect(verdict).toMatchObject({
      reason: 'EngineNotFound',
      message: expect.stringMatching(/">= 7" in main.tf.*change that requirement in the configuration/),
    });
  });

  it('if the mirror lacks the release [T2.7]', () =>
    expectRefusal(downloading(), /1\.9\.8_SHA256SUMS returned 404/));

  it('if the archive has another checksum [T2.7]', async () => {
    mirror.files.set((await publish()).archive, 'changed');
    await expectRefusal(downloading(), /\.zip has SHA-256 \w+, but \w+ was published, so it was not used/);
  });

  it('if the checksums were changed after signing [T2.7]', async () => {
    const { sums } = await publish();
    mirror.files.set(sums, `${mirror.files.get(sums).toString()}\n`);
    await expectRefusal(downloading(), /SHA256SUMS is not signed by a key in .*keys\.asc/);
  });

  it("if the mirror serves a key of its own in place of the vendor's [T2.7]", async () => {
    await publish();
    await expectRefusal(downloading({ keysFile: undefined }), /not signed by the vendor's key C874011F/);
    expect(mirror.requests).toContain('/key.asc');
  });
});

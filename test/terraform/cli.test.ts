/** `drover tf` as a user runs it: in its own process, against the bridge, worker, server and this machine's engine. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { drover } from '../support/drover.js';
import { type CliResult } from '../support/drover-in.js';
import { servers } from '../support/servers.js';
import { condition, openStack, poll, type Stack } from '../support/stack.js';
import { findLocalTerraform } from './support/runner-env.js';
import { createWorkspaceHelpers } from './support/workspaces.js';

const run = promisify(execFile);
const NETWORK = `
variable "site" { default = "north" }
resource "terraform_data" "net" {
  for_each = toset(["a b", "edge/1"])
  input    = "\${var.site} \${each.key}"
}
output "site" { value = var.site }
`;

let stack: Stack;
let folder: string;
let engine: string;
beforeAll(async () => {
  engine = (await findLocalTerraform()).path;
  stack = await openStack('tfcli');
  folder = await mkdtemp(join(tmpdir(), 'drover-tfcli-'));
  await stack.create({
    apiVersion: 'iac.drover.dev/v1alpha1',
    kind: 'Workspace',
    metadata: { name: 'network', namespace: stack.namespace },
    spec: { configuration: { files: { 'main.tf': NETWORK } } },
  });
});
afterAll(async () => {
  await rm(folder, { recursive: true, force: true });
  await stack.close();
});

const tf = (...args: string[]): Promise<CliResult> => drover('tf', ...args, '-n', stack.namespace);
/** Runs a command and asserts its exit code. @returns the standard output */
async function expectExit(code: number, ...args: string[]): Promise<string> {
  const ended = await tf(...args);
  expect(ended.code, `tf ${args.join(' ')}: ${ended.out}${ended.err}`).toBe(code);
  return ended.out;
}
const getPlanDigest = async (name: string): Promise<string> =>
  (JSON.parse(await expectExit(0, 'get', 'runs', '-o', 'json')) as RunList).items.find(
    ({ metadata }) => metadata.name === name,
  )?.status.planDigest ?? '';
interface RunList {
  items: { metadata: { name: string }; status: { planDigest?: string } }[];
}

describe('drover tf', () => {
  it('plans, waits for an approval with code 5, and applies exactly what was approved', async () => {
    const planned = await tf('run', 'network', '--name', 'first', '--yes');
    expect(planned.code, planned.err).toBe(5);
    expect(planned.err).toContain('the run needs user action: waiting for approval');
    expect(planned.out).toContain('2 to create, 0 to change, 0 to destroy');

    const shown = await expectExit(0, 'describe', 'first');
    expect(shown).toContain('create  terraform_data.net["a b"]');
    expect(shown).toContain('any user with the approve verb on the workspace');
    const digest = await getPlanDigest('first');
    expect(shown).toContain(digest);
    expect(shown).toContain(`tf approve first --digest ${digest.slice(0, 12)}`);
    expect(await expectExit(0, 'describe', 'workspace/network')).toMatch(/held by: +run .*first/);

    const wrong = await tf('approve', 'first', '--digest', '0123456789ab', '--yes');
    expect(wrong).toMatchObject({ code: 3 });
    expect(wrong.err).toContain('not 0123456789ab');
    const unconfirmed = await tf('approve', 'first');
    expect(unconfirmed).toMatchObject({ code: 4 });
    expect(unconfirmed.err).toContain('confirmation is required');

    const applied = await expectExit(0, 'approve', 'first', '--reason', 'as agreed', '--watch', '--yes');
    expect(applied).toMatch(/approved by \S+: as agreed/);
    expect(applied).toContain('applied');
    expect(await expectExit(0, 'describe', 'first')).toContain('site = "north"');
  });

  it("shows the engine's logs and the changes of a plan-only run", async () => {
    const log = await expectExit(0, 'logs', 'first', '-f');
    expect(log).toContain('terraform_data.net["a b"]: Creation complete');
    expect(await expectExit(0, 'logs', 'first', '--operation', 'apply', '--raw')).toContain(
      '"type":"apply_complete"',
    );
    const planned = await expectExit(0, 'plan', 'network', '--var', 'site=south', '--yes');
    expect(planned).toContain('0 to create, 2 to change, 0 to destroy');
    expect(await expectExit(0, 'get')).toMatch(/^first +network +plan_and_apply +applied/m);
  });

  it('exits with 2 if the plan is rejected, and with 5 while the workspace is locked', async () => {
    await expectExit(5, 'run', 'network', '--var', 'site=east', '--name', 'rejected', '--yes');
    await expectExit(0, 'reject', 'rejected', '--reason', 'not now', '--yes');
    expect(await expectExit(2, 'watch', 'rejected')).toContain('Rejected');

    await expectExit(0, 'lock', 'network', '--reason', 'freeze', '--yes');
    const waits = await tf('plan', 'network', '--name', 'held', '--yes');
    expect(waits.code, waits.err).toBe(5);
    expect(waits.err).toContain('tf unlock network');
    expect((await tf('lock', 'network', '--yes')).err).toContain('is already locked');
    await expectExit(0, 'unlock', 'network', '--yes');
    await expectExit(0, 'watch', 'held');
  });

  it("lets a user's own engine modify the state, and rolls the state back", async () => {
    const versions = await expectExit(0, 'state', 'versions', 'network');
    expect(versions).toMatch(/final/);
    const file = join(folder, 'pulled.tfstate');
    await expectExit(0, 'state', 'pull', 'network', '--file', file);
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    const pulled = JSON.parse(await readFile(file, 'utf8')) as { serial: number };

    const { stdout: block } = { stdout: await expectExit(0, 'env', 'network', '--block') };
    await writeFile(join(folder, 'main.tf'), NETWORK);
    await writeFile(join(folder, 'backend_override.tf'), block);
    const variables = JSON.parse(await expectExit(0, 'env', 'network', '-o', 'json')) as Record<
      string,
      string
    >;
    const env = { PATH: process.env.PATH, HOME: folder, ...variables };
    await run(engine, ['init', '-input=false'], { cwd: folder, env });
    const { stdout: list } = await run(engine, ['state', 'list'], { cwd: folder, env });
    expect(list.trim().split('\n')).toEqual(['terraform_data.net["a b"]', 'terraform_data.net["edge/1"]']);
    await run(engine, ['state', 'rm', 'terraform_data.net["a b"]'], { cwd: folder, env });

    const diff = await expectExit(0, 'state', 'diff', 'network');
    expect(diff.trim()).toBe('- terraform_data.net["a b"]');
    const all = JSON.parse(await expectExit(0, 'state', 'versions', 'network', '-o', 'json')) as {
      version: number;
      kind: string;
      serial: number;
    }[];
    const before = all.find(({ kind, serial }) => kind === 'final' && serial === pulled.serial);
    expect(
      JSON.parse(await expectExit(0, 'state', 'pull', 'network', '--at', String(before?.version))),
    ).toEqual(pulled);
    await expectExit(0, 'state', 'rollback', 'network', '--to', String(before?.version), '--yes');
    const after = await expectExit(0, 'state', 'pull', 'network');
    expect(JSON.parse(after)).toMatchObject({ serial: (all[0]?.serial ?? 0) + 1 });
    expect(after).toContain('a b');

    const stale = await tf('state', 'push', 'network', '--file', file, '--yes');
    expect(stale.code).toBe(3);
    expect(stale.err).toContain('the state was not stored');
    const raised = { ...(JSON.parse(after) as { serial: number }), serial: 99 };
    await writeFile(file, JSON.stringify(raised));
    await expectExit(0, 'state', 'push', 'network', '--file', file, '--yes');
    await expectExit(0, 'state', 'unlock', 'network', '--yes');
  });

  it('tests whether a run task responds', async () => {
    const asked: string[] = [];
    const service = createServer((request, response) => {
      asked.push(request.url ?? '');
      request.resume();
      response.writeHead(request.url === '/good' ? 200 : 418).end();
    });
    await new Promise<void>((resolve) => service.listen(0, '127.0.0.1', resolve));
    const { port } = service.address() as AddressInfo;
    try {
      for (const name of ['good', 'bad'])
        await stack.create({
          apiVersion: 'iac.drover.dev/v1alpha1',
          kind: 'RunTask',
          metadata: { name, namespace: stack.namespace },
          spec: { endpointUrl: `http://127.0.0.1:${port}/${name}` },
        });
      expect(await expectExit(0, 'test', 'good')).toContain('run task good responded');
      expect(await expectExit(1, 'test', 'bad')).toContain('run task bad failed the test: NotAnswered');
      expect(asked).toEqual(expect.arrayContaining(['/good', '/bad']));
    } finally {
      service.close();
    }
  });

  it('lists the engine that runs use', async () => {
    expect((await drover('engines', 'get')).out).toContain(engine);
    expect(JSON.parse((await drover('engines', 'get', '-o', 'json')).out)).toContainEqual(
      expect.objectContaining({ path: engine, digest: expect.stringMatching(/[0-9a-f]{64}$/) }),
    );
  });

  it('completes the name of a workspace in bash', async () => {
    const script = `drover() { '${process.execPath}' bin/drover.js "$@"; }
      eval "$(drover completion bash)"
      COMP_LINE='drover --data-dir=${servers.dataDir} -n ${stack.namespace} tf run '; COMP_POINT=999
      _drover; echo "\${COMPREPLY[@]}"`;
    expect((await run('bash', ['-c', script])).stdout).toBe('network\n');
  });

  it('reports errors with a suggested fix', async () => {
    const unknown = await tf('describe', 'frist');
    expect(unknown).toMatchObject({ code: 3 });
    expect(unknown.err).toContain('did you mean "first"?');
    expect(await tf('cancel', 'first', '--yes')).toMatchObject({ code: 3 });
    expect(await tf('run', 'network', '--var', 'novalue', '--yes')).toMatchObject({ code: 64 });
    const missingAccount = await tf('logs', 'first', '--account', 'nobody');
    expect(missingAccount).toMatchObject({ code: 3 });
    expect(missingAccount.err).toContain('ServiceAccount "nobody" not found');
    const unauthorized = await tf('state', 'pull', 'network', '--account', 'default');
    expect(unauthorized).toMatchObject({ code: 3 });
    expect(unauthorized.err).toContain('request to drover-server failed (403)');
  });
});

describe('drover tf, on workspaces of their own', () => {
  it('turns a trigger off for one run', async () => {
    const iac = createWorkspaceHelpers(stack);
    const source = await iac.workspace(NETWORK, { autoApply: false });
    const target = await iac.workspace(NETWORK);
    await iac.create('RunTrigger', 'next', { source: { name: source }, target: { name: target } });
    await poll(
      () => iac.get('RunTrigger', 'next'),
      (trigger) => condition(trigger, 'Ready')?.status === 'True',
    );
    await expectExit(5, 'run', source, '--name', 'alone', '--yes');
    expect(await expectExit(0, 'triggers', 'alone')).toMatch(new RegExp(`next +${target} +pending`));
    expect(await tf('triggers', 'alone', '--off', 'other', '--yes')).toMatchObject({
      code: 3,
      err: expect.stringContaining('available triggers: next'),
    });
    await expectExit(0, 'triggers', 'alone', '--off', 'next', '--yes');
    await iac.until('alone', ({ triggers }) => triggers?.[0]?.temporarilyDisabled === true);
    await expectExit(0, 'approve', 'alone', '--watch', '--yes');
    expect(await expectExit(0, 'triggers', 'alone')).toContain('skipped, disabled');
    expect(await expectExit(0, 'get', 'runs')).not.toContain(target);
  });

  it('ends a cancelled run whose plan hangs [T15.2]', async () => {
    const iac = createWorkspaceHelpers(stack);
    let isAsked = false;
    const silent = createServer(() => void (isAsked = true));
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => silent.close().closeAllConnections());
    const workspace = await iac.workspace(`data "terraform_remote_state" "slow" {
      backend = "http"
      config  = { address = "http://127.0.0.1:${(silent.address() as AddressInfo).port}", retry_max = 0 }
    }`);
    const name = await iac.start(workspace);
    await poll(() => isAsked);
    await expectExit(0, 'cancel', name, '--yes');
    expect((await iac.ended(name)).phase).toBe('cancelled');
  });

  it('imports saved responses as the manual shows, and overwrites no file', async () => {
    const [answers, repos, imported] = ['answers', 'repos', 'imported'].map((name) => join(folder, name));
    await mkdir(answers);
    await mkdir(join(repos, 'legacy'), { recursive: true });
    await writeFile(join(repos, 'legacy', 'main.tf'), NETWORK);
    await run(engine, ['apply', '-auto-approve'], { cwd: join(repos, 'legacy') });
    const stateFile = join(repos, 'legacy', 'terraform.tfstate');
    const content = JSON.parse(await readFile(stateFile, 'utf8')) as { lineage: string; serial: number };
    await rm(stateFile);
    const save = (name: string, data: object) => writeFile(join(answers, name), JSON.stringify({ data }));
    await save('workspaces.json', {
      items: [{ workspace_id: 'ws-1', name: 'legacy', execution_mode: 'local' }],
    });
    await save('state.json', {
      workspace_id: 'ws-1',
      version: 7,
      lineage: content.lineage,
      serial: content.serial,
      content,
    });
    const command = [
      'import',
      answers,
      '--to',
      imported,
      '--configurations',
      repos,
      '--service-account',
      'default',
    ];

    expect((await tf(...command)).err).toContain('1 objects, 1 states: 0 missing');
    expect(await drover('kubectl', 'apply', '-f', imported)).toMatchObject({ code: 0 });
    await expectExit(
      0,
      'state',
      'push',
      'legacy',
      '--file',
      join(imported, 'states/legacy/7.tfstate'),
      '--yes',
    );
    expect(await expectExit(0, 'plan', 'legacy', '--yes')).toMatch(/no changes/i);

    expect((await tf(...command)).err).toContain('already exists and will not be overwritten');
    await writeFile(join(answers, 'torn.json'), '{');
    expect(await expectExit(1, 'import', answers, '--configurations', repos)).toContain(
      'torn.json: not valid JSON',
    );
  });
});

/** Masking follows the state through moves and failed rotations, and a wrong state can be replaced (T5.5, T9.3). */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import { unique } from '../support/stack.js';
import { openReviewEnv, variablesOf, type ReviewEnv } from './review-env.js';

let env: ReviewEnv;
let folder: string;
beforeAll(async () => {
  [env, folder] = await Promise.all([openReviewEnv('tf-masks'), mkdtemp(join(tmpdir(), 'drover-masks-'))]);
}, 600_000);
afterAll(async () => {
  await env.stack.close();
  await rm(folder, { recursive: true });
});

async function createWithSecret(text: string, value: string, name = unique('ws')) {
  const secret = unique('db');
  await env.createSecret(secret, { value });
  const variables = [{ key: 'secret', valueFrom: { secretKeyRef: { name: secret, key: 'value' } } }];
  await env.workspace(`variable "secret" {}\n${text}`, { serviceAccountName: 'infra', variables }, name);
  const rotate = (to: string) =>
    env.stack.kube.patch(
      { apiVersion: 'v1', kind: 'Secret', namespace: env.stack.namespace, name: secret },
      { stringData: { value: to } },
      { kind: 'merge' },
    );
  return { name, rotate };
}

/** Everything about a workspace and one of its runs that an operator can read. */
async function readAll(workspace: string, run: string): Promise<string> {
  const { kube, namespace } = env.stack;
  const kinds = [
    { apiVersion: 'v1', kind: 'Event' },
    ...['Workspace', 'TerraformRun'].map((kind) => ({ apiVersion: TERRAFORM_API, kind })),
  ];
  const commands = [
    ['output', workspace],
    ['show', run],
    ['logs', run],
  ];
  return JSON.stringify([
    await Promise.all(kinds.map((kind) => kube.list(kind, { namespace }))),
    await Promise.all(commands.map((words) => env.tf(...words))),
  ]);
}

const URL_OUTPUT =
  'resource "terraform_data" "db" {}\noutput "url" { value = "pg://app:${var.secret}@db" }\noutput "size" { value = 3 }';

describe.concurrent('a secret [T5.5]', () => {
  it('stays masked after an adoption, also if it was rotated meanwhile', async () => {
    const { name } = await createWithSecret(URL_OUTPUT, 'adopted-canary');
    await env.apply(name);
    await env.remove(name);
    await createWithSecret(URL_OUTPUT, 'rotated-canary', name);
    await env.waitForReadyReason(name, 'FormerState');
    await env.out('adopt', name, '--yes');
    expect(await env.out('output', name)).toContain('size = 3');
    const run = await env.start(name, { type: 'plan_only' });
    expect((await env.ended(run)).phase).toBe('success');
    expect(await readAll(name, run)).not.toMatch(/(adopted|rotated)-canary/);
  });

  it('stays masked after a push, and outputs wait for a run that has read it', async () => {
    const to = await createWithSecret(URL_OUTPUT, 'pushed-canary');
    await pushInto(to.name, 'pushed-canary');
    expect(await env.out('output', to.name)).toContain('url = (withheld: no run');
    const run = await env.start(to.name);
    expect((await env.ended(run)).phase).toBe('planned_and_finished');
    expect(await env.out('output', to.name)).toContain('size = 3');
    expect(await readAll(to.name, run)).not.toContain('pushed-canary');
  });

  async function pushInto(to: string, value: string) {
    const from = await createWithSecret(URL_OUTPUT, value);
    await env.apply(from.name);
    const file = join(folder, from.name);
    await env.out('state', 'pull', from.name, '--file', file);
    await env.out('state', 'push', to, '--file', file, '--yes');
  }

  it('stays masked if it was rotated between the last plan and a push', async () => {
    const to = await createWithSecret(URL_OUTPUT, 'earlier-canary');
    await env.ended(await env.start(to.name, { type: 'plan_only' }));
    await to.rotate('later-canary');
    await pushInto(to.name, 'later-canary');
    expect(await env.out('output', to.name)).toContain('url = (withheld: no run');
  });

  it('stays masked in a run that overrides it', async () => {
    const to = await createWithSecret(URL_OUTPUT, 'overridden-canary');
    await pushInto(to.name, 'overridden-canary');
    const run = await env.start(to.name, { type: 'plan_only', variables: variablesOf({ secret: 'other' }) });
    expect((await env.ended(run)).phase).toBe('success');
    expect(await readAll(to.name, run)).not.toContain('overridden-canary');
  });

  it('stays masked through failed rotations', async () => {
    const { name, rotate } = await createWithSecret(
      `variable "result" { default = "true" }
      resource "terraform_data" "first" {
        triggers_replace = sha1(var.secret)
        provisioner "local-exec" { command = var.result }
      }
      resource "terraform_data" "db" {
        input      = var.secret
        depends_on = [terraform_data.first]
      }`,
      'former-canary',
    );
    await env.apply(name);
    await rotate('current-canary');
    for (let n = 0; n < 2; n += 1)
      expect(
        (await env.ended(await env.start(name, { variables: variablesOf({ result: false }) }))).phase,
      ).toBe('failed');
    const run = await env.start(name, { type: 'plan_only' });
    await env.ended(run);
    const all = await readAll(name, run);
    expect(all).toContain('[redacted]');
    expect(all).not.toMatch(/(former|current)-canary/);
  });

  it('in a JSON field is masked in status and logs, and only its password withholds an output', async () => {
    const value = JSON.stringify({ database_url: 'pg://app:field-canary@db', host: 'db.example.test' });
    const { name } = await createWithSecret(
      `output "url" { value = jsondecode(var.secret).database_url }
      output "host" { value = jsondecode(var.secret).host }
      resource "terraform_data" "migrate" {
        provisioner "local-exec" { command = "false \${jsondecode(var.secret).database_url}" }
      }`,
      value,
    );
    const run = await env.start(name);
    expect((await env.ended(run)).message).toContain('[redacted]');
    expect(await readAll(name, run)).not.toContain('field-canary');
    expect(await env.out('output', name)).toContain('db.example.test');
  });
});

it('replaces a state of another lineage only with the flag, and keeps the old one [T9.3]', async () => {
  const text = 'resource "terraform_data" "db" {}';
  const [staging, production] = [await env.workspace(text), await env.workspace(text)];
  await Promise.all([env.apply(staging), env.apply(production)]);
  const [file, before] = [join(folder, production), await env.out('state', 'pull', staging)];
  await env.out('state', 'pull', production, '--file', file);
  const push = ['state', 'push', staging, '--file', file, '--yes'];
  expect(await env.tf(...push)).toMatchObject({ code: 3, err: expect.stringContaining('--replace-lineage') });
  await env.out(...push, '--replace-lineage');
  expect(await env.out('state', 'pull', staging)).toBe(await env.out('state', 'pull', production));
  const versions = JSON.parse(await env.out('state', 'versions', staging, '-o', 'json')) as {
    version: number;
    kind: string;
  }[];
  const old = versions.filter(({ kind }) => kind === 'final')[1];
  expect(await env.out('state', 'pull', staging, '--at', String(old.version))).toBe(before);
  expect((await env.ended(await env.start(staging))).phase).toBe('planned_and_finished');
});

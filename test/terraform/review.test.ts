/** What a reviewer sees of a run, through `drover tf`, with both real engines. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ENGINE_NAMES } from '../../api/terraform/engine/engine.js';
import type { WorkspaceSpec } from '../../api/terraform/schema/workspace.js';
import { drover } from '../support/drover.js';
import { pollFor } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { condition, unique } from '../support/stack.js';
import { openReviewEnv, variablesOf, type ReviewEnv } from './review-env.js';

let env: ReviewEnv;
let recorder: Recorder;
beforeAll(async () => {
  env = await openReviewEnv('tf-review');
  recorder = await startRecorder();
  await env.createSecret('database', { user: 'admin', tls: 'true' });
});
afterAll(async () => {
  await recorder.close();
  await env.stack.close();
});

/** Returns what `approve` shows before it asks for confirmation. */
async function readPrompt(run: string, ...args: string[]): Promise<string> {
  const { code, err } = await env.tf('approve', run, ...args);
  expect(code, err).toBe(4);
  return err;
}
const cancel = (run: string) => env.annotate('TerraformRun', run, { 'iac.drover.dev/cancel': 'true' });

describe.each(ENGINE_NAMES)('with %s', (engine) => {
  const workspace = (text: string, spec: Partial<WorkspaceSpec> = {}) =>
    env.workspace(text, { engine, ...spec });

  it('shows attribute changes, what forces a replacement, and escapes as text [T30.1] [T30.3]', async () => {
    const name = await workspace(`
      variable "source_range" { default = "192.168.0.0/16" }
      resource "terraform_data" "ssh_rule" { input = { port = 22, source = var.source_range } }
      resource "random_pet" "host" { keepers = { range = var.source_range } }
      output "banner" { value = "one\\n\\u001b[2K\${var.source_range}" }`);
    await env.apply(name);
    const run = await env.plan(name, { variables: variablesOf({ source_range: '0.0.0.0/0' }) });
    for (const shown of [await env.out('show', run), await readPrompt(run)]) {
      expect(shown).toMatch(/~ source = "192\.168\.0\.0\/16" -> "0\.0\.0\.0\/0"/);
      expect(shown).toContain('# forces replacement');
      expect(shown).toContain('\\u001b[2K0.0.0.0/0');
      expect(shown).not.toContain('\u001b');
    }
    await cancel(run);
  });

  it('lists a destroy first although 210 creations precede it [T30.4]', async () => {
    const name = await workspace(`
      variable "grown" { default = false }
      resource "terraform_data" "node" { count = var.grown ? 210 : 0 }
      resource "terraform_data" "volume" { count = var.grown ? 0 : 1 }`);
    await env.apply(name);
    const run = await env.plan(name, { variables: variablesOf({ grown: true }) });
    expect(await env.out('describe', run)).toMatch(
      /APPLY\n +delete +terraform_data\.volume\[0\][^]*11 further changes/,
    );
    const prompt = await readPrompt(run);
    expect(prompt).toMatch(/1 to destroy; digest \w+\n +delete terraform_data\.volume\[0\][^]*and 191 more/);
    expect(prompt).toMatch(new RegExp(`full plan +(npx )?drover tf show ${run}`));
    await cancel(run);
  });

  it('counts and lists imports, moves, forgotten resources and output changes [T30.4]', async () => {
    const name = await workspace(`
      resource "terraform_data" "legacy" {}
      resource "terraform_data" "before" {}`);
    await env.apply(name);
    const refactored = `
      resource "terraform_data" "after" {}
      resource "terraform_data" "existing" {}
      output "done" { value = "yes" }
      import {
        id = "created-elsewhere"
        to = terraform_data.existing
      }
      moved {
        from = terraform_data.before
        to   = terraform_data.after
      }
      removed {
        from = terraform_data.legacy
        lifecycle { destroy = false }
      }`;
    await env.change('Workspace', name, { configuration: { files: { 'main.tf': refactored } } });
    const run = await env.plan(name);
    for (const shown of [await env.out('describe', run), await readPrompt(run)]) {
      expect(shown).toContain('0 to destroy, 1 to import, 1 to move, 1 to forget, 1 output change');
      expect(shown).toMatch(/forget +terraform_data\.legacy\n +import +terraform_data\.existing\n/);
      expect(shown).toMatch(/move +terraform_data\.before -> terraform_data\.after/);
    }
    await cancel(run);
  });

  it('lists every output, with its value or as withheld [T30.7]', async () => {
    const variables = ['user', 'tls'].map((key) => ({
      key,
      valueFrom: { secretKeyRef: { name: 'database', key } },
    }));
    const name = await workspace(
      `variable "user" {}
      variable "tls" {}
      output "console" { value = "https://db.test/admin" }
      output "healthy" { value = true }
      output "serial" { value = 9007199254740993 }
      output "zones" { value = ["a<b", "c"] }
      output "long" { value = format("%02000d", 1) }
      output "token" {
        value     = "marked"
        sensitive = true
      }`,
      { serviceAccountName: 'infra', variables },
    );
    const run = await env.apply(name);
    const [listed, described] = [await env.out('output', name), await env.out('describe', run.name)];
    for (const shown of [listed, described]) {
      expect(shown).toContain('console = (withheld: it contains the value of a secret variable)');
      expect(shown).toContain('healthy = (withheld: it contains the value of a secret variable)');
      expect(shown).toContain('token = (withheld: it is sensitive)');
      expect(shown).toContain('serial = 9007199254740993');
    }
    expect(listed).toContain('zones = ["a<b","c"]');
    expect(described).toContain('long = (withheld: it is too large for status)');
    expect(await env.out('output', name, 'long', '--raw')).toBe(`${'1'.padStart(2000, '0')}\n`);
    expect(await env.tf('output', name, 'token')).toMatchObject({ code: 3, out: '' });
    const lines = (await env.out('logs', run.name, '--raw'))
      .split('\n')
      .filter((line) => line.startsWith('{'));
    expect(lines.map((line): unknown => JSON.parse(line))).toContainEqual(
      expect.objectContaining({ type: 'outputs' }),
    );
  });

  it('shows no canary: not a rotated secret, a JSON secret, a copy or a remote output [T30.2]', async () => {
    const vault = await workspace(
      `output "password" {
        value     = "canary-of-another-workspace"
        sensitive = true
      }`,
      { outputsSharing: 'all' },
    );
    await env.apply(vault);
    const secrets = (revision: number) => [
      ...variablesOf({ unmarked: `canary-${revision}`, document: `{"key":"canary-json-${revision}"}` }, true),
      ...variablesOf({ marked: `canary-marked-${revision}` }),
    ];
    const name = await workspace(
      `variable "unmarked" {}
      variable "document" {}
      variable "marked" { sensitive = true }
      resource "terraform_data" "plain" { input = "user:\${var.unmarked}" }
      resource "terraform_data" "json" { input = var.document }
      resource "terraform_data" "copied" { input = var.marked }
      resource "terraform_data" "keyed" { for_each = toset([var.unmarked]) }
      resource "terraform_data" "remote" { input = data.terraform_remote_state.vault.outputs.password }`,
      { remoteData: [{ dataName: 'vault', sourceWorkspace: vault }] },
    );
    const first = await env.apply(name, { variables: secrets(1) });
    const second = await env.plan(name, { variables: secrets(2) });
    const shown = [await env.out('show', first.name), await env.out('show', second)].join('');
    expect(shown).toContain('"user:[redacted]" -> "user:[redacted]"');
    expect(shown).toContain('(sensitive value)');
    expect(shown).not.toContain('canary');
    await cancel(second);
  });

  it('reports no drift after an apply, and notifies of a manual change [T13.3]', async () => {
    const hook = unique('hook');
    const map = unique('settings');
    await env.create('NotificationTarget', hook, {
      notificationType: 'webhook',
      endpointUrl: `${recorder.url}/${hook}`,
    });
    const name = await workspace(
      `provider "kubernetes" { config_path = ${JSON.stringify(servers.kubeconfig)} }
      resource "kubernetes_config_map_v1" "settings" {
        data = { mode = "strict" }
        metadata {
          name      = "${map}"
          namespace = "${env.stack.namespace}"
        }
      }`,
      { notifications: [{ name: hook, events: ['drift_detected'] }] },
    );
    const check = async (reason: string): Promise<string> => {
      const run = await env.start(name, { type: 'drift_check' });
      const { completionTime } = await env.ended(run);
      const checked = await env.untilWorkspace(
        name,
        ({ status }) => status?.drift?.lastCheckAt === completionTime,
      );
      expect(condition(checked, 'Drifted')?.reason).toBe(reason);
      return run;
    };
    await env.apply(name);
    await check('NoDrift');
    await drover(
      'kubectl',
      'patch',
      `configmap/${map}`,
      '-n',
      env.stack.namespace,
      '-p',
      '{"data":{"mode":"lax"}}',
    );
    const drifted = await check('Drift');
    const { body } = await pollFor('drift_detected', () => recorder.of(`/${hook}`)[0]);
    expect(body).toContain(drifted);
    expect(await env.out('show', drifted)).toContain('"strict" -> "lax"');
  }, 600_000);
});

it('requires the permission for logs to read a plan, and lets approve work without it [T30.1]', async () => {
  const name = await env.workspace('resource "terraform_data" "only" {}');
  const run = await env.plan(name);
  const rule = { apiGroups: ['iac.drover.dev'], resources: ['terraformruns/log'], verbs: ['get'] };
  await env.createAccount('log-reader', rule);
  expect(await env.out('show', run, '--account', 'log-reader')).toContain(
    'terraform_data.only will be created',
  );
  const denied = await env.tf('show', run, '--account', 'default');
  expect(denied).toMatchObject({
    code: 3,
    out: '',
    err: expect.stringContaining('terraformruns.iac.drover.dev/log'),
  });
  expect(await readPrompt(run, '--account', 'default')).toMatch(
    /cannot show the plan text[^]*create terraform_data\.only/,
  );
  await env.out('approve', run, '--yes', '--watch');
  expect((await env.tf('output', name, '--account', 'log-reader')).err).toContain(
    'workspaces.iac.drover.dev/outputs',
  );
  const unchanged = await env.start(name);
  await env.ended(unchanged);
  expect(await env.out('show', unchanged)).toBe('No changes.\n');
});

it('shows the outcomes and links of run tasks, and warns of a failed advisory task [T30.5]', async () => {
  await env.create('RunTask', 'scanner', { endpointUrl: `${recorder.url}/scanner` });
  const name = await env.workspace('resource "terraform_data" "bucket" {}', {
    runTasks: [{ name: 'scanner', stages: ['post_plan'] }],
  });
  const planned = env.plan(name);
  const request = await pollFor('the task request', () =>
    recorder
      .of('/scanner')
      .map(({ body }) => JSON.parse(body) as Record<string, string>)
      .find(({ stage }) => stage === 'post_plan'),
  );
  const outcome = {
    outcome_id: 'S-1',
    description: 'the bucket is public',
    url: 'https://scanner.test/rules/1',
    tags: { 'Severity\u001b[2J': [{ label: 'High', level: 'error' }] },
  };
  await fetch(request.task_result_callback_url!, {
    method: 'PATCH',
    headers: { authorization: `Bearer ${request.access_token}`, 'content-type': 'application/json' },
    body: JSON.stringify({
      status: 'failed',
      message: '1 finding',
      url: 'https://scanner.test/7',
      outcomes: [outcome],
    }),
  });
  const run = await planned;
  for (const shown of [await env.out('describe', run), await readPrompt(run)]) {
    expect(shown).toContain('advisory task scanner did not pass at post_plan (failed): 1 finding');
    expect(shown).toContain('https://scanner.test/7');
    expect(shown).toContain('- S-1: the bucket is public (Severity: High) https://scanner.test/rules/1');
  }
  await cancel(run);
});

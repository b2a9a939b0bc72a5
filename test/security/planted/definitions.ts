/** The Secrets, plans and workspaces through which the planted values travel, and the answers of their target. */
import type { Action, DRPlanSpec } from '../../../api/plan/types.js';
import { grant } from '../../support/accounts.js';
import type { Recorder } from '../../support/recorder.js';
import type { Stack } from '../../support/stack.js';
import { createWorkspaceHelpers } from '../../terraform/support/workspaces.js';
import { base64, planted } from './values.js';

export interface Site {
  stack: Stack;
  /** The server that the plans' author has chosen. */
  target: Recorder;
  /** Receives the notifications, and must get no Secret. */
  inbox: Recorder;
  /** The stand-in pod and its node. */
  pod: string;
}

export const WEBHOOK_PATH = `/hook/${planted.webhook}`;

const key = (name: string) => ({ secretKeyRef: { name: 'planted', key: name } });
const OF_LOGIN = 'response.json.session';
const SESSION = '{{ .outputs.login.values.session }}';

function setAnswers({ target }: Site): void {
  const answers: Record<string, Parameters<Recorder['answer']>[1]> = {
    '/login': () => JSON.stringify({ session: planted.output, more: planted.unreadBody }),
    '/ticket': () => planted.passedBody,
    '/grant': () => JSON.stringify({ grant: planted.secretOutput }),
    '/notice': () => planted.notifyReply,
    '/command': () => planted.commandOutput,
    '/echo': ({ headers }) => `bad ${String(headers['x-key'])} ${String(headers['x-grant'])}`,
    '/encoded': ({ body }) => `bad ${encodeURIComponent(body)} ${base64(`u:${body}`)}`,
    '/expired': ({ body }) => `no session ${body}`,
    '/denied': () => JSON.stringify({ error: 'denied', refresh_token: planted.errorField }),
    [WEBHOOK_PATH]: ({ path }) => `no hook at ${path}`,
    '/failed-command': () => `bad ${planted.commandSecret} at redis://u:${planted.failedCommandUrl}@db`,
    '/log': () => `${planted.logLine}\n${planted.scriptSecret}\npostgres://u:${planted.logUrl}@db\n`,
  };
  for (const [path, body] of Object.entries(answers)) target.answer(path, body);
}

async function createSecrets({ stack, target }: Site): Promise<void> {
  const create = (name: string, stringData: object) =>
    stack.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name, namespace: stack.namespace },
      stringData,
    });
  await create('planted', { ...planted, webhook: `${target.url}${WEBHOOK_PATH}?status=404` });
  await create('rotated', { key: planted.priorState });
}

/** The engine does not know that these values are secret, so only Drover can hide them. */
const MAIN_TF = `
variable "from_secret" {}
variable "from_file" { sensitive = true }
variable "generated" {}
variable "exit_code" {}
variable "url" {}
variable "node" {}
locals { values = "\${var.from_secret} \${nonsensitive(var.from_file)}" }
resource "terraform_data" "db" {
  input = local.values
  provisioner "local-exec" {
    command = <<-EOT
      all="given \${local.values} $FROM_ENV"
      echo "$all"
      "\${var.node}" -e 'fetch(process.argv[1], { method: "POST", body: process.argv[2] })' "\${var.url}" "$all"
      exit \${var.exit_code}
    EOT
  }
}
output "login" { value = local.values }
output "site" { value = "site-b" }
output "generated" {
  value     = file(var.generated)
  sensitive = true
}
`;

/** @param generated a file with the value of the sensitive output */
async function createWorkspaces({ stack, target, inbox }: Site, generated: string): Promise<void> {
  const iac = createWorkspaceHelpers(stack);
  const account = { namespace: stack.namespace, name: 'default' };
  const rules = [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }];
  await grant(stack.kube, { ...account, name: 'reads-secrets' }, rules, {
    kind: 'ServiceAccount',
    ...account,
  });
  await iac.create('NotificationTarget', 'inbox', {
    notificationType: 'webhook',
    endpointUrl: `${inbox.url}/terraform`,
  });
  const files = { 'main.tf': MAIN_TF, 'terraform.tfvars': `from_file = "${planted.tfVarFile}"` };
  for (const [exitCode, name] of ['applies', 'fails'].entries()) {
    const plain = {
      exit_code: String(exitCode),
      url: `${target.url}/${name}`,
      node: process.execPath,
      generated,
    };
    const variables = [
      { key: 'from_secret', valueFrom: key('tfVariable') },
      { key: 'FROM_ENV', variableType: 'environment' as const, valueFrom: key('tfEnvironment') },
      ...Object.entries(plain).map(([key, value]) => ({ key, value })),
    ];
    await iac.workspace(
      '',
      { configuration: { files }, variables, notifications: [{ name: 'inbox' }] },
      name,
    );
  }
}

function listActions({ stack: { namespace }, target, pod }: Site) {
  const once = { retryPolicy: { limit: 0 }, accept: ['NoRollback'] };
  const request = (path: string, more = {}) => ({ method: 'POST', url: target.url + path, ...more });
  const post = (name: string, query = '', http = {}, more = {}) => ({
    name,
    type: 'HTTP',
    http: request(`/${name}${query}`, http),
    ...once,
    ...more,
  });
  const command = (name: string, exec = {}, more = {}) => ({
    name,
    type: 'Exec',
    exec: { pod: { name: pod }, command: ['post', `/${name}`], readOnly: true, ...exec },
    retryPolicy: { limit: 0 },
    ...more,
  });
  const write = (name: string, operation: string, manifest: string) => ({
    name,
    type: 'KubernetesResource',
    resource: { operation, manifest },
  });
  const terraform = (name: string) => ({
    name,
    type: 'Terraform',
    terraform: { workspaceRef: { name }, undo: 'Destroy' },
  });
  const password = [{ body: '{{ .secrets.password }}' }, { secrets: { password: key('password') } }] as const;
  const credentials = {
    headersFrom: [{ name: 'X-Key', ...key('header') }],
    headers: { 'X-Grant': '{{ .outputs.grant.secrets.grant }}' },
  };
  const signIn = [
    post('login', '', password[0], { ...password[1], outputs: { session: OF_LOGIN, token: OF_LOGIN } }),
    post('grant', '', {}, { secretOutputs: { grant: 'response.json.grant' } }),
  ];
  const passed = { ...credentials, body: `${SESSION} {{ .outputs.ticket.httpResponse.body }}` };
  const app = `apiVersion: v1
kind: PodTemplate
metadata: { name: app, namespace: ${namespace} }
template:
  spec:
    containers:
      - name: app
        image: app
        env:
          - name: DB_PASSWORD
            value: ${planted.manifestEnv}`;
  const rotated = `apiVersion: v1
kind: Secret
metadata: { name: rotated, namespace: ${namespace} }
stringData: { key: ${planted.manifestSecret} }`;
  const approval = {
    message: `Check https://ann:${planted.approvalUrl}@db.example/status {{ .outputs.login.values.token }}`,
    approvers: { users: ['ann', 'bob'] },
    timeout: '1s',
    defaultOutcome: 'Approve',
  };
  const script = {
    image: 'postgres:17',
    source: `PGPASSWORD=${planted.scriptSource} psql`,
    env: { KEY: '{{ .secrets.key }}' },
    // The pod waits until the test binds it to the stand-in's node.
    nodeSelector: { 'example.com/none': 'none' },
  };
  const awaited = { apiVersion: 'v1', kind: 'Secret', name: 'planted' };
  return {
    switchover: [
      ...signIn,
      post('ticket'),
      post('parameter', '', { body: '{{ .params.dbPassword }}' }),
      command('command'),
      {
        name: 'notice',
        type: 'Notify',
        notify: { type: 'Webhook', url: `${target.url}/notice`, template: 'up' },
      },
      write('app', 'Create', app),
      write('rotate', 'Patch', rotated),
      { name: 'check', type: 'Approval', approval },
      terraform('applies'),
      post('flaky', '?fail=1'),
      {
        name: 'use',
        type: 'HTTP',
        http: request('/use', passed),
        rollback: { http: request('/undo', passed) },
      },
    ],
    failures: [
      ...signIn,
      post('echo', '?status=500', credentials, { retryPolicy: { limit: 1, interval: '50ms' } }),
      post('encoded', '?status=400', ...password),
      post('expired', '?status=401', { body: SESSION }),
      post('denied', '?status=403'),
      { name: 'hook', type: 'Notify', notify: { type: 'Slack', urlFrom: key('webhook'), template: 'down' } },
      command('failed-command', { failWhen: 'stdout != ""' }, { secrets: { key: key('commandSecret') } }),
      {
        name: 'script',
        type: 'Job',
        job: { namespace, readOnly: true, script },
        secrets: { key: key('scriptSecret') },
      },
      {
        name: 'wait',
        type: 'Wait',
        wait: { for: awaited, jsonPath: '{.data.awaited}', value: 'other' },
        timeout: '3s',
        retryPolicy: { limit: 0 },
      },
      terraform('fails'),
    ],
    redirect: [
      post('send', '', {
        url: '{{ .params.api }}/send',
        headersFrom: [{ name: 'X-Key', ...key('redirected') }],
      }),
    ],
  };
}

export async function createDefinitions(site: Site, generated: string): Promise<void> {
  const { stack, target, inbox } = site;
  setAnswers(site);
  await Promise.all([createSecrets(site), createWorkspaces(site, generated)]);
  const { switchover, failures, redirect } = listActions(site);
  const notifications: DRPlanSpec['notifications'] = [
    {
      name: 'inbox',
      events: ['RunStarted', 'RunWaiting', 'RunSucceeded', 'RunFailed'],
      notify: { type: 'Webhook', url: `${inbox.url}/plans` },
    },
  ];
  const create = (name: string, actions: object[], plan: object, workflow = {}) =>
    stack.simplePlan(name, actions as Action[], { plan: { notifications, report: {}, ...plan }, workflow });
  await Promise.all([
    create('switchover', switchover, { globalParams: [{ name: 'dbPassword', value: planted.parameter }] }),
    create('failures', failures, {}, { failurePolicy: 'Continue' }),
    create('redirect', redirect, { globalParams: [{ name: 'api', value: target.url }] }),
  ]);
}

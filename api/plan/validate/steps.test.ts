import { expect, it } from 'vitest';
import { rollbackOf } from '../actions/action-defaults.js';
import { buildScriptTemplate } from '../actions/job-script.js';
import { sampleScope } from './sample.js';
import { validateWorkflow } from './workflow.js';

const secrets = { pw: { secretKeyRef: { name: 'db', key: 'pw' } } };
const target = { kubeconfigSecretRef: { name: 'b' } };
const url = 'https://example.com/';
const login = { name: 'login', type: 'HTTP', http: { url }, secretOutputs: { token: 'response.json.token' } };
const [OWN, PASSED] = ['{{ .secrets.pw }}', '{{ .outputs.login.secrets.token }}'];

const exec = (block: object, more = {}) => ({
  type: 'Exec',
  exec: { pod: { name: 'a' }, command: ['cli'], ...block },
  ...more,
});
const http = (block: object, more = {}) => ({ type: 'HTTP', http: { url, ...block }, ...more });
const script = (block: object, more = {}) => ({
  type: 'Job',
  job: { script: { image: 'a', source: 'true', ...block } },
  ...more,
});

const list = (action: object, level = 'error') =>
  validateWorkflow({ metadata: { name: 'w' }, spec: { actions: [login, { name: 'a', secrets, ...action }] } })
    .filter(({ severity }) => severity === level)
    .map(({ path, reason }) => `${path.replace('spec.actions[1].', '')} ${reason}`);

it.each([
  exec(
    { stdin: OWN + PASSED, failWhen: 'stdout != "OK"' },
    { rollback: exec({ stdin: OWN, failWhen: 'json.failed' }) },
  ),
  exec({ command: ['sh', '/x.sh', '-c', '{{ .planName }}'], stdin: OWN }),
  exec({ command: ['sh', '-c', 'echo "$1"', 'sh', '{{ .planName }}'] }),
  script({ env: { A: OWN, B: PASSED }, source: 'echo "$(date) {{ .Values.x }}"' }),
  http(
    { url: undefined, service: { name: 'api' }, path: '/a?b', headers: { A: PASSED }, body: OWN },
    { target },
  ),
])('admits %j', (action) => {
  expect(list(action)).toEqual([]);
});

it.each([
  ['exec.command[1] SecretRefused', exec({ command: ['cli', OWN] })],
  ['rollback.exec.command[1] SecretRefused', exec({}, { rollback: exec({ command: ['cli', OWN] }) })],
  ['http.url SecretRefused', http({ url: url + PASSED })],
  ['job.script.source SecretRefused', script({ source: OWN })],
  [
    'approval.message SecretRefused',
    { type: 'Approval', approval: { message: PASSED, approvers: { groups: ['a'] } } },
  ],
  ['when SecretRefused', http({}, { when: 'outputs.login.secrets.token != ""' })],
  ['outputs.x SecretRefused', http({}, { outputs: { x: 'outputs.login.secrets.token' } })],
  ['http UndefinedOutput', http({ body: '{{ .outputs.login.secrets.other }}' })],
  ['http UndefinedOutput', http({ body: '{{ .outputs.login.httpResponse.body }}' })],
  ['secretOutputs InvalidField', script({}, { secretOutputs: { x: 'result' } })],
  ['job.script.source InvalidPlaceholder', script({ source: 'echo {{ .planName }}' })],
  ['exec.command[2] InvalidField', exec({ command: ['/bin/bash', '-ec', 'echo {{ .planName }}'] })],
  [
    'exec.command[5] InvalidField',
    exec({ command: ['env', 'bash', '-ce', '-o', 'pipefail', '{{ .planName }}'] }),
  ],
  ['exec.command[3] InvalidField', exec({ command: ['su', 'postgres', '-c', '{{ .planName }}'] })],
  ['exec.stdin InvalidField', exec({ command: ['sh', '-eu'], stdin: OWN })],
  [
    'exec.command[5] InvalidField',
    exec({ command: ['bash', '+x', '-Eeuo', 'pipefail', '-Ec', '{{ .planName }}'] }),
  ],
  ['exec.pod InvalidField', exec({ pod: {} })],
  ['exec.until InvalidField', exec({ until: 'exitCode == 0' })],
  ['exec.failWhen InvalidExpression', exec({ failWhen: 'exitCode == "0"' })],
  ['http InvalidField', http({ service: { name: 'api' } })],
  ['target UnsupportedField', http({}, { target })],
])('reports %s [S11.10]', (problem, action) => {
  expect(list(action)).toContain(problem);
});

it('warns about a token in the plain output of a command, and about a secret that is not declared', () => {
  const action = http(
    { headers: { A: '{{ .secrets.typo }}' } },
    { outputs: { token: 'response.json.token' } },
  );
  expect(list(action, 'warning')).toEqual(['http.headers SuspectPlaceholder']);
  expect(list(exec({}, { outputs: { token: 'stdout' } }), 'warning')).toContain('outputs.token SuspectField');
});

it.each([
  [{ command: ['cli', '{{ .secrets.typo }}'] }, 'warning', 'exec.command[1] SuspectPlaceholder'],
  [{ stdin: '$(secrets.pw)' }, 'error', 'exec.stdin InvalidPlaceholder'],
  [{ stdin: '{{ secrets.pw }}' }, 'error', 'exec.stdin InvalidPlaceholder'],
])('does not take %j for text silently', (block, level, problem) => {
  expect(list(exec(block), level)).toContain(problem);
});

it('gives the target to an HTTP rollback only if it calls a Service', () => {
  const targetOf = (block: object) =>
    rollbackOf({ name: 'a', type: 'Job', target, rollback: { type: 'HTTP', http: block } })?.target;
  expect([targetOf({ url }), targetOf({ service: { name: 'api' } })]).toEqual([undefined, target]);
});

it("keeps a script's values from the kubelet's expansion, and its secrets out of the pod [S11.7]", () => {
  const scope = { ...sampleScope([]), params: { x: '$(PW) $$' } };
  const template = buildScriptTemplate(
    { image: 'a', source: 'true', env: { PW: OWN, X: '{{ .params.x }}' } },
    scope,
    { secret: { name: 'job', keys: ['PW'] } },
  );
  expect(template).toHaveProperty('spec.template.spec.containers.0.env', [
    { name: 'HOME', value: '/tmp' },
    { name: 'PW', valueFrom: { secretKeyRef: { name: 'job', key: 'PW' } } },
    { name: 'X', value: '$$(PW) $$$$' },
  ]);
});

const withValue = (line: string) => line.split(' ').map((entry) => entry.replace('VALUE', '{{ .planName }}'));

it.each([
  ['command[3]', 'su postgres --command VALUE'],
  ['command[2]', 'su postgres --command=VALUE'],
  ['command[2]', 'su postgres -cVALUE'],
  ['command[5]', 'runuser -s /bin/sh postgres --session-command VALUE'],
  ['command[4]', 'su postgres -- -c VALUE'],
  ['command[6]', 'runuser -u postgres -- sh -c VALUE'],
  ['command[4]', 'bash --rcfile /rc -c VALUE'],
  ['command[4]', 'bash -oc pipefail -- VALUE'],
  ['command[3]', 'ssh host echo VALUE'],
  ['command[7]', 'timeout 5 ssh -p 22 host -t VALUE'],
  ['command[2]', 'ssh -o ProxyCommand=VALUE host true'],
  ['stdin', 'su - postgres'],
  ['stdin', 'su postgres -c bash'],
  ['stdin', 'sudo -iu postgres'],
  ['stdin', 'bash --init-file /rc'],
  ['stdin', 'sh /dev/stdin a'],
  ['stdin', 'ssh -i /key host'],
  ['stdin', 'ssh host sudo bash -s'],
])('refuses a value as shell code in %s of: %s [S11.1]', (field, line) => {
  expect(list(exec({ command: withValue(line), stdin: OWN }))).toEqual([`exec.${field} InvalidField`]);
});

it.each([
  'su VALUE -c psql',
  'su postgres -c /promote sh VALUE',
  'su postgres /promote.sh VALUE',
  'runuser -u postgres -- psql -c VALUE',
  'sudo -iu postgres psql -c VALUE',
  'bash --rcfile /rc /promote.sh VALUE',
  'ssh -p VALUE -o User=VALUE VALUE psql',
  'systemctl restart ssh nginx VALUE',
  'useradd -s /bin/bash -c VALUE ana',
])('admits a value as data in: %s [S11.1]', (line) => {
  expect(list(exec({ command: withValue(line), stdin: OWN }))).toEqual([]);
});

it.each([
  [{ stdin: OWN }, ['rollback.exec.directStdin InvalidField']],
  [{ stdin: OWN, directStdin: false }, []],
  [{}, []],
])('gives the rollback %j of an action with directStdin the warnings %j', (undo, warnings) => {
  expect(list(exec({ stdin: OWN, directStdin: true }, { rollback: exec(undo) }), 'warning')).toEqual(
    warnings,
  );
});

/** What Exec, scripts and Service calls do with good and bad input. */
import { it } from 'vitest';
import { BUSYBOX_IMAGE } from '../../../support/real-node/images.js';
import { PRODUCTS_IMAGE } from '../../../support/real-node/products.js';
import { createPlan, site } from '../site.js';
import { createName, runAction } from './runs.js';

interface Place {
  namespace: string;
  target?: object;
}

const TEXT = `it's "quoted"\n$(echo ran) \`echo ran\` $(HOME) $$ $HOME; a+b&c=%20 é`;
const WITH_TEXT = { globalParams: [{ name: 'text', value: TEXT }] };
const VALUE = '{{ .params.text }}';
const PRINT_100_MB = 'yes "$(printf %01000d 0)" | head -c 100000000';

export function testExec({ namespace, target }: Place): void {
  const run = (exec: object, more: object = {}) =>
    runAction(
      {
        type: 'Exec',
        target,
        exec: { pod: { namespace, name: 'web-0' }, command: ['true'], ...exec },
        ...more,
      },
      WITH_TEXT,
    );
  const select = (app: string) => ({ pod: { namespace, selector: { matchLabels: { app } } } });

  it('keeps a value as text in an argument and in stdin', async ({ expect }) => {
    const command = ['sh', '-c', 'printf %s "$1$2"; cat >&2', 'sh', '', VALUE];
    const { outputs, message } = await run(
      { command, stdin: VALUE },
      { outputs: { argument: 'stdout', input: 'stderr' } },
    );
    expect(outputs?.values, message).toEqual({ argument: TEXT, input: TEXT });
  });

  it.for([0, 200_000])('sends %i bytes of input and ends it', async (size, { expect }) => {
    const { outputs, message } = await run(
      { command: ['wc', '-c'], stdin: 'x'.repeat(size) },
      { outputs: { size: 'json' } },
    );
    expect(outputs?.values, message).toEqual({ size });
  });

  it('needs directStdin for a program that no shell can start', async ({ expect }) => {
    const folder = `/tmp/a=${createName()}`;
    await run({ command: ['sh', '-c', `mkdir ${folder} && ln -s /bin/wc ${folder}/wc`] });
    const exec = { command: [`${folder}/wc`, '-c'], stdin: 'x'.repeat(200_000) };
    expect(await run(exec)).toMatchObject({
      phase: 'Failed',
      effect: 'None',
      message: expect.stringContaining('set exec.directStdin'),
    });
    expect(await run({ ...exec, directStdin: true, failWhen: 'json != 200000' })).toMatchObject({
      phase: 'Succeeded',
    });
  });

  it('has an effect if only the second of all pods fails', async ({ expect }) => {
    const command = ['sh', '-c', '[ "$(hostname)" = web-0 ]'];
    expect(await run({ ...select('web'), select: 'All', command })).toMatchObject({
      phase: 'Failed',
      effect: 'Done',
    });
  });

  it('runs once in each of all pods', async ({ expect }) => {
    const file = `/tmp/${createName()}`;
    await run({ ...select('web'), select: 'All', command: ['sh', '-c', `hostname >> ${file}`] });
    for (const pod of ['web-0', 'web-1'])
      expect(await site.admin.shell(`kubectl exec -n ${namespace} ${pod} -- cat ${file}`)).toBe(`${pod}\n`);
  });

  const failing = ['sh', '-c', 'echo broken >&2; exit 3'];
  it.for<[string, object, string, string, string]>([
    ['no pod', select('none'), 'PodNotRunning', 'None', `app=none in namespace ${namespace} matches no`],
    ['several pods', select('web'), 'SeveralPods', 'None', 'web-0, web-1; narrow it'],
    ['a missing container', { container: 'db' }, 'ContainerNotFound', 'None', 'web-0 has server'],
    ['a missing program', { command: ['psql'] }, 'CommandNotStarted', 'None', 'not found in $PATH'],
    [
      'a missing program with stdin',
      { command: ['psql'], stdin: 'x' },
      'CommandNotStarted',
      'None',
      'not found in $PATH',
    ],
    [
      'a file that is no program',
      { command: ['/etc/hosts'] },
      'CommandNotStarted',
      'None',
      'permission denied',
    ],
    [
      'an exit code',
      { command: failing },
      'CommandFailed',
      'Done',
      'exited with 3; last output: stderr "broken"',
    ],
    ['an exit code with stdin', { command: failing, stdin: 'x' }, 'CommandFailed', 'Done', 'exited with 3'],
    [
      'an exit code with much unread input',
      { command: failing, stdin: 'x'.repeat(260_000) },
      'CommandFailed',
      'Done',
      'exited with 3',
    ],
    [
      'a condition on 100 MB',
      { command: ['sh', '-c', PRINT_100_MB], failWhen: 'stdout == ""' },
      'CommandFailed',
      'Done',
      'printed more than 1 MiB',
    ],
  ])('reports %s', async ([, exec, reason, effect, message], { expect }) => {
    const action = await run(exec);
    expect(action, action.message).toMatchObject({ phase: 'Failed', reason, effect });
    expect(action.message).toContain(message);
  });

  it('reads the exit code after 100 MB of output', async ({ expect }) => {
    const action = await run({ command: ['sh', '-c', `${PRINT_100_MB}; exit 7`], successCodes: [7] });
    expect(action, action.message).toMatchObject({ phase: 'Succeeded', outputs: { exec: { exitCode: 7 } } });
  });

  it.for([undefined, 'x'])('outlasts 40 s of silence with stdin %s', async (stdin, { expect }) => {
    const action = await run({
      command: ['sh', '-c', 'sleep 40; echo done'],
      stdin,
      failWhen: 'stdout != "done"',
    });
    expect(action.phase, action.message).toBe('Succeeded');
  });

  it('has an unknown effect after its timeout', async ({ expect }) => {
    expect(await run({ command: ['sleep', '60'] }, { timeout: '10s' })).toMatchObject({
      reason: 'Timeout',
      effect: 'Unknown',
    });
  });
}

export function testScripts({ namespace, target }: Place): void {
  const run = (script: object, more: object = {}) =>
    runAction(
      { type: 'Job', target, job: { namespace, script: { image: BUSYBOX_IMAGE, ...script } }, ...more },
      WITH_TEXT,
    );

  it('passes Pod Security restricted, has no token, and keeps a value as text', async ({ expect }) => {
    const source =
      'test ! -e /var/run/secrets\nprintf %s "$TEXT" > ~/text\necho -n "$(cat text)" > /dev/termination-log';
    const { outputs, message } = await run({ source, env: { TEXT: VALUE } }, { outputs: { text: 'result' } });
    expect(outputs?.values, message).toEqual({ text: TEXT });
  });

  it('obeys its #! line, and fails if the image lacks that shell', async ({ expect }) => {
    const source = "#!/bin/bash\nif [[ 500 -gt 10 ]]; then echo 'the replica lags'; exit 1; fi";
    expect(await run({ source, image: PRODUCTS_IMAGE })).toMatchObject({
      phase: 'Failed',
      message: expect.stringMatching(/last log lines: the replica lags$/),
    });
    expect(await run({ source: '#!/bin/bash\ntrue' })).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('the image lacks /bin/bash'),
    });
  });

  it.for<[string, object, string]>([
    ['a missing program', { source: 'psql\ntrue' }, 'psql: not found'],
    ['a missing interpreter', { source: 'pass', command: ['python3'] }, 'executable file not found'],
    ['its exit code after 100 MB', { source: `${PRINT_100_MB}; exit 7` }, 'exited 7'],
  ])('reports %s', async ([, script, cause], { expect }) => {
    const { phase, message } = await run(script);
    expect(message).toContain(cause);
    expect(phase).toBe('Failed');
  });
}

export function testServiceCalls({ namespace, target }: Place): void {
  const run = (service: object, http: object, more: object = {}) =>
    runAction(
      {
        type: 'HTTP',
        target,
        http: { service: { namespace, name: 'web', port: 80, ...service }, sensitive: false, ...http },
        ...more,
      },
      WITH_TEXT,
    );

  it.for([80, 'http'])('sends headers and a body to port %s', async (port, { expect }) => {
    const http = {
      method: 'POST',
      path: '/cgi-bin/echo',
      headers: { 'X-Token': 'a' },
      body: `{"a":"${VALUE}"}`,
    };
    const { outputs, message } = await run({ port }, http, { outputs: { body: 'response.body' } });
    expect(outputs?.values, message).toEqual({ body: `a|${JSON.stringify({ a: TEXT })}` });
  });

  it('reads all of a response that ends with its connection', async ({ expect }) => {
    const { outputs, message } = await run(
      {},
      { path: '/cgi-bin/large?900000' },
      { outputs: { size: 'size(response.body)' } },
    );
    expect(outputs?.values, message).toEqual({ size: 900_000 });
  });

  it('takes no output from a part of 100 MB', async ({ expect }) => {
    const action = await run(
      {},
      { path: '/cgi-bin/large?100000000' },
      { outputs: { size: 'size(response.body)' } },
    );
    expect(action, action.message).toMatchObject({ phase: 'Failed', reason: 'OutputFailed' });
  });

  it.for<[string, object, string]>([
    ['no endpoints', { name: 'empty' }, `Service ${namespace}/empty has no ready pod on port 80`],
    ['a missing Service', { name: 'db' }, `Service ${namespace}/db does not exist`],
    ['a missing port', { port: 82 }, 'has 80 (http), 81 (closed)'],
    ['a closed port', { port: 81 }, 'refused'],
    [
      "the API server's 403, even if 403 is a success code",
      { namespace: 'default' },
      'cannot connect to Service',
    ],
  ])('reports %s', async ([, service, message], { expect }) => {
    const action = await run(service, { method: 'POST', successCodes: [403] });
    expect(action, action.message).toMatchObject({ phase: 'Failed', effect: 'None' });
    expect(action.message).toContain(message);
  });
}

export function testAdmission(): void {
  const secrets = { key: { secretKeyRef: { name: 'canary', key: 'key' } } };
  const secret = '{{ .secrets.key }}';
  const exec = { pod: { name: 'web-0' }, command: ['cat'] };
  it.for<[string, object]>([
    ['exec.command[1]', { type: 'Exec', exec: { ...exec, command: ['echo', secret] } }],
    ['exec.failWhen', { type: 'Exec', exec: { ...exec, failWhen: 'stdout == secrets.key' } }],
    ['http.path', { type: 'HTTP', http: { service: { name: 'web' }, path: `/${secret}` } }],
    [
      'job.script.source',
      { type: 'Job', job: { script: { image: BUSYBOX_IMAGE, source: `echo ${secret}` } } },
    ],
    [
      'notify.template',
      { type: 'Notify', notify: { type: 'Slack', url: 'https://web.apps.svc', template: secret } },
    ],
  ])('rejects a secret in %s', async ([field, action], { expect }) => {
    await expect(createPlan(createName(), { secrets, ...action })).rejects.toThrow(`actions[0].${field}`);
  });
}

/** `drover up` and `drover console`, as a user runs them, in a data directory of their own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { TERRAFORM_KIND_NAMES } from '../../api/terraform/kind-names.js';
import {
  formatTopic,
  WRITE_HEADER,
  type StreamMessage,
  type Topic,
} from '../../components/console/protocol.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { readEndpoints } from '../../local/endpoints.js';
import { doctor, down, status } from '../../local/index.js';
import { dataPaths, type DataPaths } from '../../local/data/paths.js';
import { isRecordedProcessAlive, readState, writeJson } from '../../local/data/state.js';
import { packageRoot } from '../../runtime/package-root.js';
import { openCli, type Cli } from '../compat/systems/cli.js';
import { poll } from '../support/poll.js';
import { startRecorder } from '../support/recorder.js';
import { createWorkspaceHelpers } from '../terraform/support/workspaces.js';
import { expectConsolePages } from './console-pages.js';

const LINK = /http:\/\/127\.0\.0\.1:\d+\/#code=\S+/;

let paths: DataPaths;
let cli: Cli;
let upOutput: string;
let url: string;
let run: string;

beforeAll(async () => {
  paths = dataPaths(await mkdtemp(join(tmpdir(), 'drover-console-')));
  cli = openCli(packageRoot(), paths.root);
  upOutput = await cli.run('up', '--ephemeral');
  url = (await readEndpoints(paths.endpoints))?.console ?? '';
}, 480_000);
afterAll(async () => {
  await down({ dataDir: paths.root, progress: () => undefined });
  await rm(paths.root, { recursive: true, force: true });
});

/** Opens the sign-in link in a command's output as the page does. */
async function signIn(output: string): Promise<{ status: number; origin: string; cookie: string }> {
  const { origin, hash } = new URL(LINK.exec(output)?.[0] ?? `no link in: ${output}`);
  const response = await fetch(`${origin}/api/sign-in/link`, {
    method: 'POST',
    headers: { origin, 'content-type': 'application/json', [WRITE_HEADER]: '1' },
    body: JSON.stringify({ code: hash.replace('#code=', '') }),
  });
  return { status: response.status, origin, cookie: response.headers.get('set-cookie')?.split(';')[0] ?? '' };
}

type Session = Awaited<ReturnType<typeof signIn>>;

const readSession = async ({ origin, cookie }: Session): Promise<unknown> =>
  (await fetch(`${origin}/api/session`, { headers: { cookie } })).json();

/** Returns the first message about a part of the Terraform run. */
async function readRunTopic({ origin, cookie }: Session, type: Topic['type']): Promise<StreamMessage> {
  const topic = formatTopic({ ...TERRAFORM_KIND_NAMES.TerraformRun, type, namespace: 'default', name: run });
  const response = await fetch(`${origin}/api/stream?topic=${topic}`, { headers: { cookie } });
  const input = Readable.fromWeb(response.body!);
  try {
    for await (const line of createInterface({ input })) {
      const message = line === '' ? undefined : (JSON.parse(line.replace('data: ', '')) as StreamMessage);
      if (message !== undefined && message.type !== 'ping') return message;
    }
    throw new Error(`the stream of ${topic} ended`);
  } finally {
    input.destroy();
  }
}

/** Runs `drover console` in the background until the test ends. */
async function serveConsole(...args: string[]) {
  const argv = [
    join(packageRoot(), 'bin', 'drover.js'),
    'console',
    '--kubeconfig',
    paths.kubeconfig,
    ...args,
  ];
  const child = spawn(process.execPath, argv, { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [line] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
  return { child, session: await signIn(line) };
}

async function killConsole(): Promise<void> {
  const record = (await readState(paths.state))!.processes.console!;
  process.kill(record.pid, 'SIGKILL');
  await poll(
    () => isRecordedProcessAlive(record),
    (isAlive) => !isAlive,
  );
}

it('up prints the address and a link that signs in once, and keeps the key private [O10.1]', async () => {
  expect(upOutput).toMatch(new RegExp(`Console:? +${url}\n`));
  await expectConsolePages(url);
  const session = await signIn(upOutput);
  expect(session).toMatchObject({ status: 200, origin: url });
  expect(await readSession(session)).toMatchObject({ user: 'drover:admin' });
  expect((await signIn(upOutput)).status).toBe(401);
  expect((await stat(paths.consoleKey)).mode & 0o777).toBe(0o600);
  expect(await cli.run('up', '--ephemeral', '-o', 'json')).not.toContain('#code=');
});

it('a Terraform run shows its plan and log, and its notification links to it [O10.12] [T11.1]', async () => {
  const recorder = await startRecorder();
  onTestFinished(() => recorder.close());
  const kube = createKubeClient(loadKubeConfig({ file: paths.kubeconfig }));
  const iac = createWorkspaceHelpers({ kube, namespace: 'default' });
  await iac.create('NotificationTarget', 'hook', {
    notificationType: 'webhook',
    endpointUrl: `${recorder.url}/hook`,
  });
  const notifications = [{ name: 'hook', events: ['task_completed' as const] }];
  run = await iac.start(await iac.workspace('resource "terraform_data" "only" {}', { notifications }));
  expect(await iac.ended(run)).toMatchObject({ phase: 'applied' });
  const [delivery] = await poll(
    () => Promise.resolve(recorder.of('/hook')),
    ({ length }) => length > 0,
  );
  expect(JSON.parse(delivery!.body)).toMatchObject({
    task: { app_url: `${url}/objects/iac.drover.dev/terraformruns/default/${run}` },
  });

  const session = await signIn(await cli.run('console'));
  expect(session.origin).toBe(url);
  expect(JSON.stringify(await readRunTopic(session, 'plan'))).toContain(
    'terraform_data.only will be created',
  );
  expect(JSON.stringify(await readRunTopic(session, 'log'))).toContain('Apply complete');
  const { temporalUi } = (await readEndpoints(paths.endpoints))!;
  expect(await readRunTopic(session, 'object')).toHaveProperty(
    'state.temporalUrl',
    expect.stringContaining(temporalUi!),
  );
}, 240_000);

it('console with a kubeconfig serves its own console until Ctrl-C, and reads logs with --account [O10.12]', async () => {
  const { server } = (await readEndpoints(paths.endpoints))!;
  const { child, session } = await serveConsole(
    '--server',
    server!,
    '--account',
    'drover-system/drover-person',
  );
  expect(session.origin).not.toBe(url);
  expect(await readSession(session)).toMatchObject({ user: 'drover:admin' });
  expect(await readRunTopic(session, 'log')).toMatchObject({
    state: { identity: 'ServiceAccount drover-system/drover-person' },
  });
  child.kill('SIGINT');
  expect(await once(child, 'exit')).toEqual([0, null]);

  const withoutAccount = await serveConsole('--server', server!);
  expect(await readRunTopic(withoutAccount.session, 'log')).toMatchObject({
    problem: { message: expect.stringContaining('--account') as string },
  });
});

it('console reports a bad flag, a port that is in use and an unknown account', async () => {
  await expect(cli.run('console', '--port', 'http')).rejects.toThrow(
    /with 64,[^]*--port is "http": expected an integer/,
  );
  await expect(cli.run('console', '--port', new URL(url).port)).rejects.toThrow('is already in use');
  await expect(cli.run('console', '--account', 'nobody')).rejects.toThrow(
    'ServiceAccount "nobody" not found',
  );
});

it('status and doctor report a console that has died, and up restarts it with its sessions', async () => {
  const session = await signIn(await cli.run('console'));
  expect(await cli.run('status')).toMatch(/console +running[^]*console +reachable/);
  await killConsole();
  expect(await cli.runExpecting(3, 'status')).toMatch(/console +died[^]*console +unreachable/);
  expect(await doctor({ dataDir: paths.root })).toContainEqual(
    expect.objectContaining({ subject: 'console', level: 'problem' }),
  );
  await cli.run('up', '--ephemeral');
  expect(await readSession(session)).toMatchObject({ user: 'drover:admin' });
});

it('up --no-console starts none, and up adds one to the state of a release without a console', async () => {
  await killConsole();
  expect(await cli.run('up', '--ephemeral', '--no-console')).not.toMatch(LINK);
  expect(await status({ dataDir: paths.root })).toMatchObject({
    summary: 'up',
    endpoints: { console: null },
  });

  const state = (await readState(paths.state))!;
  await writeJson(paths.state, {
    ...state,
    ports: { ...state.ports, console: undefined, consoleHealth: undefined },
  });
  await writeJson(paths.endpoints, { ...(await readEndpoints(paths.endpoints)), console: undefined });
  await rm(paths.consoleKey);
  expect((await status({ dataDir: paths.root })).summary).toBe('up');
  expect((await signIn(await cli.run('up', '--ephemeral'))).status).toBe(200);
});

it('up restarts the console when its settings change, and down stops it', async () => {
  const readRecord = async () => (await readState(paths.state))!.processes.console!;
  const first = await readRecord();
  await cli.run('up', '--ephemeral');
  expect(await readRecord()).toEqual(first);
  const env = { ...process.env, DROVER_CONSOLE_FLOW_GROUPS: 'cache.example.com' };
  await openCli(packageRoot(), paths.root, env).run('up', '--ephemeral');
  const second = await readRecord();
  expect(second.command).toContain('--flow-groups=cache.example.com');
  await cli.run('down');
  expect(await Promise.all([first, second].map(isRecordedProcessAlive))).toEqual([false, false]);
  expect(await readFile(second.log, 'utf8')).not.toContain('#code=');
});

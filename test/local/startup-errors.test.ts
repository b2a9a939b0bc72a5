/** Errors that a new user is likely to hit are reported clearly and once, and leave nothing behind. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { down, status, up } from '../../local/index.js';
import { isRecordedProcessAlive } from '../../local/data/state.js';
import type { LocalState, ProcessRecord } from '../../local/data/state.js';
import { kill, repairStack } from '../support/stack-processes.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { http, openStack, poll } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('first'), startRecorder()]);
  await stack.simplePlan('plain', [http('a', `${recorder.url}/{{ .params.target }}`)], {
    workflow: { parameters: [{ name: 'target', default: 'b' }] },
    plan: { serviceAccountName: 'nobody-made-it' },
  });
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

interface CliResult {
  code: number | null;
  err: string;
}

/** @param onText called with all of standard error whenever it grows */
function drover(
  args: string[],
  onText: (text: string, interrupt: () => void) => void = () => undefined,
): Promise<CliResult> {
  const child = spawn(process.execPath, ['bin/drover.js', ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, NO_COLOR: '1', KUBECONFIG: undefined },
  });
  let err = '';
  child.stderr.on('data', (chunk: Buffer) => {
    err += chunk.toString();
    onText(err, () => child.kill('SIGINT'));
  });
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, err })));
}
const runInStack = (...args: string[]): Promise<CliResult> =>
  drover([...args, '--data-dir', servers.dataDir, '-n', stack.namespace]);

describe('Ctrl-C during "up"', () => {
  it('stops the started processes, reports it, and leaves nothing running', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'drover-interrupted-'));
    try {
      let started: ProcessRecord[] = [];
      let interrupted = false;
      const ended = await drover(['up', '--ephemeral', '--data-dir', dataDir], (text, interrupt) => {
        if (interrupted || !text.includes('starting apiserver')) return;
        interrupted = true;
        void readFile(join(dataDir, 'state.json'), 'utf8').then((state) => {
          const { processes } = JSON.parse(state) as { processes: Record<string, ProcessRecord> };
          started = Object.values(processes);
          interrupt();
        });
      });
      expect(ended.code).toBe(130);
      expect(ended.err).toMatch(/interrupted: stopping the processes that were started/);
      expect(ended.err).toMatch(/stopped the processes that had been started: .*etcd/);
      expect(started.length).toBeGreaterThan(0);
      // An exited process keeps its PID until it is reaped.
      const alive = () => Promise.all(started.map((record) => isRecordedProcessAlive(record)));
      expect(await poll(alive, (states) => !states.includes(true), 5000)).not.toContain(true);
      expect(await status({ dataDir })).toMatchObject({ summary: 'down', processes: [] });
    } finally {
      await rm(dataDir, { recursive: true, force: true });
    }
  });
});

it('"up" chooses another port if a program takes one that it has chosen', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-port-'));
  const other = createServer((socket) => socket.destroy());
  const readPort = () =>
    (JSON.parse(readFileSync(join(dataDir, 'state.json'), 'utf8')) as LocalState).ports.apiserver;
  const messages: string[] = [];
  const progress = ({ message }: { message: string }) => {
    messages.push(message);
    if (message.includes('starting etcd') && !other.listening) other.listen(readPort(), '127.0.0.1');
  };
  try {
    const { temporal, temporalNamespace } = servers;
    await up({ dataDir, ephemeral: true, temporal, temporalNamespace, progress });
    expect(messages).toContain('another program has taken a port; choosing a new one');
    expect(readPort()).not.toBe((other.address() as AddressInfo).port);
  } finally {
    other.close();
    await down({ dataDir, progress, graceMs: 0 });
    await rm(dataDir, { recursive: true, force: true });
  }
});

describe('"run"', () => {
  afterEach(repairStack);

  it('reports a misspelled parameter and a missing ServiceAccount before it prompts [S2.5]', async () => {
    expect(await runInStack('run', 'plain', '-p', 'targe=c')).toMatchObject({
      code: 1,
      err: expect.stringContaining('declares or uses; did you mean "target"?') as string,
    });
    const { code, err } = await runInStack('run', 'plain', '-p', 'target=c');
    // There is no terminal to prompt on.
    expect(code).toBe(4);
    expect(err).toMatch(/ServiceAccount "nobody-made-it", which the plan runs as, does not exist/);
  });

  it('has its missing ServiceAccount reported earlier by "validate --cluster", unless the files define it', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'drover-files-'));
    try {
      const plan = {
        apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
        kind: 'DRPlan',
        metadata: { name: 'p' },
        spec: {
          serviceAccountName: 'nobody-made-it',
          stages: [{ name: 's', workflows: [{ workflowRef: { name: 'plain' } }] }],
        },
      };
      await writeFile(join(folder, 'plan.json'), JSON.stringify(plan));
      const alone = await runInStack('validate', folder, '--cluster');
      expect(alone).toMatchObject({ code: 0 });
      expect(alone.err).toContain('0 errors, 1 warning');
      const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'nobody-made-it' } };
      await writeFile(join(folder, 'account.json'), JSON.stringify(account));
      expect((await runInStack('validate', folder, '--cluster')).err).toContain('0 errors, 0 warnings');
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  });

  it('reports clearly that the bridge is unavailable', async () => {
    await kill('bridge');
    const { code, err } = await runInStack('run', 'plain', '--yes');
    expect(code).toBe(3);
    expect(err).toMatch(/error: the bridge is not responding/);
    expect(err).toMatch(/drover up" restarts processes that have exited/);
  });
});

/** Test hosts: a worker's activities, connected to a dedicated state server. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MockActivityEnvironment } from '@temporalio/testing';
import { pack } from 'tar-stream';
import { pollFor } from '../../support/poll.js';
import { createHostActivities } from '../../../activities/terraform/activities.js';
import { createServerActivities } from '../../../activities/terraform/server-activities.js';
import { openHost, type EngineHost, type HostSettings } from '../../../activities/terraform/host.js';
import { openIacServer, type IacServer } from '../../../activities/terraform/iac-server.js';
import { createLog } from '../../../runtime/log.js';
import { mintServerToken } from '../../../runtime/terraform/server-tokens.js';
import { processStart } from '../../../runtime/process-identity.js';
import { listSessionProcesses } from '../../../shared/terraform/operation/process-session.js';
import type { OperationUpdate, StartAnswer } from '../../../workflows/terraform/contract/activities.js';
import { folderPaths } from '../../../shared/terraform/operation/folder.js';
import { startTestStateServer, type TestStateServer } from './state-server.js';
import { signalIfAlive } from './runner-env.js';
import { seedRun, type RunInputs } from './runs.js';

/** A worker. All of its state is in its directory and on the server. */
export interface TestWorker {
  host: EngineHost;
  start: (run: string, operation: string) => Promise<StartAnswer>;
  /** Watches until the operation changes. */
  watch: (run: string, operation: string, revision?: number) => Promise<OperationUpdate>;
  /** Watches until the operation ends. */
  waitForEnd: (run: string, operation: string) => Promise<OperationUpdate>;
  record: (run: string, operation: string) => Promise<OperationUpdate>;
}

/** A state server and the hosts that use it. */
export interface HostTestEnv {
  root: string;
  server: TestStateServer;
  iac: IacServer;
  main: ReturnType<typeof createServerActivities>;
  /** Starts a new worker. Workers with the same name share a host. */
  worker: (name?: string, settings?: Partial<HostSettings>) => Promise<TestWorker>;
  /** Creates a run of a configuration, and grants it the slot if it applies. */
  run: (workspace: string, files: string, pin?: RunInputs['pin']) => Promise<string>;
  /** Returns the PID of an operation's runner. */
  runner: (operation: string, name?: string) => Promise<number>;
  close: () => Promise<void>;
}

const LOG = createLog({ component: 'worker', level: 'fatal' });
const TIMES = { sync: 100, mirror: 20, endSession: 1000 };

/** Calls an activity as a worker does. */
export const callActivity = <P, R>(activity: (task: P) => Promise<R>, task: P): Promise<R> =>
  new MockActivityEnvironment().run(activity, task);

export async function buildTarArchive(files: Record<string, string>): Promise<Buffer> {
  const archive = pack();
  for (const [name, text] of Object.entries(files)) archive.entry({ name }, text);
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

export async function openHostTestEnv(): Promise<HostTestEnv> {
  const root = await mkdtemp(join(tmpdir(), 'drover-hosts-'));
  const server = await startTestStateServer({ folder: join(root, 'server') });
  const text = await mintServerToken(server.keyring, { purpose: 'worker', id: '' });
  const iac = await openIacServer({ url: server.url }, { kind: 'text', text });
  const runners = new Set<number>();
  const folderOf = (name: string, operation: string): string => join(root, name, 'ops', operation);
  const main = createServerActivities(iac);

  async function runner(operation: string, name = 'one'): Promise<number> {
    const { lock } = folderPaths(folderOf(name, operation));
    const text = await pollFor('a runner', () => readFile(lock, 'utf8').catch(() => undefined));
    const { pid } = JSON.parse(text) as { pid: number };
    runners.add(pid);
    return pid;
  }

  return {
    root,
    server,
    iac,
    main,
    runner,
    async worker(name = 'one', settings = {}) {
      const host = await openHost({
        workDir: join(root, name),
        maxOperations: 4,
        passEnvironment: [],
        env: process.env,
        log: LOG,
        times: TIMES,
        ...settings,
      });
      const { tfStartOperation, tfWatchOperation } = createHostActivities({ server: iac, log: LOG }, host);
      const place = { mode: 'local' } as const;
      const watch: TestWorker['watch'] = (run, operation, revision = 0) =>
        callActivity(tfWatchOperation, { run, operation, revision, place, waitMs: 30_000 });
      return {
        host,
        watch,
        start: (run, operation) => callActivity(tfStartOperation, { run, operation, place }),
        async waitForEnd(run, operation) {
          let update = await watch(run, operation);
          await pollFor('the end', async () => {
            if (update.end === undefined) update = await watch(run, operation, update.revision);
            return update.end !== undefined;
          });
          return update;
        },
        record: (run, operation) =>
          callActivity(main.tfWatchRecord, { run, operation, revision: -1, place, waitMs: 0 }),
      };
    },
    run: async (workspace, files, pin = {}) =>
      seedRun(server, workspace, {
        archive: await buildTarArchive({ 'main.tf': files }),
        variables: Buffer.from(
          JSON.stringify([
            {
              key: 'SCRATCH',
              value: root,
              variableType: 'environment',
              valueFormat: 'string',
              sensitive: false,
            },
          ]),
        ),
        pin,
      }),
    async close() {
      for (const pid of runners) {
        for (const each of [pid, ...(await listSessionProcesses(pid))]) signalIfAlive(each, 'SIGKILL');
        await pollFor('the end of a runner', async () => (await processStart(pid)) === undefined);
      }
      iac.close();
      await server.close();
      await rm(root, { recursive: true, force: true });
    },
  };
}

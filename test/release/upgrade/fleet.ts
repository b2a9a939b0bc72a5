/** Runs bridges and workers of several builds together, and replaces them one at a time like a rolling update. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { choosePorts } from '../../../local/network/ports.js';
import { dataPaths } from '../../../local/data/paths.js';
import { startDetached, stopProcess, waitReady } from '../../../local/processes/processes.js';
import type { ProcessSpec } from '../../../local/processes/processes.js';
import type { ProcessRecord } from '../../../local/data/state.js';
import { recordServer } from '../../support/leftovers.js';
import { servers } from '../../support/servers.js';
import { unique } from '../../support/stack.js';
import type { Build } from './builds.js';

type Component = 'bridge' | 'worker';

interface Member {
  component: Component;
  build: Build;
  record: ProcessRecord;
}

export interface Fleet {
  /** Starts a component and waits until it is ready. */
  start(component: Component, build: Build): Promise<void>;
  /** Replaces the oldest process of another build. The new process is ready before the old one is stopped. */
  replaceOne(component: Component, by: Build): Promise<void>;
  /** The IDs of all processes of a build, including those that have been replaced. */
  pidsOf(build: Build): number[];
  close(): Promise<void>;
}

const FILES = { bridge: 'crd-bridge', worker: 'worker' } as const;
/** The time that a stopping worker gets to finish its running attempts. */
const GRACE_SECONDS = 3;

/** Creates an empty fleet on the test file's servers. */
export function createFleet(): Fleet {
  let members: Member[] = [];
  const started: Member[] = [];

  async function start(component: Component, build: Build): Promise<void> {
    const folder = join(dataPaths(servers.dataDir).root, unique(component));
    await mkdir(folder, { recursive: true });
    const { health } = await choosePorts({ names: ['health'], remembered: {}, keep: () => false });
    const spec: ProcessSpec = {
      name: component,
      command: process.execPath,
      args: [join(build.root, 'dist', 'programs', `${FILES[component]}.js`)],
      env: {
        DROVER_KUBECONFIG: servers.kubeconfig,
        DROVER_SEAL_RING: dataPaths(servers.dataDir).sealKeyring,
        DROVER_CONTROLLER_IDENTITY: 'true',
        DROVER_EGRESS_ALLOW_LOOPBACK: 'true',
        DROVER_HEALTH_PORT: String(health),
        DROVER_SHUTDOWN_GRACE_SECONDS: component === 'worker' ? String(GRACE_SECONDS) : undefined,
        DROVER_LAST_ATTEMPT: component === 'bridge' ? '3s' : undefined,
        TEMPORAL_ADDRESS: servers.temporal,
        TEMPORAL_NAMESPACE: servers.temporalNamespace,
      },
      log: join(folder, `${component}.log`),
      ready: async () => {
        const response = await fetch(`http://127.0.0.1:${health}/readyz`);
        if (!response.ok) throw new Error(await response.text());
        return true;
      },
      readyTimeoutMs: 90_000,
    };
    const record = await startDetached(spec);
    for (const list of [members, started]) list.push({ component, build, record });
    await recordServer(folder, component, record);
    await waitReady(spec, record);
  }

  return {
    start,
    async replaceOne(component, by) {
      const old = members.find((member) => member.component === component && member.build !== by);
      if (old === undefined) throw new Error(`every ${component} already runs build ${by.label}`);
      await start(component, by);
      await stopProcess(old.record, (GRACE_SECONDS + 15) * 1000);
      members = members.filter((member) => member !== old);
    },
    pidsOf: (build) => started.filter((one) => one.build === build).map(({ record }) => record.pid),
    async close() {
      await Promise.all(members.map(({ record }) => stopProcess(record, 0)));
      members = [];
    },
  };
}

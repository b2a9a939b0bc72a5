import { expect, it } from 'vitest';
import type { TfRunInput } from '../../../workflows/terraform/contract.js';
import type { CachedRun, IacDeps } from '../types.js';
import { prepareTfRunStart } from './prepare.js';

const NOW = '2026-01-01T00:00:00Z';
const RUN = {
  metadata: { namespace: 'iac', name: 'one', uid: '0123456789', creationTimestamp: NOW },
  spec: { workspaceRef: { name: 'network' } },
} as CachedRun;

/** Starts the run's workflow, lets `change` alter its input, and adopts it as the next bridge would. */
async function startAndAdopt(change: (input: TfRunInput) => TfRunInput): Promise<unknown> {
  let started: { type: string; taskQueue: string; input: TfRunInput } | undefined;
  let status: CachedRun['status'];
  const deps = {
    now: () => new Date(NOW),
    cluster: 'c',
    server: {},
    peers: { hasSharedQueuePeer: () => false },
    settings: { killAfterMs: 1000, hostSilenceMs: 2000, mirror: {} },
    kube: { now: () => Date.parse(NOW) },
    caches: { workspaces: { get: () => ({ metadata: { name: 'network', uid: 'w' } }) } },
    runIndex: { of: () => [] },
    writer: {
      metadata: () => Promise.resolve({ kind: 'written', object: RUN }),
      status: (_cache: unknown, _ref: unknown, update: (run: CachedRun) => CachedRun['status']) => {
        status = update(RUN);
        return Promise.resolve({ kind: 'gone' });
      },
    },
    workflows: {
      start: (options: typeof started) => Promise.resolve((started = options)),
      describe: () => Promise.resolve(started),
      input: () => Promise.resolve(change(started!.input)),
    },
  } as unknown as IacDeps;
  const decision = await prepareTfRunStart(deps, RUN);
  if (decision.kind !== 'start') throw new Error(`expected a start, but got ${decision.kind}`);
  await decision.prepared.start();
  const isAdopted = await decision.prepared.adopt({ firstRunId: 'first' } as never);
  return isAdopted ? 'adopted' : status?.reason;
}

it.each<[string, (input: TfRunInput) => TfRunInput, string]>([
  ['a bridge that crashed before recording it', (input) => input, 'adopted'],
  ['a bridge with other settings', (input) => ({ ...input, times: { kill: 1, hostSilent: 1 } }), 'adopted'],
  ['an older bridge', (input) => ({ ...input, times: undefined }), 'adopted'],
  ['a client that set other times', (input) => ({ ...input, times: { override: 1 } }), 'WorkflowIdTaken'],
  ['a client that set another type', (input) => ({ ...input, type: 'plan_only' }), 'WorkflowIdTaken'],
])('decides whether to adopt a workflow that was started by %s', async (_, change, expected) => {
  expect(await startAndAdopt(change)).toBe(expected);
});

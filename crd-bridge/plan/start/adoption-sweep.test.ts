import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { KubeObject } from '../../../kube/object.js';
import { createAdoptionSweep } from './adoption-sweep.js';

vi.mock('../../../runtime/poll.js', () => ({
  sleepUnlessAborted: () => new Promise((resolve) => setTimeout(resolve, 1)),
}));

/** The status of the earliest 0.1.0 build names no seal key. */
const unsealed = (name: string, status = {}) => ({
  metadata: { namespace: 'ns', name, uid: name },
  spec: { planRef: 'p' },
  status: { phase: 'Running', temporal: { workflowId: name, runId: 'r' }, ...status },
});

type Execution = ReturnType<typeof unsealed>;

function startSweep(...initial: Execution[]) {
  const executions = new Map(initial.map((one) => [one.metadata.name, one]));
  const records = new Map<string, KubeObject>();
  let notify: (change: object) => void;
  const kube = {
    get: ({ name }: { name: string }) => Promise.resolve(records.get(name)),
    create: ({ metadata }: KubeObject) =>
      records.set(metadata.name, { metadata: { ...metadata, uid: 'u', resourceVersion: '1' } }),
    delete: ({ name }: { name: string }) => records.delete(name),
    list: vi.fn(() => ({ items: [...records.values()], metadata: {} })),
  };
  const input = vi.fn((uid: string) => ({ run: { namespace: 'ns', name: uid, uid, operation: 'Execute' } }));
  const cache = {
    list: () => [...executions.values()],
    get: (_: string, name: string) => executions.get(name),
    onChange: (handler: typeof notify) => (notify = handler),
  };
  const deps = {
    kube,
    caches: { executions: cache },
    runs: { input },
    sealer: { seal: () => 'seal' },
    log: pino({ level: 'silent' }),
  };
  const ending = new AbortController();
  const running = createAdoptionSweep(deps, { mayAct: () => true }).run(ending.signal);
  onTestFinished(() => (ending.abort(), running));
  const put = (object: Execution) => (
    executions.set(object.metadata.name, object),
    notify({ kind: 'set', object })
  );
  return { kube, input, put, adopted: () => [...records.keys()] };
}

const pause = () => new Promise((resolve) => setTimeout(resolve, 50));

it('adopts a run at the start, and deletes its record an hour after its end', async () => {
  const { put, adopted } = startSweep(unsealed('old'));
  await expect.poll(adopted).toEqual(['drover-adopted-old']);
  put(unsealed('old', { phase: 'Succeeded', completionTime: new Date().toISOString() }));
  await pause();
  expect(adopted()).toEqual(['drover-adopted-old']);
  put(
    unsealed('old', { phase: 'Succeeded', completionTime: new Date(Date.now() - 3_600_000).toISOString() }),
  );
  await expect.poll(adopted).toEqual([]);
});

it('makes one pass if all runs are sealed, and adopts a later run even if the first attempt fails', async () => {
  const { kube, input, put, adopted } = startSweep();
  await pause();
  put(unsealed('new', { temporal: { workflowId: 'new', runId: 'r', sealKey: 'k' } }));
  await pause();
  expect(kube.list).toHaveBeenCalledOnce();
  input.mockRejectedValueOnce(new Error('Temporal is unavailable'));
  put(unsealed('late'));
  await expect.poll(adopted).toEqual(['drover-adopted-late']);
});

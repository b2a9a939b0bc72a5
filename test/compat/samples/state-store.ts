/** A small state store with every kind of record: a finished run, a run in the middle of its apply, and a user's lock. */
import { STORE_LOG_OPTIONS } from '../../../components/terraform/server/open-store.js';
import type { StoreBackend } from '../../../components/terraform/store/backend.js';
import { openStateStore, type StateStore } from '../../../components/terraform/store/state-store.js';
import {
  bytesOf,
  FREE,
  PLAN_DIGEST,
  runner,
  textOf,
} from '../../../components/terraform/store/testing/store-test-env.js';
import type { NewState } from '../../../components/terraform/store/versions.js';
import { openKeyFolder } from './keyrings.js';

// Recorded samples contain these names, so they cannot change.
export const WORKSPACE = '00000000-0000-4000-8000-000000000001';
const LOCKED_WORKSPACE = '00000000-0000-4000-8000-000000000002';
const FINISHED_RUN = '00000000-0000-4000-8000-0000000000a1';
export const LIVE_RUN = '00000000-0000-4000-8000-0000000000a2';
const OBJECT = { namespace: 'iac', name: 'network' };
const LINEAGE = 'sample';

export async function openSampleStore(backend: StoreBackend, keys: string): Promise<StateStore> {
  return openStateStore({ backend, keyring: await openKeyFolder(keys), ...STORE_LOG_OPTIONS });
}

export async function writeFinishedRun(store: StateStore): Promise<void> {
  await store.slots.describe(WORKSPACE, { object: OBJECT });
  await store.namesakes.note(WORKSPACE, OBJECT);
  await finishApply(store, FINISHED_RUN, await startApply(store, FINISHED_RUN, 1));
  await queueInventory(store);
}

async function queueInventory({ inventory, contents }: StateStore): Promise<void> {
  const keep = (text: string) => contents.keep(WORKSPACE, bytesOf(text));
  const entry = { id: FINISHED_RUN, sequence: 1, runName: 'first', at: new Date().toISOString() };
  const latest = { run: FINISHED_RUN, entries: await keep('entries') };
  await inventory.append(WORKSPACE, { ...entry, body: await keep('body') }, latest);
  await inventory.recordAttempt(WORKSPACE, { sequence: 1, failure: 'HTTP 503' });
}

export async function writeUnfinishedWork(store: StateStore): Promise<void> {
  await startApply(store, LIVE_RUN, 2);
  await store.slots.describe(LOCKED_WORKSPACE, { object: OBJECT });
  await store.namesakes.note(LOCKED_WORKSPACE, OBJECT);
  await store.slots.lock(LOCKED_WORKSPACE, { id: 'lock-1', info: '{}', user: 'admin', mayRepair: false });
  const state = await keepState(store, LOCKED_WORKSPACE, 7);
  await store.versions.addByUser(LOCKED_WORKSPACE, { lock: 'lock-1', user: 'admin' }, state);
}

async function keepState(store: StateStore, workspace: string, serial: number): Promise<NewState> {
  const text = JSON.stringify({ version: 4, lineage: LINEAGE, serial, resources: [] });
  const content = await store.contents.keep(workspace, bytesOf(text));
  const facts = { lineage: LINEAGE, serial, engineVersion: '1.5.7', bytes: content.bytes };
  return { content, facts, resourceCount: 0 };
}

/** Takes a run to the point where its apply has saved a state. @returns the digest of that state */
async function startApply(store: StateStore, run: string, serial: number): Promise<string> {
  const { runs, slots, operations, contents, versions } = store;
  await runs.pin(run, WORKSPACE, { variables: { serial } });
  await slots.grant(WORKSPACE, { run, turn: (await slots.slot(WORKSPACE)).turn, reconcile: false });
  await runs.putOnce(run, 'snapshot', { files: ['main.tf'] });
  await runs.putArtefact(run, 'plan', await contents.keep(WORKSPACE, bytesOf(`plan ${serial}`)));
  await passRunTask(store, run);
  await operations.prepare({ id: `${run}-plan-1`, run, kind: 'plan', spec: {}, hostId: 'h' });
  const id = `${run}-apply`;
  await operations.prepare({ id, run, kind: 'apply', spec: { parallelism: 10 }, hostId: 'h' });
  await runs.putOnce(run, 'permit', { planDigest: PLAN_DIGEST });
  const before = (await versions.newest(WORKSPACE))?.facts ?? { lineage: '', serial: 0 };
  await operations.begin(id, { ...before, nonce: 'n', runner: runner(), planDigest: PLAN_DIGEST });
  await operations.sync(id, {
    runner: runner(),
    step: 'applying',
    moves: [{ address: 'terraform_data.network', action: 'create', status: 'applying' }],
    log: Object.fromEntries(
      STORE_LOG_OPTIONS.streams.map((name) => [name, { offset: 0, text: `${name} of ${serial}\n` }]),
    ),
  });
  return (await versions.addTemp(WORKSPACE, id, await keepState(store, WORKSPACE, serial))).content.digest;
}

async function passRunTask({ tasks, contents }: StateStore, run: string): Promise<void> {
  const key = { run, id: 'post_plan-scan' };
  await tasks.call({ ...key, stage: 'post_plan', task: 'scan', timeoutMs: 600_000, maxRunMs: 3_600_000 });
  await tasks.acknowledge(key);
  const outcomes = await contents.keep(WORKSPACE, bytesOf('[{"outcome-id":"none"}]'));
  await tasks.callback(key, { status: 'passed', message: 'no findings', outcomes });
}

/** Makes the saved state final, and frees the workspace. */
export async function finishApply(store: StateStore, run: string, digest: string): Promise<void> {
  const id = `${run}-apply`;
  await store.versions.makeFinal(WORKSPACE, id, digest);
  await store.operations.end(id, { runner: runner(), result: { phase: 'applied' }, hasBegun: true });
  const { turn } = await store.slots.slot(WORKSPACE);
  await store.slots.release(WORKSPACE, { run, turn, decide: FREE });
  await store.runs.finish(run);
}

/** Everything in a sample, as today's code reads it. */
export async function readSampleStore(store: StateStore): Promise<object> {
  return {
    workspaces: await Promise.all([WORKSPACE, LOCKED_WORKSPACE].map((uid) => readWorkspace(store, uid))),
    runs: await Promise.all([FINISHED_RUN, LIVE_RUN].map((run) => readRun(store, run))),
    inventory: await readInventory(store),
  };
}

async function readInventory({ inventory, contents }: StateStore): Promise<object> {
  const state = await inventory.read(WORKSPACE);
  const blobs = [state.latest?.entries ?? [], state.next?.body ?? []].flat();
  return { ...state, blobs: await Promise.all(blobs.map((blob) => textOf(contents.read(WORKSPACE, blob)))) };
}

async function readWorkspace({ slots, namesakes, versions }: StateStore, uid: string): Promise<object> {
  const rows = await versions.list(uid);
  return {
    slot: await slots.slot(uid),
    earlierWorkspaces: await namesakes.before(uid, OBJECT),
    versions: rows,
    states: await Promise.all(rows.map((row) => textOf(versions.read(uid, row)))),
  };
}

async function readRun({ runs, operations, tasks, contents }: StateStore, run: string): Promise<object> {
  const [artefacts, taskRows] = [await runs.artefacts(run), await tasks.ofRun(run)];
  const blobs = [...artefacts, ...taskRows.flatMap(({ outcomes }) => outcomes ?? [])];
  const ids = (await operations.ofRun(run)).map(({ id }) => id);
  return {
    pin: await runs.pinOf(run),
    snapshot: await runs.once(run, 'snapshot'),
    permit: await runs.once(run, 'permit'),
    artefacts,
    tasks: taskRows,
    blobs: await Promise.all(blobs.map((blob) => textOf(contents.read(WORKSPACE, blob)))),
    operations: await Promise.all(ids.map((id) => operations.operation(id))),
    logs: await Promise.all(
      STORE_LOG_OPTIONS.streams.map((name) => textOf(operations.log(`${run}-apply`, name, 0))),
    ),
  };
}

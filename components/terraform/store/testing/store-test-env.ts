/** The test environment and helpers shared by the store suites. */
import { randomBytes, randomUUID } from 'node:crypto';
import { openKeyring, type Keyring } from '../../../../runtime/encryption/keyring.js';
import type { StoreBackend } from '../backend.js';
import type { BeginArguments } from '../operations.js';
import type { StoreRefused } from '../refused.js';
import { openStateStore, type StateStore } from '../state-store.js';
import type { SlotEnd } from '../slots.js';
import type { NewState } from '../versions.js';

/** Where a store under test keeps its data. */
export interface StoreLocation {
  /** Opens the backend again, as a new process would after this one has exited. */
  open(): Promise<StoreBackend>;
  /** Corrupts every blob, as a disk fault or an attacker would. */
  damageBlobs(): Promise<void>;
}

export const HOUR_MS = 60 * 60 * 1000;
const STREAMS = ['out', 'err'];
export const FREE = (): SlotEnd => ({ kind: 'free' });
export const RECOVERY = (): SlotEnd => ({ kind: 'recovery', reason: 'RunnerLost' });

export const createStoreKeyring = (keys: Record<string, Buffer>, active: string): Promise<Keyring> =>
  openKeyring({
    source: () =>
      Promise.resolve({
        active,
        ...Object.fromEntries(Object.entries(keys).map(([id, key]) => [id, key.toString('base64')])),
      }),
    onFault: () => undefined,
  });

export async function* bytesOf(text: string | Buffer): AsyncIterable<Uint8Array> {
  yield await Promise.resolve(Buffer.from(text));
}

export async function textOf(source: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of source) chunks.push(chunk);
  return Buffer.concat(chunks).toString('utf8');
}

export const reasonOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'done',
    (error: StoreRefused) => error.reason ?? error.name,
  );

interface Apply {
  run: string;
  apply: string;
  turn: number;
}

export const runner = (pid = 1): { hostId: string; bootId: string; pid: number; startTime: string } => ({
  hostId: 'h',
  bootId: 'b',
  pid,
  startTime: '1',
});
export const PLAN_DIGEST = 'd'.repeat(64);

/** A store with one workspace and a clock that tests can advance. */
export class StoreTestEnv {
  readonly keys = { k1: randomBytes(32) };
  place!: StoreLocation;
  keyring!: Keyring;
  store!: StateStore;
  workspace = '';
  now = new Date();

  /** Starts over with an empty store. */
  async reset(place: StoreLocation): Promise<void> {
    this.place = place;
    this.keyring = await createStoreKeyring(this.keys, 'k1');
    this.now = new Date();
    this.store = await this.open();
    this.workspace = randomUUID();
  }

  async open(): Promise<StateStore> {
    return openStateStore({
      backend: await this.place.open(),
      keyring: this.keyring,
      streams: STREAMS,
      maxLogBytes: 1024 ** 2,
      now: () => this.now,
    });
  }

  async reopen(): Promise<void> {
    await this.store.close();
    this.store = await this.open();
  }

  advanceClock(ms: number): void {
    this.now = new Date(this.now.getTime() + ms);
  }

  async stateOf(serial: number, text = `state ${serial}`, lineage = 'l'): Promise<NewState> {
    const content = await this.store.contents.keep(this.workspace, bytesOf(text));
    const facts = { lineage, serial, engineVersion: '1.0.0', bytes: content.bytes };
    return { content, facts, resourceCount: serial };
  }

  /** Creates a run that holds the slot and has an apply that is ready to start. */
  async preparedApply(): Promise<Apply> {
    const run = randomUUID();
    await this.store.runs.pin(run, this.workspace, {});
    const { turn } = await this.store.slots.slot(this.workspace);
    const granted = await this.store.slots.grant(this.workspace, { run, turn, reconcile: false });
    const [plan, apply] = [`${run}-plan-1`, `${run}-apply`];
    await this.store.operations.prepare({ id: plan, run, kind: 'plan', spec: {}, hostId: 'h' });
    await this.store.operations.prepare({ id: apply, run, kind: 'apply', spec: {}, hostId: 'h' });
    await this.store.runs.putOnce(run, 'permit', { planDigest: PLAN_DIGEST });
    return { run, apply, turn: granted.turn };
  }

  async beginOf(nonce = 'n'): Promise<BeginArguments> {
    const newest = await this.store.versions.newest(this.workspace);
    const { lineage = '', serial = 0 } = newest?.facts ?? {};
    return { nonce, runner: runner(), lineage, serial, planDigest: PLAN_DIGEST };
  }

  async startedApply(): Promise<Apply> {
    const prepared = await this.preparedApply();
    await this.store.operations.begin(prepared.apply, await this.beginOf());
    return prepared;
  }
}

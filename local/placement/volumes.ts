/**
 * The simulated storage of one managed cluster. A volume is a log of numbered lines that its application writes.
 * Promoting the peer's replica yields only the lines that have been replicated to it.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../api/core/errors.js';
import type { SimSettingsHolder } from './settings.js';

/** The metadata of an image. Stored in `state.json`. */
export interface SimImageState {
  id: string;
  role: 'primary' | 'secondary';
  /** The replication interval in milliseconds, before `timeScale` is applied. Null if the image is not replicated. */
  mirrorEvery: number | null;
  /** When the data that the peer has was captured. */
  lastSync: string | null;
  lastSyncBytes: number;
  /** For a secondary: the peer has everything in this copy, or this copy has everything that the peer had. */
  inSync: boolean;
  /** For a secondary: when it started to discard its own content and copy the peer's. */
  resyncSince: number | null;
  resyncAsked: boolean;
  /** Why the last exchange with the peer failed. */
  problem: string | null;
}

/** The state that a peer reports for its copy. */
export interface SimPeerState {
  role: 'primary' | 'secondary';
  length: number;
  digest: string;
}

const digestOf = (content: Buffer): string => createHash('sha256').update(content).digest('hex');
const isShared = (id: string): boolean => id.startsWith('metro.');
const TICK_MS = 50;
const PEER_TIMEOUT_MS = 2000;

export interface SimStorageOptions {
  cluster: string;
  folder: string;
  /** Directory of the images that both clusters share (Metro). */
  shared: string;
  peer: string;
  settings: SimSettingsHolder;
  log: (line: string) => void;
  /** Called with an image's ID after a change that the agents need to see. */
  onChange: (id: string) => void;
}

/** Stores images on disk, so that they outlive the process. */
export class SimStorage {
  readonly #options: SimStorageOptions;
  readonly #images = new Map<string, SimImageState>();
  readonly #lastTry = new Map<string, number>();
  /** Serializes the operations on each image. */
  readonly #locks = new Map<string, Promise<unknown>>();

  private constructor(options: SimStorageOptions) {
    this.#options = options;
  }

  /** Loads the images in the directory. */
  static async open(options: SimStorageOptions): Promise<SimStorage> {
    const storage = new SimStorage(options);
    await mkdir(join(options.folder, 'journal'), { recursive: true });
    await mkdir(options.shared, { recursive: true });
    for (const id of await readdir(options.folder)) {
      const file = join(options.folder, id, 'state.json');
      if (existsSync(file))
        storage.#images.set(id, JSON.parse(await readFile(file, 'utf8')) as SimImageState);
    }
    return storage;
  }

  get(id: string): Readonly<SimImageState> | undefined {
    return isShared(id) && existsSync(this.#logOf(id)) ? sharedImage(id) : this.#images.get(id);
  }

  /** All lines of an image. */
  async content(id: string): Promise<Buffer> {
    return existsSync(this.#logOf(id)) ? readFile(this.#logOf(id)) : Buffer.alloc(0);
  }

  /** All lines of an image, including the writes that are in progress. */
  capture(id: string): Promise<Buffer> {
    return this.#locked(id, () => this.content(id));
  }

  /** Replaces the content of an image. Returns false if the image does not exist. */
  overwrite(id: string, content: Buffer): Promise<boolean> {
    return this.#locked(id, async () => {
      const image = this.#images.get(id);
      if (image !== undefined) await this.#save(image, content);
      return image !== undefined;
    });
  }

  /** Creates an empty volume. */
  create(id: string): Promise<void> {
    return this.#locked(id, async () => {
      if (this.get(id) !== undefined) return;
      if (isShared(id)) await appendFile(this.#logOf(id), '');
      else await this.#save({ ...initialState(id), role: 'primary' }, Buffer.alloc(0));
    });
  }

  /**
   * Appends the next line if the volume is writable on this cluster. Every line is also kept permanently in the
   * journal, which represents the writes that were acknowledged to the application's users.
   */
  append(id: string): Promise<boolean> {
    return this.#locked(id, async () => {
      const { cluster, shared, folder } = this.#options;
      if (
        isShared(id)
          ? existsSync(join(shared, `fenced-${cluster}`))
          : this.#images.get(id)?.role !== 'primary'
      )
        return false;
      if (this.get(id) === undefined) return false;
      const line = `${(await lastNumber(this.#logOf(id))) + 1} ${cluster} ${Date.now()}\n`;
      await appendFile(this.#logOf(id), line);
      await appendFile(join(folder, 'journal', id), line);
      return true;
    });
  }

  /**
   * Makes the image writable here. With `force`, does so even if the peer's copy is primary, which leaves two
   * primaries.
   */
  promote(id: string, force: boolean): Promise<string | undefined> {
    return this.#locked(id, async () => {
      if (isShared(id))
        return this.get(id) === undefined ? `image ${id} does not exist on this cluster` : undefined;
      const image = this.#images.get(id);
      if (image === undefined) return `image ${id} does not exist on this cluster`;
      if (image.role === 'primary') return undefined;
      if (!force && (await this.#askPeer(id).catch(() => undefined))?.role === 'primary')
        return `the copy of ${id} at the peer is primary`;
      // A copy that is still resyncing is promoted as it is.
      const promoted = { role: 'primary', inSync: false, resyncSince: null, resyncAsked: false } as const;
      // Ramen clears a secondary's last sync time (vrg_volrep.go), because it does not cover what is written from now
      // on.
      await this.#save({ ...image, ...promoted, lastSync: null });
      return undefined;
    });
  }

  /**
   * Makes the image read-only and sends the peer the data that it lacks. With `resync`, discards that data instead and
   * copies the peer's content.
   */
  demote(id: string, resync: boolean): Promise<void> {
    return this.#change(id, (image) => {
      const demoted: SimImageState =
        image.role === 'secondary' ? image : { ...image, role: 'secondary', inSync: false, problem: null };
      return resync && !demoted.inSync ? { ...demoted, resyncAsked: true } : demoted;
    });
  }

  /** Starts replicating the image to the peer. */
  mirror(id: string, everyMs: number): Promise<void> {
    return this.#change(id, (image) => ({ ...image, mirrorEvery: everyMs }));
  }

  /** Stops replication and deletes the peer's copy. */
  async stopMirror(id: string): Promise<void> {
    await this.#change(id, (image) => ({ ...image, mirrorEvery: null, lastSync: null }));
    if (isShared(id)) return;
    await this.#peer(`/storage/${id}`, { method: 'DELETE' }).catch((error: unknown) =>
      this.#options.log(`cannot delete the peer's copy of ${id}: ${errorMessage(error)}`),
    );
  }

  remove(id: string): Promise<void> {
    return this.#locked(id, async () => {
      this.#images.delete(id);
      await rm(isShared(id) ? this.#logOf(id) : join(this.#options.folder, id), {
        recursive: true,
        force: true,
      });
      this.#options.onChange(id);
    });
  }

  /** Fences a cluster off from the shared storage, or unfences it. */
  async fence(cluster: string, isFenced: boolean): Promise<void> {
    const mark = join(this.#options.shared, `fenced-${cluster}`);
    if (isFenced) await writeFile(mark, '');
    else await rm(mark, { force: true });
  }

  /** Returns an image's state to the peer, or undefined if the image does not exist. */
  async describeForPeer(id: string): Promise<SimPeerState | undefined> {
    const image = this.#images.get(id);
    if (image === undefined) return undefined;
    const content = await this.content(id);
    return { role: image.role, length: content.length, digest: digestOf(content) };
  }

  /** Appends data from the peer. Returns false if the data does not continue the local content. */
  receive(id: string, from: number, data: Buffer): Promise<boolean> {
    return this.#locked(id, async () => {
      const image = this.#images.get(id) ?? { ...initialState(id), role: 'secondary' as const };
      const content = await this.content(id);
      if (image.role === 'primary' || content.length !== from) return false;
      await this.#save(
        { ...image, inSync: true, resyncAsked: false, resyncSince: null },
        Buffer.concat([content, data]),
      );
      return true;
    });
  }

  /** Deletes the local copy after the peer has stopped replication, unless this copy is primary. */
  async removeReplica(id: string): Promise<void> {
    if (this.#images.get(id)?.role === 'secondary') await this.remove(id);
  }

  /** Replicates, drains and resyncs until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await Promise.all([...this.#images.keys()].map((id) => this.#locked(id, () => this.#sync(id))));
      await new Promise((resolve) => setTimeout(resolve, TICK_MS));
    }
  }

  async #sync(id: string): Promise<void> {
    const image = this.#images.get(id);
    if (image === undefined) return;
    const every =
      image.role === 'primary'
        ? image.mirrorEvery === null
          ? undefined
          : Math.max(image.mirrorEvery * this.#options.settings.now.timeScale, TICK_MS)
        : image.inSync
          ? undefined
          : TICK_MS * 4;
    if (every === undefined || Date.now() - (this.#lastTry.get(id) ?? 0) < every) return;
    this.#lastTry.set(id, Date.now());
    try {
      await (image.role === 'secondary' && image.resyncAsked ? this.#pull(image) : this.#push(image));
    } catch (error) {
      await this.#save({ ...image, problem: errorMessage(error) });
    }
  }

  /** Sends the peer what it lacks. */
  async #push(image: SimImageState): Promise<void> {
    const { id } = image;
    const taken = new Date().toISOString().replace(/\.\d+Z/, 'Z');
    const content = await this.content(id);
    const peer = await this.#askPeer(id);
    if (peer?.role === 'primary') throw new Error('the copy at the peer is primary: split brain');
    const from = peer?.length ?? 0;
    if (from > content.length || (peer !== undefined && digestOf(content.subarray(0, from)) !== peer.digest))
      throw new Error('the copy at the peer has diverged and must resync');
    const data = content.subarray(from);
    const sent = await this.#peer(`/storage/${id}?from=${from}`, {
      method: 'POST',
      body: new Uint8Array(data),
    });
    if (!sent.ok) throw new Error(`the peer returned ${sent.status}`);
    await this.#save({
      ...image,
      lastSync: taken,
      lastSyncBytes: data.length,
      inSync: image.role === 'secondary',
      problem: null,
    });
  }

  /** Copies the peer's content. During the resync, the local copy is incomplete. */
  async #pull(image: SimImageState): Promise<void> {
    const response = await this.#peer(`/storage/${image.id}/content`, {});
    if (!response.ok) throw new Error(`the peer has no image ${image.id}`);
    const content = Buffer.from(await response.arrayBuffer());
    const since = image.resyncSince ?? Date.now();
    if (Date.now() - since < this.#options.settings.now.resyncDelay) {
      const half = content.subarray(0, content.lastIndexOf('\n', content.length / 2) + 1);
      await this.#save({ ...image, resyncSince: since, problem: null }, half);
      return;
    }
    await this.#save(
      { ...image, inSync: true, resyncAsked: false, resyncSince: null, problem: null },
      content,
    );
  }

  async #askPeer(id: string): Promise<SimPeerState | undefined> {
    const response = await this.#peer(`/storage/${id}`, {});
    if (response.status === 404) return undefined;
    if (!response.ok) throw new Error(`the peer returned ${response.status}`);
    return (await response.json()) as SimPeerState;
  }

  async #peer(path: string, request: RequestInit): Promise<Response> {
    const { peer, settings } = this.#options;
    if (settings.now.storagePartition) throw new Error('the peer cannot be reached');
    return fetch(`${peer}${path}`, { ...request, signal: AbortSignal.timeout(PEER_TIMEOUT_MS) }).catch(
      (error: unknown) => {
        throw new Error('the peer cannot be reached', { cause: error });
      },
    );
  }

  #change(id: string, next: (image: SimImageState) => SimImageState): Promise<void> {
    if (isShared(id)) return Promise.resolve();
    return this.#locked(id, async () => {
      const image = this.#images.get(id);
      if (image === undefined) return;
      const changed = next(image);
      if (changed === image || JSON.stringify(changed) === JSON.stringify(image)) return;
      await this.#save(changed);
    });
  }

  /** Writes the content first, so that a reader of the state always finds the matching content. */
  async #save(image: SimImageState, content?: Buffer): Promise<void> {
    const folder = join(this.#options.folder, image.id);
    const before = this.#images.get(image.id);
    await mkdir(folder, { recursive: true });
    if (content !== undefined) await writeAtomically(join(folder, 'log'), content);
    const text = JSON.stringify(image);
    if (before !== undefined && text === JSON.stringify(before)) return;
    this.#images.set(image.id, image);
    await writeAtomically(join(folder, 'state.json'), text);
    this.#options.onChange(image.id);
  }

  #logOf(id: string): string {
    return isShared(id) ? join(this.#options.shared, id) : join(this.#options.folder, id, 'log');
  }

  async #locked<T>(id: string, work: () => Promise<T>): Promise<T> {
    const before = this.#locks.get(id) ?? Promise.resolve();
    const mine = before.then(work, work);
    this.#locks.set(
      id,
      mine.catch(() => undefined),
    );
    return mine;
  }
}

const initialState = (id: string): Omit<SimImageState, 'role'> => ({
  id,
  mirrorEvery: null,
  lastSync: null,
  lastSyncBytes: 0,
  inSync: false,
  resyncSince: null,
  resyncAsked: false,
  problem: null,
});

/** A shared image has a single copy, which is always in sync. */
const sharedImage = (id: string): SimImageState => ({
  ...initialState(id),
  role: 'primary',
  lastSync: new Date().toISOString().replace(/\.\d+Z/, 'Z'),
  inSync: true,
});

/** Longer than any line. */
const TAIL_BYTES = 128;

/** Returns the number of the last line of a log, or 0 if the log is empty. */
async function lastNumber(file: string): Promise<number> {
  const log = await open(file, 'r').catch(() => undefined);
  if (log === undefined) return 0;
  try {
    const { size } = await log.stat();
    const tail = Buffer.alloc(Math.min(size, TAIL_BYTES));
    await log.read(tail, 0, tail.length, size - tail.length);
    return Number.parseInt(tail.toString('utf8').trimEnd().split('\n').at(-1) ?? '', 10) || 0;
  } finally {
    await log.close();
  }
}

async function writeAtomically(file: string, content: string | Buffer): Promise<void> {
  await writeFile(`${file}.tmp`, content);
  await rename(`${file}.tmp`, file);
}

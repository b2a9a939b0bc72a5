/**
 * The storage of one managed cluster. A volume is a log of numbered lines that its application writes. What has come to the
 * copy at the peer is what somebody gets who promotes that copy: no more.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../api/core/errors.js';
import type { KnobBoard } from './knobs.js';

/** What is known of an image beside its content. */
export interface ImageState {
  id: string;
  role: 'primary' | 'secondary';
  /** Whether the peer is to have a copy, and how often it gets what is new: milliseconds before `timeScale`. */
  mirrorEvery: number | null;
  /** When what the peer has was taken. */
  lastSync: string | null;
  lastSyncBytes: number;
  /** Secondary: the peer has all that is in this copy, or this copy has all that the peer had. */
  inSync: boolean;
  /** Secondary: it discards its own content and copies that of the peer. Time when it began. */
  resyncSince: number | null;
  resyncAsked: boolean;
  /** Why the last exchange with the peer came to nothing. */
  problem: string | null;
}

/** What a peer says of its copy. */
export interface PeerState {
  role: 'primary' | 'secondary';
  length: number;
  digest: string;
}

const digestOf = (content: Buffer): string => createHash('sha256').update(content).digest('hex');
const isShared = (id: string): boolean => id.startsWith('metro.');
const TICK_MS = 50;
const PEER_TIMEOUT_MS = 2000;

/** What a storage is made of. */
export interface StorageOptions {
  cluster: string;
  folder: string;
  /** What both clusters write (Metro). */
  shared: string;
  peer: string;
  knobs: KnobBoard;
  log: (line: string) => void;
  /** Called with an image when something changed that agents look at. */
  onChange: (id: string) => void;
}

/** Images on disk: they outlive the process. */
export class Storage {
  readonly #options: StorageOptions;
  readonly #images = new Map<string, ImageState>();
  readonly #lastTry = new Map<string, number>();
  /** One thing at a time is done with an image. */
  readonly #locks = new Map<string, Promise<unknown>>();

  private constructor(options: StorageOptions) {
    this.#options = options;
  }

  /** Opens what is in the folder. */
  static async open(options: StorageOptions): Promise<Storage> {
    const storage = new Storage(options);
    await mkdir(join(options.folder, 'journal'), { recursive: true });
    await mkdir(options.shared, { recursive: true });
    for (const id of await readdir(options.folder)) {
      const file = join(options.folder, id, 'state.json');
      if (existsSync(file)) storage.#images.set(id, JSON.parse(await readFile(file, 'utf8')) as ImageState);
    }
    return storage;
  }

  get(id: string): Readonly<ImageState> | undefined {
    return isShared(id) && existsSync(this.#logOf(id)) ? sharedImage(id) : this.#images.get(id);
  }

  /** All lines of an image. */
  async content(id: string): Promise<Buffer> {
    return existsSync(this.#logOf(id)) ? readFile(this.#logOf(id)) : Buffer.alloc(0);
  }

  /** A new, empty volume. */
  create(id: string): Promise<void> {
    return this.#locked(id, async () => {
      if (this.get(id) !== undefined) return;
      if (isShared(id)) await appendFile(this.#logOf(id), '');
      else await this.#save({ ...fresh(id), role: 'primary' }, Buffer.alloc(0));
    });
  }

  /**
   * Writes the next line, if the volume may be written here. Every line that was written is in the journal for ever: that is
   * what the application's users were told is saved.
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

  /** Writable here. By force also where the peer's copy is primary: then there are two. */
  promote(id: string, force: boolean): Promise<string | undefined> {
    return this.#locked(id, async () => {
      if (isShared(id)) return this.get(id) === undefined ? `there is no image ${id} here` : undefined;
      const image = this.#images.get(id);
      if (image === undefined) return `there is no image ${id} here`;
      if (image.role === 'primary') return undefined;
      if (!force && (await this.#askPeer(id).catch(() => undefined))?.role === 'primary')
        return `the copy of ${id} at the peer is primary`;
      // A copy that was still being made is promoted as it is.
      const promoted = { role: 'primary', inSync: false, resyncSince: null, resyncAsked: false } as const;
      // Ramen forgets the time of a secondary's last sync (vrg_volrep.go): it says nothing of what is written from now on.
      await this.#save({ ...image, ...promoted, lastSync: null });
      return undefined;
    });
  }

  /**
   * Not writable any more. What the peer lacks is sent there; with `resync` the content that the peer lacks is discarded
   * instead, and what the peer has is copied.
   */
  demote(id: string, resync: boolean): Promise<void> {
    return this.#change(id, (image) => {
      const demoted: ImageState =
        image.role === 'secondary' ? image : { ...image, role: 'secondary', inSync: false, problem: null };
      return resync && !demoted.inSync ? { ...demoted, resyncAsked: true } : demoted;
    });
  }

  /** The peer gets a copy from now on. */
  mirror(id: string, everyMs: number): Promise<void> {
    return this.#change(id, (image) => ({ ...image, mirrorEvery: everyMs }));
  }

  /** Replication ends, and with it the copy at the peer. */
  async stopMirror(id: string): Promise<void> {
    await this.#change(id, (image) => ({ ...image, mirrorEvery: null, lastSync: null }));
    if (isShared(id)) return;
    await this.#peer(`/storage/${id}`, { method: 'DELETE' }).catch((error: unknown) =>
      this.#options.log(`the copy of ${id} at the peer stays: ${errorMessage(error)}`),
    );
  }

  /** Deletes an image for good. */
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

  /** Fences a cluster off what both write, or lets it write again. */
  async fence(cluster: string, isFenced: boolean): Promise<void> {
    const mark = join(this.#options.shared, `fenced-${cluster}`);
    if (isFenced) await writeFile(mark, '');
    else await rm(mark, { force: true });
  }

  /** What is asked of this storage by the peer. @returns undefined where there is no such image */
  async answerPeer(id: string): Promise<PeerState | undefined> {
    const image = this.#images.get(id);
    if (image === undefined) return undefined;
    const content = await this.content(id);
    return { role: image.role, length: content.length, digest: digestOf(content) };
  }

  /** Takes in what the peer sends. @returns false when it does not continue what is here */
  receive(id: string, from: number, data: Buffer): Promise<boolean> {
    return this.#locked(id, async () => {
      const image = this.#images.get(id) ?? { ...fresh(id), role: 'secondary' as const };
      const content = await this.content(id);
      if (image.role === 'primary' || content.length !== from) return false;
      await this.#save(
        { ...image, inSync: true, resyncAsked: false, resyncSince: null },
        Buffer.concat([content, data]),
      );
      return true;
    });
  }

  /** The peer ends replication: its copy here goes, unless it is written here. */
  async forget(id: string): Promise<void> {
    if (this.#images.get(id)?.role === 'secondary') await this.remove(id);
  }

  /** Replicates, drains and resyncs until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await Promise.all([...this.#images.keys()].map((id) => this.#locked(id, () => this.#look(id))));
      await new Promise((resolve) => setTimeout(resolve, TICK_MS));
    }
  }

  async #look(id: string): Promise<void> {
    const image = this.#images.get(id);
    if (image === undefined) return;
    const every =
      image.role === 'primary'
        ? image.mirrorEvery === null
          ? undefined
          : Math.max(image.mirrorEvery * this.#options.knobs.now.timeScale, TICK_MS)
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
  async #push(image: ImageState): Promise<void> {
    const { id } = image;
    const taken = new Date().toISOString().replace(/\.\d+Z/, 'Z');
    const content = await this.content(id);
    const peer = await this.#askPeer(id);
    if (peer?.role === 'primary') throw new Error('the copy at the peer is primary: split');
    const from = peer?.length ?? 0;
    if (from > content.length || (peer !== undefined && digestOf(content.subarray(0, from)) !== peer.digest))
      throw new Error('the copy at the peer is of another history: it must resync');
    const data = content.subarray(from);
    const sent = await this.#peer(`/storage/${id}?from=${from}`, {
      method: 'POST',
      body: new Uint8Array(data),
    });
    if (!sent.ok) throw new Error(`the peer answered ${sent.status}`);
    await this.#save({
      ...image,
      lastSync: taken,
      lastSyncBytes: data.length,
      inSync: image.role === 'secondary',
      problem: null,
    });
  }

  /** Copies what the peer has; on the way there is less here than before and than there. */
  async #pull(image: ImageState): Promise<void> {
    const answer = await this.#peer(`/storage/${image.id}/content`, {});
    if (!answer.ok) throw new Error(`the peer has no image ${image.id}`);
    const content = Buffer.from(await answer.arrayBuffer());
    const since = image.resyncSince ?? Date.now();
    if (Date.now() - since < this.#options.knobs.now.resyncDelay) {
      const half = content.subarray(0, content.lastIndexOf('\n', content.length / 2) + 1);
      await this.#save({ ...image, resyncSince: since, problem: null }, half);
      return;
    }
    await this.#save(
      { ...image, inSync: true, resyncAsked: false, resyncSince: null, problem: null },
      content,
    );
  }

  async #askPeer(id: string): Promise<PeerState | undefined> {
    const answer = await this.#peer(`/storage/${id}`, {});
    if (answer.status === 404) return undefined;
    if (!answer.ok) throw new Error(`the peer answered ${answer.status}`);
    return (await answer.json()) as PeerState;
  }

  async #peer(path: string, request: RequestInit): Promise<Response> {
    const { peer, knobs } = this.#options;
    if (knobs.now.storagePartition) throw new Error('the peer cannot be reached');
    return fetch(`${peer}${path}`, { ...request, signal: AbortSignal.timeout(PEER_TIMEOUT_MS) }).catch(
      (error: unknown) => {
        throw new Error('the peer cannot be reached', { cause: error });
      },
    );
  }

  #change(id: string, next: (image: ImageState) => ImageState): Promise<void> {
    if (isShared(id)) return Promise.resolve();
    return this.#locked(id, async () => {
      const image = this.#images.get(id);
      if (image === undefined) return;
      const changed = next(image);
      if (changed === image || JSON.stringify(changed) === JSON.stringify(image)) return;
      await this.#save(changed);
    });
  }

  /** Writes the content first: whoever finds the state finds the content that belongs to it. */
  async #save(image: ImageState, content?: Buffer): Promise<void> {
    const folder = join(this.#options.folder, image.id);
    const before = this.#images.get(image.id);
    await mkdir(folder, { recursive: true });
    if (content !== undefined) await writeWhole(join(folder, 'log'), content);
    const text = JSON.stringify(image);
    if (before !== undefined && text === JSON.stringify(before)) return;
    this.#images.set(image.id, image);
    await writeWhole(join(folder, 'state.json'), text);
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

const fresh = (id: string): Omit<ImageState, 'role'> => ({
  id,
  mirrorEvery: null,
  lastSync: null,
  lastSyncBytes: 0,
  inSync: false,
  resyncSince: null,
  resyncAsked: false,
  problem: null,
});

/** What both clusters write has one copy, which is always in sync. */
const sharedImage = (id: string): ImageState => ({
  ...fresh(id),
  role: 'primary',
  lastSync: new Date().toISOString().replace(/\.\d+Z/, 'Z'),
  inSync: true,
});

/** Longer than any line. */
const TAIL_BYTES = 128;

/** Number of the last line of a log; 0 of an empty one. */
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

async function writeWhole(file: string, content: string | Buffer): Promise<void> {
  await writeFile(`${file}.tmp`, content);
  await rename(`${file}.tmp`, file);
}

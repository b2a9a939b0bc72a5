/**
 * Simulates VolSync's ReplicationDestinations and movers with Ramen's default copy method, Direct: a sync writes into
 * the destination's claim and takes a snapshot when it is complete. Only the latest snapshot is kept.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SimSettingsHolder } from '../settings.js';
import type { SimStorage } from '../volumes.js';

const PEER_TIMEOUT_MS = 2000;

export interface ClaimName {
  namespace: string;
  name: string;
}

/** A ReplicationDestination. */
export interface SimDestination extends ClaimName {
  /** The UID of its VRG. */
  owner: string;
  image: string;
  keyDigest: string;
  isPaused: boolean;
  snapshot?: { takenAt: number; content: string };
}

/** What a source sends in one sync. */
export interface SimTransfer extends ClaimName {
  keyDigest: string;
  /** Absent with Submariner, which finds the destination by its name. */
  address?: string;
  takenAt: number;
  content: string;
  isInterrupted: boolean;
}

interface MoverOptions {
  cluster: string;
  folder: string;
  peer: string;
  storage: SimStorage;
  settings: SimSettingsHolder;
}

const digestOf = (key: string): string => createHash('sha256').update(key).digest('hex');
export const destinationFileOf = ({ namespace, name }: ClaimName): string => `${namespace}.${name}.json`;

/** Keeps destinations on disk. Its file operations are synchronous, so a sync and a pause never interleave. */
export class SimMover {
  readonly #options: MoverOptions;
  readonly #destinations = new Map<string, SimDestination>();
  /** By image, when its next scheduled sync is due. */
  readonly #due = new Map<string, number>();

  constructor(options: MoverOptions) {
    this.#options = options;
    mkdirSync(options.folder, { recursive: true });
    for (const file of readdirSync(options.folder).filter((name) => name.endsWith('.json')))
      this.#destinations.set(
        file,
        JSON.parse(readFileSync(join(options.folder, file), 'utf8')) as SimDestination,
      );
  }

  get(claim: ClaimName): SimDestination | undefined {
    return this.#destinations.get(destinationFileOf(claim));
  }

  listOwnedBy(owner: string | undefined): SimDestination[] {
    return [...this.#destinations.values()].filter((destination) => destination.owner === owner);
  }

  addressOf({ namespace, name }: ClaimName): string {
    return `${name}.${namespace}.${this.#options.cluster}.invalid`;
  }

  /** Creates or resumes a destination. */
  open({ namespace, name }: ClaimName, owner: string, image: string, key: string): void {
    const before = this.get({ namespace, name });
    const keyDigest = digestOf(key);
    const isSame = before?.owner === owner && before.image === image && before.keyDigest === keyDigest;
    if (isSame && !before.isPaused) return;
    this.#save({ ...before, namespace, name, owner, image, keyDigest, isPaused: false });
  }

  pause(destination: SimDestination): void {
    this.#save({ ...destination, isPaused: true });
  }

  /** Deletes a destination and its snapshot. */
  remove(claim: ClaimName): void {
    this.#destinations.delete(destinationFileOf(claim));
    rmSync(join(this.#options.folder, destinationFileOf(claim)), { force: true });
  }

  /** Whether an image's next sync is due. If so, schedules the one after it. */
  takeTurn(image: string, everyMs: number): boolean {
    const due = Math.min(this.#due.get(image) ?? 0, Date.now() + everyMs);
    const isDue = due <= Date.now();
    this.#due.set(image, isDue ? Date.now() + everyMs : due);
    return isDue;
  }

  /** Syncs an image to the peer. @returns when the data was read, or undefined if the sync did not complete */
  async send(claim: ClaimName, image: string, key: string, address?: string): Promise<string | undefined> {
    const { peer, storage, settings } = this.#options;
    if (settings.now.storagePartition || storage.get(image) === undefined) return undefined;
    const takenAt = Date.now();
    const transfer: SimTransfer = {
      ...claim,
      keyDigest: digestOf(key),
      address,
      takenAt,
      content: (await storage.capture(image)).toString(),
      isInterrupted: settings.now.syncInterrupted,
    };
    const response = await fetch(`${peer}/volsync`, {
      method: 'POST',
      body: JSON.stringify(transfer),
      signal: AbortSignal.timeout(PEER_TIMEOUT_MS),
    }).catch(() => undefined);
    await response?.body?.cancel();
    return response?.ok === true ? new Date(takenAt).toISOString().replace(/\.\d+Z/, 'Z') : undefined;
  }

  /** @returns whether the sync completed */
  async receive(transfer: SimTransfer): Promise<boolean> {
    const { storage, settings } = this.#options;
    const { keyDigest, address = this.addressOf(transfer), takenAt, content } = transfer;
    const destination = this.get(transfer);
    if (destination === undefined || destination.isPaused) return false;
    if (destination.keyDigest !== keyDigest || address !== this.addressOf(transfer)) return false;
    // A request that its sender gave up on may arrive after a later one.
    if (takenAt < (destination.snapshot?.takenAt ?? 0)) return false;
    if (transfer.isInterrupted || settings.now.syncInterrupted) {
      const half = content.slice(0, content.lastIndexOf('\n', content.length / 2) + 1);
      await storage.overwrite(destination.image, Buffer.from(half));
      return false;
    }
    this.#save({ ...destination, snapshot: { takenAt, content } });
    return storage.overwrite(destination.image, Buffer.from(content));
  }

  #save(destination: SimDestination): void {
    const file = join(this.#options.folder, destinationFileOf(destination));
    writeFileSync(`${file}.tmp`, JSON.stringify(destination));
    renameSync(`${file}.tmp`, file);
    this.#destinations.set(destinationFileOf(destination), destination);
  }
}

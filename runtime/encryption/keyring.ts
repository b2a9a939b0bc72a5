/** The keyring entry that names the key for encrypting new payloads. */
const ACTIVE = 'active';
const KEY_BYTES = 32;
const KEY_ID = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

export interface EncryptionKey {
  id: string;
  /** 32 bytes. */
  secret: Buffer;
}

/** A snapshot of a keyring. */
export interface EncryptionKeys {
  active: EncryptionKey;
  byId: ReadonlyMap<string, EncryptionKey>;
}

/** Reads a keyring's entries from a directory or a Secret. */
export type KeySource = () => Promise<Readonly<Record<string, string>>>;

/** Keys that can be rotated without a restart. */
export interface Keyring {
  /** The key for new payloads. */
  active(): Promise<EncryptionKey>;
  /** Finds a key by ID. Reloads the source once before treating the ID as unknown. */
  find(id: string): Promise<EncryptionKey | undefined>;
}

/** An unusable keyring. The message names the entry and the expected format. */
export class KeyringError extends Error {
  override name = 'KeyringError';
}

/**
 * Parses keyring entries. Each maps a key ID to 32 bytes in base64. The `active` entry holds the ID of the key used for
 * encryption, and is optional if there is only one key.
 *
 * @throws KeyringError
 */
export function parseEncryptionKeys(entries: Readonly<Record<string, string>>): EncryptionKeys {
  const byId = new Map<string, EncryptionKey>();
  for (const [id, value] of Object.entries(entries)) {
    if (id === ACTIVE) continue;
    if (!KEY_ID.test(id)) {
      throw new KeyringError(
        `invalid key id ${JSON.stringify(id)}: use at most 63 letters, digits, ".", "_" and "-"`,
      );
    }
    const secret = Buffer.from(value.trim(), 'base64');
    if (secret.length !== KEY_BYTES || secret.toString('base64') !== value.trim()) {
      throw new KeyringError(
        `key "${id}" is not ${KEY_BYTES} bytes in base64; generate one with: openssl rand -base64 ${KEY_BYTES}`,
      );
    }
    byId.set(id, { id, secret });
  }
  const ids = [...byId.keys()];
  const activeId = entries[ACTIVE]?.trim() ?? (ids.length === 1 ? ids[0] : undefined);
  if (activeId === undefined) {
    throw new KeyringError(
      ids.length === 0
        ? 'the keyring contains no keys'
        : `the entry "${ACTIVE}" must name one of ${ids.join(', ')}`,
    );
  }
  const active = byId.get(activeId);
  if (active === undefined) {
    throw new KeyringError(
      `"${ACTIVE}" refers to unknown key "${activeId}"; available keys: ${ids.join(', ') || 'none'}`,
    );
  }
  return { active, byId };
}

/**
 * Opens a keyring. It is reloaded when an unknown key is requested or when it is older than `maxAgeMs`. If a reload
 * fails, the last valid keys stay in use and `onFault` is called.
 *
 * @throws KeyringError if the initial load does not yield a usable keyring
 */
export async function openKeyring(options: {
  source: KeySource;
  /** Maximum age of the cached keys, in milliseconds (default 30 s). */
  maxAgeMs?: number;
  now?: () => number;
  onFault: (error: unknown) => void;
}): Promise<Keyring> {
  const { source, maxAgeMs = 30_000, now = Date.now, onFault } = options;
  let keys = parseEncryptionKeys(await source());
  let readAt = now();
  let reading: Promise<void> | undefined;

  const read = (): Promise<void> =>
    (reading ??= source()
      .then((entries) => {
        keys = parseEncryptionKeys(entries);
      })
      .catch(onFault)
      .finally(() => {
        readAt = now();
        reading = undefined;
      }));

  return {
    async active() {
      if (now() - readAt > maxAgeMs) await read();
      return keys.active;
    },
    async find(id) {
      if (!keys.byId.has(id)) await read();
      return keys.byId.get(id);
    },
  };
}

/** The CLI's client for the state versions that the server stores for one workspace. */
import { randomUUID } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import { STATES_PATH, type SlotView } from '../../../../api/terraform/run-pin.js';
import { CliError } from '../../core/cli-error.js';
import { requireServerSuccess, serverErrorMessage, type TfServerClient } from '../server/client.js';

/** A state version as listed by the server. */
export interface StateVersion {
  version: number;
  kind: string;
  digest: string;
  sizeBytes: number;
  serial: number;
  lineage: string;
  resourceCount: number;
  at: string;
  turn: number;
  by: unknown;
  rollbackOf?: number;
}

interface StoreOptions {
  replaceLineage?: boolean;
  adopt?: string;
}

const toQuery = ({ replaceLineage, adopt }: StoreOptions = {}): string =>
  `${replaceLineage === true ? '&replaceLineage' : ''}${adopt === undefined ? '' : `&adopt=${adopt}`}`;

export interface WorkspaceStateClient {
  slot(): Promise<SlotView>;
  /** Lists the versions, newest first. */
  versions(): Promise<StateVersion[]>;
  /** Returns the latest state or the given version. The buffer is empty if there is no state. */
  read(version?: number): Promise<Buffer>;
  /** Runs `work` while holding the workspace lock, and always releases the lock afterward. */
  withLock<T>(operation: string, work: (lock: string) => Promise<T>): Promise<T>;
  /** @param options.adopt the UID of the workspace that the state comes from */
  store(lock: string, bytes: Buffer, options?: StoreOptions): Promise<void>;
  rollBack(lock: string, version: number, options?: StoreOptions): Promise<StateVersion>;
  /** @param id if absent, removes any lock that is not held by a run */
  unlock(id: string | undefined): Promise<void>;
}

/** @param uid the workspace's uid */
export function createWorkspaceStateClient(
  client: Pick<TfServerClient, 'request'>,
  uid: string,
): WorkspaceStateClient {
  const path = `${STATES_PATH}/${uid}`;
  const unlock = async (id: string | undefined): Promise<void> => {
    requireServerSuccess(
      await client.request('UNLOCK', path, id === undefined ? undefined : { json: { ID: id } }),
    );
  };
  return {
    slot: async () =>
      requireServerSuccess(await client.request('GET', `${path}/slot`)).body as unknown as SlotView,
    async versions() {
      const { body } = requireServerSuccess(await client.request('GET', `${path}/versions`));
      const { versions } = body as { versions?: StateVersion[] };
      return (versions ?? []).toSorted((a, b) => b.version - a.version);
    },
    async read(version) {
      const response = requireServerSuccess(
        await client.request('GET', version === undefined ? path : `${path}/versions/${version}`),
      );
      return response.status === 204 ? Buffer.alloc(0) : response.bytes;
    },
    async withLock(operation, work) {
      const id = randomUUID();
      const info = {
        ID: id,
        Operation: operation,
        Info: 'drover tf state',
        Version: '',
        Path: '',
        Who: `${userInfo().username}@${hostname()}`,
        Created: new Date().toISOString(),
      };
      const lockResponse = await client.request('LOCK', path, { json: info });
      if (lockResponse.status === 423) {
        const { Who, Created, Operation, Info } = lockResponse.body;
        throw new CliError(
          `the state has been locked by ${[Who, Operation, Info].filter((word) => word !== '' && word !== undefined).join(', ')} since ${String(Created)}`,
          { hints: ['wait for the lock, or remove it if the engine has crashed: tf state unlock'] },
        );
      }
      requireServerSuccess(lockResponse);
      try {
        return await work(id);
      } finally {
        await unlock(id);
      }
    },
    async store(lock, bytes, options) {
      const response = await client.request('POST', `${path}?ID=${lock}${toQuery(options)}`, { bytes });
      if (response.status >= 300)
        throw new CliError(`the state was not stored: ${serverErrorMessage(response)}`);
    },
    async rollBack(lock, version, options) {
      const response = await client.request(
        'POST',
        `${path}/rollback?version=${version}&ID=${lock}${toQuery(options)}`,
      );
      return requireServerSuccess(response).body as unknown as StateVersion;
    },
    unlock,
  };
}

/** The CLI's client for the state versions that the server stores for one workspace. */
import { randomUUID } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import { STATES_PATH, type SlotView } from '../../../../api/terraform/run-pin.js';
import { CliError } from '../../core/cli-error.js';
import { good, messageOf, type ServerDesk } from '../server/ask.js';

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

export interface StateDesk {
  slot(): Promise<SlotView>;
  /** Lists the versions, newest first. */
  versions(): Promise<StateVersion[]>;
  /** Returns the latest state or the given version. The buffer is empty if there is no state. */
  read(version?: number): Promise<Buffer>;
  /** Runs `work` while holding the workspace lock, and always releases the lock afterward. */
  locked<T>(operation: string, work: (lock: string) => Promise<T>): Promise<T>;
  store(lock: string, bytes: Buffer): Promise<void>;
  rollBack(lock: string, version: number): Promise<StateVersion>;
  /** @param id if absent, removes any lock that is not held by a run */
  unlock(id: string | undefined): Promise<void>;
}

/** @param uid the workspace's uid */
export function createStateDesk(desk: Pick<ServerDesk, 'ask'>, uid: string): StateDesk {
  const path = `${STATES_PATH}/${uid}`;
  const unlock = async (id: string | undefined): Promise<void> => {
    good(await desk.ask('UNLOCK', path, id === undefined ? undefined : { json: { ID: id } }));
  };
  return {
    slot: async () => good(await desk.ask('GET', `${path}/slot`)).body as unknown as SlotView,
    async versions() {
      const { body } = good(await desk.ask('GET', `${path}/versions`));
      const { versions } = body as { versions?: StateVersion[] };
      return (versions ?? []).toSorted((a, b) => b.version - a.version);
    },
    async read(version) {
      const answer = good(
        await desk.ask('GET', version === undefined ? path : `${path}/versions/${version}`),
      );
      return answer.status === 204 ? Buffer.alloc(0) : answer.bytes;
    },
    async locked(operation, work) {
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
      const taken = await desk.ask('LOCK', path, { json: info });
      if (taken.status === 423) {
        const { Who, Created, Operation, Info } = taken.body;
        throw new CliError(
          `the state has been locked by ${[Who, Operation, Info].filter((word) => word !== '' && word !== undefined).join(', ')} since ${String(Created)}`,
          { hints: ['wait for the lock, or remove it if the engine has crashed: tf state unlock'] },
        );
      }
      good(taken);
      try {
        return await work(id);
      } finally {
        await unlock(id);
      }
    },
    async store(lock, bytes) {
      const answer = await desk.ask('POST', `${path}?ID=${lock}`, { bytes });
      if (answer.status >= 300) throw new CliError(`the state was not stored: ${messageOf(answer)}`);
    },
    async rollBack(lock, version) {
      const answer = await desk.ask('POST', `${path}/rollback?version=${version}&ID=${lock}`);
      return good(answer).body as unknown as StateVersion;
    },
    unlock,
  };
}

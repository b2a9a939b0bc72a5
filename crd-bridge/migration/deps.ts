import type { Migration } from '../../api/migration/schema.js';
import type { Informer } from '../../kube/informer.js';
import type { MigrationTokenKeys } from '../../activities/migration/shared/token-keys.js';
import type { Services } from '../core/services.js';
import type { MigrationLocks } from './locks.js';
import type { UsedRequests } from './used-requests.js';

/** Dependencies shared by the parts of the migration controller. */
export interface MigrationControllerDeps extends Services {
  migrations: Informer<Migration>;
  locks: MigrationLocks;
  usedRequests: UsedRequests;
  tokenKeys: () => Promise<MigrationTokenKeys>;
}

import type { Migration } from '../../api/migration/schema.js';
import type { Informer } from '../../kube/informer.js';
import type { VoucherKeys } from '../../components/migration/shared/voucher-keys.js';
import type { Services } from '../core/services.js';
import type { Locks } from './locks.js';

/** Dependencies shared by the parts of the migration controller. */
export interface MigrationDeps extends Services {
  migrations: Informer<Migration>;
  locks: Locks;
  voucherKeys: () => Promise<VoucherKeys>;
}

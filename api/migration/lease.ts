/**
 * Migration locks, stored as Leases (M2.2). The bridge acquires them, and the gateway reads them to find running
 * migrations.
 */
import { createHash } from 'node:crypto';
import { GROUP } from '../core/group.js';
import { HUB_KINDS, type HubObject } from './hub-kinds.js';
import { MIGRATION_MARK } from './names.js';

/** Identifies one epoch of one migration. */
export interface MigrationLockHolder {
  namespace: string;
  name: string;
  uid: string;
  epoch: number;
}

export type MigrationLease = HubObject & { spec?: { holderIdentity?: string } };

const HOLDER = `${GROUP}/holder`;
const RESOURCE = `${GROUP}/locks`;

/** The resource that every migration locks: its pair of hubs. */
export const hubPairResource = ({ from, to }: { from: string; to: string }): string => `pair ${from} ${to}`;

export const migrationLeaseName = (resource: string): string =>
  `drover-migration-${createHash('sha256').update(resource).digest('hex').slice(0, 16)}`;

/** Builds the Lease that locks a resource for a holder. */
export const buildMigrationLease = (
  resource: string,
  holder: MigrationLockHolder,
  namespace: string,
): MigrationLease => ({
  ...HUB_KINDS.lease,
  metadata: {
    namespace,
    name: migrationLeaseName(resource),
    labels: { [MIGRATION_MARK]: holder.uid },
    annotations: { [HOLDER]: `${holder.namespace}/${holder.name}`, [RESOURCE]: resource },
  },
  spec: { holderIdentity: `${holder.uid}/${holder.epoch}` },
});

/** Returns the holder of a Lease, and the two hubs if the Lease locks a pair. */
export function parseMigrationLease({ metadata, spec }: MigrationLease): {
  holder: MigrationLockHolder;
  pair?: { from: string; to: string };
} {
  const [namespace = '', name = ''] = (metadata.annotations?.[HOLDER] ?? '').split('/');
  const [uid = '', epoch] = (spec?.holderIdentity ?? '').split('/');
  const [kind, from = '', to = ''] = (metadata.annotations?.[RESOURCE] ?? '').split(' ');
  return {
    holder: { namespace, name, uid, epoch: Number(epoch) },
    ...(kind === 'pair' && { pair: { from, to } }),
  };
}

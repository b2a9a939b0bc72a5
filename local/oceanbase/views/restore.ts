/** Views of restores. */
import type { Context } from '../context.js';
import type { Restore } from '../model.js';
import { scnToDate } from '../sql/values.js';
import { defineView, toDate } from './view.js';
import type { Columns, View } from './view.js';

type RestoreRow = Restore & { ownerId: number };

/** A restore has one row in the sys tenant, and another in the restored tenant while that tenant exists. */
const listRestores = ({ cluster }: Context): RestoreRow[] =>
  cluster.restores.flatMap((restore) => {
    const { tenant } = restore;
    const owners = cluster.tenants.get(tenant.name) === tenant ? [1, tenant.id] : [1];
    return owners.map((ownerId) => ({ ...restore, ownerId }));
  });

const COMMON_COLUMNS: Columns<RestoreRow> = {
  TENANT_ID: ({ ownerId }) => ownerId,
  JOB_ID: ({ id }) => id,
  RESTORE_TENANT_NAME: ({ tenant }) => tenant.name,
  RESTORE_TENANT_ID: ({ tenant }) => tenant.id,
  BACKUP_TENANT_NAME: ({ origin }) => origin.tenant.name,
  BACKUP_TENANT_ID: ({ origin }) => origin.tenant.id,
  BACKUP_CLUSTER_NAME: ({ origin }) => origin.cluster.parameters.get('cluster'),
  BACKUP_DEST: ({ paths }) => paths.join(),
  RESTORE_OPTION: ({ options }) => options,
  RESTORE_SCN: ({ scn }) => scn,
  RESTORE_SCN_DISPLAY: ({ scn }) => scnToDate(scn),
  START_TIMESTAMP: ({ startedAt }) => toDate(startedAt),
  BACKUP_SET_LIST: ({ sets }) =>
    sets
      .map(({ path, id, type }) => `${path.replace(/\?.*/, '')}/backup_set_${id}_${type.toLowerCase()}`)
      .join(),
  BACKUP_PIECE_LIST: '',
  TOTAL_BYTES: null,
  TOTAL_BYTES_DISPLAY: null,
  FINISH_BYTES: null,
  FINISH_BYTES_DISPLAY: null,
  DESCRIPTION: ({ description }) => description,
};

const progress = defineView({
  name: 'oceanbase.CDB_OB_RESTORE_PROGRESS',
  label: 'list restores',
  items: (c) => listRestores(c).filter(({ status }) => status === 'RESTORING'),
  columns: {
    ...COMMON_COLUMNS,
    STATUS: ({ ownerId }) => (ownerId === 1 ? 'WAIT_TENANT_RESTORE_FINISH' : 'RESTORING'),
  },
});

const history = defineView({
  name: 'oceanbase.CDB_OB_RESTORE_HISTORY',
  label: 'list restores',
  items: (c) => listRestores(c).filter(({ status }) => status !== 'RESTORING'),
  columns: {
    ...COMMON_COLUMNS,
    STATUS: ({ status }) => status,
    FINISH_TIMESTAMP: ({ endedAt }) => toDate(endedAt),
    // 4.3.1.0, packed into one integer.
    BACKUP_CLUSTER_VERSION: 0x4_0003_01_00,
    LS_COUNT: 0,
    FINISH_LS_COUNT: 0,
    TABLET_COUNT: 0,
    FINISH_TABLET_COUNT: 0,
    COMMENT: ({ error }) => error?.message,
  },
});

export const RESTORE_VIEWS: View[] = [progress, history];

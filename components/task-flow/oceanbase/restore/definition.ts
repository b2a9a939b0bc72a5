import { builders, defineResource, Secret } from 'drover/operator';
import type { ReadContext } from 'drover/operator';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenantRestore } from '../kinds/restore.js';
import { MAX_RETRY } from '../relations.js';
import { requireRoleName, sameRule, violationUnless, warnIfMissing } from '../rules.js';
import { isReplayEnabled, validateRestoreSource, warnAboutRestoreSource } from './source.js';
import { activate, awaitRestore, readRestore, replayLog, startRestore } from './tasks.js';
import type { Warning } from '../warnings.js';

type Context = ReadContext<typeof OBTenantRestore>;
const { flow } = builders(OBTenantRestore);

const running = { on: 'RUNNING', tasks: [awaitRestore] } as const;
const isPrimary = ({ spec }: Context): boolean => spec.restoreRole.toUpperCase() === 'PRIMARY';
const replays = ({ spec }: Context): boolean => isReplayEnabled(spec.source, spec.restoreRole);

/** A list has a URI for each day of log, which would soon exceed the size of a status. */
function abbreviateList(list: string): string {
  const items = list.split(',');
  return items.length <= 3 ? list : [items[0], `(${items.length - 2} more)`, items.at(-1)].join();
}

export const restore = defineResource(OBTenantRestore, {
  initial: 'STARTING',
  idle: ['SUCCESSFUL'],
  terminal: ['FAILED', 'CANCELED'],
  reads: [Secret],
  lane: ({ spec }) => spec.targetCluster,
  maxRetry: MAX_RETRY,
  edits: {
    ...sameRule(
      'refused',
      'spec.targetCluster',
      'spec.targetTenant',
      'spec.restoreRole',
      'spec.restoreOption',
    ),
    ...sameRule(
      'refused',
      'spec.source.archiveSource',
      'spec.source.bakDataSource',
      'spec.source.sourceUri',
      'spec.source.until',
    ),
    ...sameRule(
      { rule: 'atCreation', advice: 'edit the OBTenant instead' },
      'spec.primaryTenant',
      'spec.source',
    ),
    'spec.source.cancel': { rule: 'applied', at: 'a restore in progress' },
  },
  admission: {
    validate: ({ restoreRole, restoreOption, source }) => [
      ...requireRoleName(restoreRole, 'spec.restoreRole'),
      ...violationUnless(
        /(^|&)pool_list=[^&]/.test(restoreOption),
        'spec.restoreOption',
        `is "${restoreOption}"; it must have pool_list=POOL`,
      ),
      ...validateRestoreSource(source, 'spec.source'),
    ],
    warn: async (c): Promise<Warning[]> => [
      ...(await warnIfMissing(c, OBCluster, 'spec.targetCluster', c.spec.targetCluster)),
      ...warnAboutRestoreSource(c.spec.source, c.spec.restoreRole, 'spec.source'),
    ],
  },
  async observe(c) {
    // The record of a finished restore must outlive the database.
    const job = c.object.status?.restoreProgress?.finish_timestamp ? undefined : (await readRestore(c)).job;
    if (job === undefined) return { facts: undefined };
    const lists = {
      backup_set_list: abbreviateList(job.backup_set_list),
      backup_piece_list: abbreviateList(job.backup_piece_list),
    };
    return { facts: undefined, status: { restoreProgress: { ...job, ...lists } } };
  },
  select: () => 'SUCCESSFUL',
  flows: [
    flow('start restore', { on: 'STARTING', to: 'RUNNING', tasks: [startRestore] }),
    flow('wait to activate', { ...running, when: isPrimary, to: 'ACTIVATING' }),
    flow('wait to replay', { ...running, when: replays, to: 'REPLAYING' }),
    flow('wait for restore', running),
    flow('restore as primary', { on: 'ACTIVATING', tasks: [activate] }),
    flow('restore as standby', { on: 'REPLAYING', tasks: [replayLog] }),
  ],
});

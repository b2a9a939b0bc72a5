import type { EditRule, EditRules } from 'drover/operator';
import type { OBTenantBackupPolicy } from '../kinds/backup.js';
import { sameRule, UNUSED_FIELD } from '../rules.js';
import type { SettingChanges } from './state.js';

type Policy = typeof OBTenantBackupPolicy;
type Facts = { changes: SettingChanges };

const advice = 'revert it, or delete the policy and create it again';

/** Once a policy has reached its tenant, nothing else would stop that tenant's archiving. */
const TARGET: EditRule<Policy, Facts> = { rule: 'refused', when: (status) => Boolean(status?.tenantName) };

export const edits: EditRules<Policy, Facts> = {
  ...sameRule(TARGET, 'spec.obClusterName', 'spec.tenantCRName', 'spec.tenantName'),
  ...sameRule('applied', 'spec.tenantSecret', 'spec.suspend', 'spec.dataBackup', 'spec.dataClean'),
  ...sameRule(
    { rule: 'applied', at: 'the next backup' },
    'spec.jobKeepWindow',
    'spec.dataBackup.fullCrontab',
    'spec.dataBackup.incrementalCrontab',
  ),
  'spec.dataClean.name': UNUSED_FIELD,
  'spec.logArchive': {
    rule: 'atCreation',
    advice,
    matches: ({ spec, facts }) => (spec.suspend ? undefined : facts.changes.archive === undefined),
  },
  'spec.logArchive.concurrency': 'applied',
  // The database does not reveal its access key.
  'spec.logArchive.destination.ossAccessSecret': { rule: 'atCreation', advice, clearsReady: true },
  'spec.dataBackup.destination.ossAccessSecret': {
    rule: 'atCreation',
    advice,
    clearsReady: true,
    // A new path or accessId sets the whole destination again.
    matches: ({ facts }) => (facts.changes.data === undefined ? undefined : true),
    allows: (spec, old) => spec.dataBackup.destination.path !== old.dataBackup.destination.path,
  },
};

/** Cluster and tenant parameters. */
import { requirePrivilege } from '../access.js';
import { requireTenant } from '../context.js';
import type { Context } from '../context.js';
import { reject } from '../errors.js';
import type { ObserverPod } from '../model.js';
import type { Grammar } from '../sql/statement.js';
import { parseBoolean, parseDuration, parseSize } from '../sql/values.js';
import { defineStatement, readTenantClause, requireSysTenant } from './define.js';

/** Each function returns a value as it reads back, or undefined if the value is invalid. */
const NORMALIZERS = {
  BOOL(value) {
    const parsed = parseBoolean(value);
    if (parsed === undefined) return undefined;
    return parsed ? 'True' : 'False';
  },
  INT: (value) => (/^\d+$/.test(value) ? value : undefined),
  CAPACITY: (value) => (Number.isNaN(parseSize(value)) ? undefined : value),
  TIME: (value) => (Number.isNaN(parseDuration(value)) ? undefined : value),
  STRING: (value) => value,
} satisfies Record<string, (value: string) => string | undefined>;

type Scope = 'CLUSTER' | 'TENANT';

const DEFINITIONS: [name: string, scope: Scope, type: keyof typeof NORMALIZERS, initial: string][] = [
  ['__min_full_resource_pool_memory', 'CLUSTER', 'INT', '5368709120'],
  ['cluster', 'CLUSTER', 'STRING', 'obcluster'],
  ['cluster_id', 'CLUSTER', 'INT', '0'],
  ['cpu_count', 'CLUSTER', 'INT', '0'],
  ['datafile_maxsize', 'CLUSTER', 'CAPACITY', '0M'],
  ['datafile_next', 'CLUSTER', 'CAPACITY', '0M'],
  ['datafile_size', 'CLUSTER', 'CAPACITY', '0M'],
  ['enable_rich_error_msg', 'CLUSTER', 'BOOL', 'False'],
  ['enable_sql_audit', 'CLUSTER', 'BOOL', 'True'],
  ['enable_syslog_recycle', 'CLUSTER', 'BOOL', 'False'],
  ['enable_syslog_wf', 'CLUSTER', 'BOOL', 'True'],
  ['log_disk_size', 'CLUSTER', 'CAPACITY', '0M'],
  ['max_syslog_file_count', 'CLUSTER', 'INT', '0'],
  ['memory_limit', 'CLUSTER', 'CAPACITY', '0M'],
  ['obconfig_url', 'CLUSTER', 'STRING', ''],
  ['server_permanent_offline_time', 'CLUSTER', 'TIME', '3600s'],
  ['syslog_level', 'CLUSTER', 'STRING', 'WDIAG'],
  ['system_memory', 'CLUSTER', 'CAPACITY', '0M'],
  ['archive_lag_target', 'TENANT', 'TIME', '120s'],
  ['freeze_trigger_percentage', 'TENANT', 'INT', '20'],
  ['ha_high_thread_score', 'TENANT', 'INT', '0'],
  ['ha_low_thread_score', 'TENANT', 'INT', '0'],
  ['log_archive_concurrency', 'TENANT', 'INT', '0'],
  ['log_restore_concurrency', 'TENANT', 'INT', '0'],
  ['undo_retention', 'TENANT', 'INT', '1800'],
];

export const PARAMETERS = new Map(DEFINITIONS.map(([name, scope, type]) => [name, { scope, type }]));

export const defaultParameters = (wanted: Scope): Map<string, string> =>
  new Map(DEFINITIONS.filter(([, scope]) => scope === wanted).map(([name, , , initial]) => [name, initial]));

export const normalizeParameter = (name: string, value: string): string | undefined =>
  NORMALIZERS[PARAMETERS.get(name)?.type ?? 'STRING'](value);

/** Operators from before the MySQL protocol create Pods without options, and tenants below the default minimum. */
const LEGACY_OPTIONS = '__min_full_resource_pool_memory=1073741824';

/** The image's entry point passes these environment variables to the observer as parameters. */
export function initialClusterParameters(env: ObserverPod['env']): Map<string, string> {
  const parameters = defaultParameters('CLUSTER');
  const options = [
    ['cluster', env.CLUSTER_NAME],
    ...['CLUSTER_ID', 'CPU_COUNT', 'DATAFILE_SIZE', 'LOG_DISK_SIZE'].map((name) => [
      name.toLowerCase(),
      env[name],
    ]),
    ...(env.EXTRA_OPTION ?? LEGACY_OPTIONS).split(',').map((option) => option.split(/=(.*)/s)),
  ];
  for (const [name = '', given] of options) {
    const value = given && normalizeParameter(name, given.replace(/^'(.*)'$/s, '$1'));
    if (value && parameters.has(name)) parameters.set(name, value);
  }
  return parameters;
}

function setParameter(c: Context, name: string, value: string, tenant: string): void {
  requirePrivilege(c, 'ALTER SYSTEM');
  const { scope } = PARAMETERS.get(name) ?? reject('UnknownParameter', 'System config unknown');
  if (scope === 'CLUSTER' || tenant !== c.tenant.name) requireSysTenant(c);
  const { parameters } = scope === 'CLUSTER' ? c.cluster : requireTenant(c.cluster, tenant);
  parameters.set(name, normalizeParameter(name, value) ?? reject('InvalidConfig', 'Invalid config'));
}

export const PARAMETER_GRAMMAR: Grammar = {
  'ALTER SYSTEM SET'(sql, session) {
    const name = sql.identifier().toLowerCase();
    sql.expect('=');
    // An unknown parameter may be a misspelled destination or log source, whose value has credentials.
    const isSecret = !PARAMETERS.has(name) && sql.isNext('string');
    const value = isSecret ? sql.secret() : sql.literal();
    const tenant = readTenantClause(sql, session);
    const args = { name, value: isSecret ? '***' : value, ...(tenant !== session.tenant && { tenant }) };
    return defineStatement('set parameter', args, (c) => setParameter(c, name, value, tenant));
  },
};

/** Validation for OBTenantBackupPolicy (F7.2). */
import type { AdmissionContext, Resource, SpecOf, Violation } from 'drover/operator';
import { locationOf, validateDestination } from '../backup/destination.js';
import type { OBTenantBackupPolicy } from '../kinds/backup.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';
import { rejectUnsupported, violationUnless, warnIfMissing } from '../rules.js';
import { nextOccurrence } from './schedule.js';
import type { Warning } from '../warnings.js';

type Policy = typeof OBTenantBackupPolicy;
type Spec = SpecOf<Policy>;

/** The name is the value of a label. */
const MAX_NAME = 63;
const DAYS = /^([1-9]\d*d)?$/;

const requireMatch = (
  path: string,
  value: string | undefined,
  pattern: RegExp,
  allowed: string,
): Violation[] => violationUnless(pattern.test(value ?? ''), path, `is "${value}"; allowed: ${allowed}`);

function validateSchedule(path: string, schedule: string | undefined): Violation[] {
  try {
    return violationUnless(
      !schedule || nextOccurrence(schedule, 0) < Infinity,
      path,
      `is "${schedule}", which never occurs`,
    );
  } catch {
    return [
      {
        path,
        message: `is "${schedule}"; it must be a cron schedule such as "30 0 * * 6" or "CRON_TZ=Asia/Shanghai 30 0 * * 6"`,
      },
    ];
  }
}

export function validate(spec: Spec, { name }: Resource['metadata']): Violation[] {
  const { logArchive, dataBackup, dataClean } = spec;
  return [
    ...violationUnless(
      name.length <= MAX_NAME,
      'metadata.name',
      `has ${name.length} characters; at most ${MAX_NAME} are allowed`,
    ),
    ...violationUnless(
      Boolean(spec.tenantCRName || (spec.tenantName && spec.tenantSecret)),
      'spec.tenantCRName',
      'is missing; name an OBTenant, or set both tenantName and tenantSecret',
    ),
    // In `sys`, the same statements would apply to every tenant.
    ...requireMatch(
      'spec.tenantName',
      spec.tenantName,
      /^(?!sys$)\w*$/i,
      'the name of a tenant other than sys',
    ),
    ...validateDestination(logArchive.destination, 'spec.logArchive.destination'),
    ...validateDestination(dataBackup.destination, 'spec.dataBackup.destination'),
    ...violationUnless(
      locationOf(logArchive.destination) !== locationOf(dataBackup.destination),
      'spec.dataBackup.destination.path',
      'is also the path of the log archive; each needs its own directory',
    ),
    ...requireMatch(
      'spec.logArchive.switchPieceInterval',
      logArchive.switchPieceInterval,
      /^[1-7]d$/,
      '1d to 7d',
    ),
    ...requireMatch(
      'spec.logArchive.binding',
      logArchive.binding,
      /^(optional|mandatory)$/i,
      'Optional, Mandatory',
    ),
    ...rejectUnsupported(logArchive.destDisabled, 'spec.logArchive.destDisabled'),
    ...validateSchedule('spec.dataBackup.fullCrontab', dataBackup.fullCrontab),
    ...validateSchedule('spec.dataBackup.incrementalCrontab', dataBackup.incrementalCrontab),
    ...requireMatch('spec.dataClean.recoveryWindow', dataClean?.recoveryWindow, DAYS, 'days, such as 7d'),
    ...requireMatch('spec.dataClean.disabled', dataClean?.disabled, /^(true|false)?$/, '"true", "false"'),
    ...requireMatch('spec.jobKeepWindow', spec.jobKeepWindow, DAYS, 'days, such as 7d'),
  ];
}

export const warn = async (c: AdmissionContext<Policy>): Promise<Warning[]> => [
  ...(await warnIfMissing(c, OBCluster, 'spec.obClusterName', c.spec.obClusterName)),
  ...(await warnIfMissing(c, OBTenant, 'spec.tenantCRName', c.spec.tenantCRName)),
];

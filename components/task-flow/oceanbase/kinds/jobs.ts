/**
 * The jobs of the database as they appear in status. Each field is the column of the same name, with the type that
 * ob-operator gives it.
 */
import { z } from 'drover/operator';
import type { Resource } from 'drover/operator';

const columns = <const Name extends string, Type>(type: Type, ...names: Name[]): Record<Name, Type> =>
  Object.fromEntries(names.map((name) => [name, type])) as Record<Name, Type>;

const [text, number] = [z.string(), z.number()];

const job = z.object({
  ...columns(number, 'tenant_id', 'job_id', 'executor_tenant_id'),
  ...columns(text, 'job_level', 'start_timestamp', 'end_timestamp', 'status', 'result', 'comment'),
});

export const backupJob = job.extend({
  backup_set_id: number,
  ...columns(text, 'plus_archivelog', 'backup_type', 'encryption_mode', 'passwd', 'path'),
});

export const cleanJob = job.extend({
  ...columns(number, 'task_count', 'success_task_count'),
  ...columns(text, 'type', 'parameter'),
});

export const archiveJob = z.object({
  ...columns(number, 'tenant_id', 'dest_id', 'round_id', 'dest_no', 'start_scn', 'checkpoint_scn'),
  ...columns(number, 'base_piece_id', 'used_piece_id', 'input_bytes', 'output_bytes'),
  ...columns(number, 'deleted_input_bytes', 'deleted_output_bytes'),
  ...columns(text, 'status', 'start_scn_display', 'checkpoint_scn_display', 'compatible', 'comment', 'path'),
  ...columns(text, 'piece_switch_interval', 'input_bytes_display', 'output_bytes_display'),
  ...columns(text, 'compression_ratio', 'deleted_input_bytes_display', 'deleted_output_bytes_display'),
});

export const restoreJob = z.object({
  ...columns(number, 'tenant_id', 'job_id', 'restore_tenant_id', 'backup_tenant_id', 'restore_scn'),
  ...columns(number, 'total_bytes', 'finish_bytes'),
  ...columns(text, 'restore_tenant_name', 'backup_tenant_name', 'backup_cluster_name', 'backup_dest'),
  ...columns(text, 'restore_option', 'restore_scn_display', 'status', 'start_timestamp', 'description'),
  ...columns(text, 'backup_set_list', 'backup_piece_list', 'total_bytes_display', 'finish_bytes_display'),
});

export const finishedRestoreJob = restoreJob.extend({
  ...columns(number, 'ls_count', 'finish_ls_count', 'tablet_count', 'finish_tablet_count'),
  ...columns(text, 'finish_timestamp', 'backup_cluster_version', 'comment'),
});

export type BackupJob = z.infer<typeof backupJob>;
export type CleanJob = z.infer<typeof cleanJob>;
export type ArchiveJob = z.infer<typeof archiveJob>;
export type RestoreJob = z.infer<typeof finishedRestoreJob>;

/** Whether a backup or cleanup has ended. */
export const hasJobEnded = ({ status }: { status?: unknown }): boolean =>
  status === 'COMPLETED' || status === 'FAILED' || status === 'CANCELED';

/** Whether a restore was started for an OBTenantRestore or an OBTenant, whose uids its description has (F7.13). */
export const isRestoreFor = ({ description }: RestoreJob, { metadata }: Resource): boolean =>
  description
    .split(' ', 1)[0]
    ?.split('/')
    .includes(metadata.uid ?? '') === true;

export const describeJobFailure = ({ status, comment }: { status: string; comment: string }): string =>
  `the database reports the job as ${status} (${comment || 'no cause given'}); check that every server can reach the storage and has access to it`;

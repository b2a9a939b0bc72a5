/** Names and limits of signed reports (O7). */
import { API_VERSION, GROUP, VERSION } from '../../core/group.js';
import type { KindName } from '../../core/kind-descriptor.js';

export const REPORT_KIND_NAME = {
  group: GROUP,
  version: VERSION,
  kind: 'DRReport',
  plural: 'drreports',
  word: 'report',
  words: 'reports',
  scope: 'Namespaced',
  shortName: 'drrep',
} as const satisfies KindName;

export const REPORT_TYPE = { apiVersion: API_VERSION, kind: REPORT_KIND_NAME.kind } as const;

export const DEFAULT_REPORTS_KEPT = 20;

/** Maximum size of both files in a DRReport, gzipped and in base64. By default, etcd accepts 1.5 MiB. */
export const MAX_STORED_REPORT_BYTES = 1024 * 1024;

/** The condition of an execution whose plan has `spec.report`. */
export const REPORT_STORED = 'ReportStored';

/** In the installation's namespace: the private signing key, and every public key that has signed a report. */
export const REPORT_KEY_SECRET = 'drover-report-key';
export const REPORT_KEYS_CONFIG_MAP = 'drover-report-keys';

/** On reports: the execution's name as a label value, which finds the report after the execution is deleted. */
export const EXECUTION_NAME_LABEL = `${GROUP}/execution-name`;
/** On the report of a drill's revert, whose own mode does not show that. */
export const REVERTS_DRILL_LABEL = `${GROUP}/reverts-drill`;
/** On reports: when the run ended. Unlike the creation time, it survives a restore. */
export const COMPLETED_ANNOTATION = `${GROUP}/completed`;

export const REPORT_FORMATS = ['json', 'html'] as const;
export type ReportFormat = (typeof REPORT_FORMATS)[number];

export const reportFileName = (format: ReportFormat): string => `report.${format}`;

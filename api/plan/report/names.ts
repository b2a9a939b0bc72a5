/** Names and limits of signed reports (O7). */
import { GROUP, VERSION } from '../../core/group.js';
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

export const DEFAULT_REPORTS_KEPT = 20;

/** Maximum size of both files in a DRReport, gzipped and in base64. By default, etcd accepts 1.5 MiB. */
export const MAX_STORED_REPORT_BYTES = 1024 * 1024;

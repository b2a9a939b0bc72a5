import { z } from 'zod';
import { cel } from '../../core/schema.js';
import type { KubernetesObject } from '../../core/schema.js';
import { DEFAULT_REPORTS_KEPT, MAX_STORED_REPORT_BYTES } from '../report/names.js';

export const reportSettingsSchema = z
  .object({
    keep: z
      .int()
      .min(1)
      .max(1000)
      .optional()
      .describe(
        `Number of DRReports to keep of the plan's real runs, and as many of its drills (default ${DEFAULT_REPORTS_KEPT}).`,
      ),
  })
  .describe('If set, even to {}, each run other than a Preview leaves a signed DRReport.');

const signedFile = (description: string) =>
  z
    .object({
      gzip: z.string().min(1).max(MAX_STORED_REPORT_BYTES).describe('The file, gzipped, in base64.'),
      signature: z.string().min(1).max(88).describe('Ed25519 signature of the unzipped file, in base64.'),
    })
    .describe(description);

export const reportSpecSchema = z
  .object({
    planRef: z.string().min(1).max(253).describe('Name of the DRPlan.'),
    executionName: z.string().min(1).max(253).describe('Name of the execution, which may no longer exist.'),
    runMode: z.string().max(32).describe('Planned, Emergency or Drill.'),
    phase: z.string().max(32).describe('Succeeded, Failed or Cancelled.'),
    keyId: z.string().max(16).describe('ID of the signing key in the ConfigMap drover-report-keys.'),
    json: signedFile('report.json.'),
    html: signedFile('report.html.'),
  })
  .meta(cel({ rule: 'self == oldSelf', message: 'spec of a report cannot be changed' }))
  .describe('The signed record of one run. The signatures cover the two files, not the other fields.');
/** Spec of a DRReport. */
export type DRReportSpec = z.infer<typeof reportSpecSchema>;

/** A DRReport object. */
export type DRReport = KubernetesObject<DRReportSpec, never>;

/** Converts between the files of a report and the DRReport that stores them (O7.1). */
import { promisify } from 'node:util';
import { gunzipSync, gzip } from 'node:zlib';
import { LABELS } from '../../core/group.js';
import { toPemPublicKey, type Signer } from '../../core/signature.js';
import { labelValue, shortenDnsLabel } from '../naming.js';
import type { DRReport, DRReportSpec } from '../schema/report.js';
import type { DRPlanExecution } from '../types.js';
import {
  COMPLETED_ANNOTATION,
  EXECUTION_NAME_LABEL,
  MAX_STORED_REPORT_BYTES,
  REPORT_FORMATS,
  REPORT_TYPE,
  reportFileName,
  type ReportFormat,
} from './names.js';

export type ReportTexts = Record<ReportFormat, string>;

export interface SignedFile {
  content: Buffer;
  signature: Buffer;
}
export type SignedReportFiles = Record<ReportFormat, SignedFile>;

/** Far above any real report. It keeps a forged one from acting as a decompression bomb. */
const MAX_UNPACKED_BYTES = 64 * 1024 * 1024;

export const reportNameOf = ({ name, uid = '' }: { name: string; uid?: string | undefined }): string =>
  `${shortenDnsLabel(name, 63)}-${uid.slice(0, 8)}`;

/** Signs and compresses the files. Returns undefined if they are too large for a DRReport. */
export async function packReport(
  { metadata, spec, status }: DRPlanExecution,
  texts: ReportTexts,
  signer: Signer,
): Promise<DRReport | undefined> {
  const [json, html] = await Promise.all([packFile(texts.json, signer), packFile(texts.html, signer)]);
  if (json.gzip.length + html.gzip.length > MAX_STORED_REPORT_BYTES) return undefined;
  return {
    ...REPORT_TYPE,
    metadata: {
      name: reportNameOf(metadata),
      namespace: metadata.namespace ?? '',
      labels: { [LABELS.plan]: labelValue(spec.planRef), [EXECUTION_NAME_LABEL]: labelValue(metadata.name) },
      annotations: { [COMPLETED_ANNOTATION]: status?.completionTime ?? '' },
    },
    spec: {
      planRef: spec.planRef,
      executionName: metadata.name,
      runMode: spec.runMode ?? 'Planned',
      phase: status?.phase ?? '',
      keyId: toPemPublicKey(signer.publicKey).id,
      json,
      html,
    },
  };
}

async function packFile(text: string, signer: Signer): Promise<DRReportSpec['json']> {
  const content = Buffer.from(text);
  return {
    gzip: (await promisify(gzip)(content)).toString('base64'),
    signature: signer.signBytes(content).toString('base64'),
  };
}

/** Returns the files of a DRReport without verifying them, or undefined if they cannot be decompressed. */
export function unpackReport({ spec }: DRReport): SignedReportFiles | undefined {
  const unpackFile = (format: ReportFormat): SignedFile => ({
    content: gunzipSync(Buffer.from(spec[format].gzip, 'base64'), { maxOutputLength: MAX_UNPACKED_BYTES }),
    signature: Buffer.from(spec[format].signature, 'base64'),
  });
  try {
    return { json: unpackFile('json'), html: unpackFile('html') };
  } catch {
    return undefined;
  }
}

/** The four files of a signed report, by file name. */
export const listReportFiles = (files: SignedReportFiles): Map<string, Buffer> =>
  new Map(
    REPORT_FORMATS.flatMap((format) => [
      [reportFileName(format), files[format].content],
      [`${reportFileName(format)}.sig`, files[format].signature],
    ]),
  );

/** Verifies the files of a report (O7.3). */
import { createHash } from 'node:crypto';
import { isObject, parseJson } from '../../core/json.js';
import { findSigningKey, type PemPublicKey } from '../../core/signature.js';
import { REPORT_DOCUMENT_TYPE, type RunReport } from './document.js';
import type { SignedFile, SignedReportFiles } from './stored.js';

export type ReportVerdict =
  | { kind: 'authentic'; keyId: string; report: RunReport }
  | { kind: 'notAuthentic'; problems: string[] };

/** The digest of `report.json` that `report.html` names, which ties the two files to each other. */
export const digestOfReport = (json: string | Uint8Array): string =>
  createHash('sha256').update(json).digest('hex');

/** The element that holds the digest. Text in the page is escaped, so it cannot imitate this. */
export const digestElement = (digest: string): string =>
  `<meta name="drover-report-sha256" content="${digest}">`;

/** Checks that one of the keys signed each file, and that both files belong to the same report. */
export function verifyReportFiles(files: SignedReportFiles, keys: readonly PemPublicKey[]): ReportVerdict {
  const keyOf = ({ content, signature }: SignedFile): PemPublicKey | undefined =>
    findSigningKey(keys, content, signature);
  const [jsonKey, htmlKey] = [keyOf(files.json), keyOf(files.html)];
  const document = parseJson(files.json.content.toString());
  if (jsonKey === undefined || htmlKey === undefined) {
    const unmatched = [...(jsonKey ? [] : ['report.json']), ...(htmlKey ? [] : ['report.html'])];
    const why =
      (jsonKey ?? htmlKey) ? 'the file or its signature was changed' : explainMismatch(document, keys);
    return notAuthentic(...unmatched.map((name) => `${name} does not match ${name}.sig: ${why}`));
  }
  if (!isObject(document) || document.type !== REPORT_DOCUMENT_TYPE)
    return notAuthentic(`report.json is signed, but it is not a report of type ${REPORT_DOCUMENT_TYPE}`);
  if (!files.html.content.includes(digestElement(digestOfReport(files.json.content))))
    return notAuthentic('report.html is signed, but it belongs to another report than report.json');
  return { kind: 'authentic', keyId: jsonKey.id, report: document as unknown as RunReport };
}

const notAuthentic = (...problems: string[]): ReportVerdict => ({ kind: 'notAuthentic', problems });

/** The key that an unverified document names is only a hint. */
function explainMismatch(document: unknown, keys: readonly PemPublicKey[]): string {
  const named = isObject(document) ? document.keyId : undefined;
  const ids = keys.map(({ id }) => id);
  return typeof named === 'string' && /^[0-9a-f]{16}$/.test(named) && !ids.includes(named)
    ? `the report names key ${named}, which is not among the trusted keys (${ids.join(', ')})`
    : 'the file or its signature was changed';
}

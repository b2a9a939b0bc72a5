/** Serves the four files of a DRReport, unchanged, so that their signatures can be verified. */
import { REPORT_KIND_NAME } from '../../../api/plan/report/names.js';
import { listReportFiles, unpackReport } from '../../../api/plan/report/stored.js';
import type { DRReport } from '../../../api/plan/schema/report.js';
import type { UserContext } from './context.js';
import { notFound, type Exchange } from './http.js';

/** Whoever may create a DRReport chooses its HTML, so it gets no scripts, no requests and no origin (O10.11). */
const REPORT_POLICY = "sandbox; default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";

export async function sendReportFile(
  { api, kinds }: UserContext,
  { response, query }: Exchange,
): Promise<void> {
  const [namespace, name, file] = [
    query.get('namespace') ?? '',
    query.get('name') ?? '',
    query.get('file') ?? '',
  ];
  if (name === '') throw notFound('The address lacks the name of a report.');
  const { collection } = await kinds.locate(api, { ...REPORT_KIND_NAME, namespace, name });
  const files = unpackReport(await api.json<DRReport>({ method: 'GET', path: `${collection}/${name}` }));
  if (files === undefined) throw notFound(`Report "${name}" is damaged: its files cannot be decompressed.`);
  const all = listReportFiles(files);
  const content = all.get(file);
  if (content === undefined) throw notFound(`A report has the files ${[...all.keys()].join(', ')}.`);
  const isShown = file.endsWith('.html') && !query.has('download');
  response.writeHead(200, {
    'content-security-policy': REPORT_POLICY,
    // A sandboxed document cannot be opened with a stricter policy.
    'cross-origin-opener-policy': 'unsafe-none',
    'content-type': isShown ? 'text/html; charset=utf-8' : 'application/octet-stream',
    ...(!isShown && { 'content-disposition': `attachment; filename="${file}"` }),
  });
  response.end(content);
}

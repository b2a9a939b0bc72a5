import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { checkReportSettings, type ReportSettings } from './settings.js';
import { createReportUploader } from './upload.js';

const objects = new Map<string, Buffer>();
/** A store that honors `If-None-Match`, as AWS S3 does. */
const server = createServer((request, response) => {
  const { pathname } = new URL(request.url ?? '', 'http://store');
  void buffer(request).then((body) => {
    const existing = objects.get(pathname);
    if (request.method === 'GET') return response.end(existing);
    if (existing !== undefined && request.headers['if-none-match'] === '*')
      return response.writeHead(412).end('<Error><Code>PreconditionFailed</Code></Error>');
    objects.set(pathname, body);
    return response.end();
  });
});
let settings: ReportSettings;
let dir: string;

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  dir = await mkdtemp(join(tmpdir(), 'upload-'));
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) await writeFile(join(dir, name), 'x');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  settings = {
    'report-s3-url': { endpoint, bucket: 'b', prefix: 'p/' },
    'report-s3-credentials': dir,
    'report-s3-region': 'us-east-1',
  };
});
afterAll(async () => {
  server.close();
  await rm(dir, { recursive: true });
});

const filesOf = (texts: Record<string, string>) =>
  new Map(Object.entries(texts).map(([name, text]) => [name, Buffer.from(text)]));

it('completes an interrupted upload, and never replaces other content [O7.5]', async () => {
  const upload = createReportUploader(settings);
  await upload?.('ns/r', filesOf({ 'report.json': 'one' }));
  expect(await upload?.('ns/r', filesOf({ 'report.json': 'one', 'report.html': 'two' }))).toEqual({
    kind: 'uploaded',
    location: 's3://b/p/ns/r/',
  });
  expect(await upload?.('ns/r', filesOf({ 'report.html': 'owt' }))).toEqual({
    kind: 'taken',
    location: 's3://b/p/ns/r/report.html',
  });
  expect(objects).toEqual(filesOf({ '/b/p/ns/r/report.json': 'one', '/b/p/ns/r/report.html': 'two' }));
});

it('names the setting if the credentials are missing [O7.5]', async () => {
  const upload = createReportUploader({ ...settings, 'report-s3-credentials': join(dir, 'none') });
  await expect(upload?.('ns/r', filesOf({}))).rejects.toThrow(/--report-s3-credentials.*AWS_ACCESS_KEY_ID/);
  expect(checkReportSettings({ ...settings, 'report-s3-credentials': undefined })).toHaveLength(1);
});

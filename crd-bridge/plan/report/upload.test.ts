import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { checkReportSettings, type ReportSettings } from './settings.js';
import { createReportUploader } from './upload.js';

const objects = new Map<string, Buffer>();
const received: Record<string, unknown>[] = [];
const EXPIRES = '2100-01-01T00:00:00Z';
/** A store that honors `If-None-Match`, as AWS S3 does, or rejects it, as OSS does. It also issues credentials. */
const server = createServer((request, response) => {
  const { pathname } = new URL(request.url ?? '', 'http://store');
  void buffer(request).then((body) => {
    const existing = objects.get(pathname);
    received.push({ ...request.headers, pathname });
    if (request.headers.authorization === 'pod-token')
      return response.end(
        JSON.stringify({ AccessKeyId: 'a', SecretAccessKey: 's', Token: 'agent', Expiration: EXPIRES }),
      );
    if (body.includes('WebIdentityToken=pod-token'))
      return response.end(
        `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>sts</SessionToken><Expiration>${EXPIRES}</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
      );
    if (request.headers.host === 'audit.oss.invalid' && request.headers['if-none-match'])
      return response.writeHead(501).end('<Error><Code>NotImplemented</Code></Error>');
    if (request.method === 'GET' && existing === undefined)
      return response.writeHead(404).end('<Error><Code>NoSuchKey</Code></Error>');
    if (request.method === 'GET') return response.end(existing);
    if (existing !== undefined && request.headers['if-none-match'] === '*')
      return response.writeHead(412).end('<Error><Code>PreconditionFailed</Code></Error>');
    objects.set(pathname, body);
    return response.end();
  });
});
// As a proxy, it serves every tunnel itself.
server.on('connect', (_, socket) => {
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  server.emit('connection', socket);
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

afterEach(() => vi.unstubAllEnvs());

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

it('reaches a virtual-hosted bucket through a proxy, although it rejects conditions [O7.5]', async () => {
  const upload = createReportUploader({
    ...settings,
    'report-s3-url': { endpoint: 'http://oss.invalid', bucket: 'audit', prefix: '' },
    'report-s3-addressing': 'virtual',
    'report-s3-proxy': new URL(settings['report-s3-url'].endpoint),
  });
  const results = [await upload('r', filesOf({ a: 'one' })), await upload('r', filesOf({ a: 'two' }))];
  expect([...results.map(({ kind }) => kind), String(objects.get('/r/a'))]).toEqual([
    'uploaded',
    'taken',
    'one',
  ]);
  expect(received.at(-1).host).toBe('audit.oss.invalid');
});

it.each(['file', 'sts', 'agent'])('sends the session token from the %s [O7.5]', async (source) => {
  const { endpoint } = settings['report-s3-url']!;
  const token = join(dir, 'token');
  await writeFile(token, 'pod-token');
  await writeFile(join(dir, 'AWS_SESSION_TOKEN'), 'file\n');
  const env = {
    AWS_WEB_IDENTITY_TOKEN_FILE: source === 'sts' ? token : undefined,
    AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/reports',
    AWS_ENDPOINT_URL_STS: endpoint,
    AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: undefined,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: endpoint,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: token,
  };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const own = {
    ...settings,
    'report-s3-credentials': source === 'file' ? dir : undefined,
    'report-s3-proxy': new URL(endpoint),
  };
  expect(checkReportSettings(own)).toEqual([]);
  await createReportUploader(own)(source, filesOf({ a: 'one' }));
  expect(received.at(-1)).toMatchObject({ pathname: `/b/p/${source}/a`, 'x-amz-security-token': source });
});

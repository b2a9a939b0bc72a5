import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import type { RunReport } from '../../api/plan/report/document.js';
import { REPORT_TYPE } from '../../api/plan/report/names.js';
import { listReportFiles, reportNameOf, unpackReport } from '../../api/plan/report/stored.js';
import type { DRReport } from '../../api/plan/schema/report.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { prepareS3Store, type TestS3Store } from '../support/s3-store.js';
import { repairStack, restartDeadComponents, stop } from '../support/stack-processes.js';
import { condition, http, openStack, poll, unique, type Stack } from '../support/stack.js';
import { crashBridgeAt } from '../faults/bridge-crash.js';

const FILES = ['report.html', 'report.html.sig', 'report.json', 'report.json.sig'];

/** Makes the recorder respond with a body that contains the canary. Messages quote the URL, so the URL must not. */
const CANARY_BODY = 'of=rycana&length=2';

let stack: Stack;
let recorder: Recorder;
let store: TestS3Store;
let dir: string;

const startBridge = (): Promise<void> =>
  restartDeadComponents({
    DROVER_REPORT_S3_URL: `${store.url}/dr`,
    DROVER_REPORT_S3_CREDENTIALS: store.credentialsDir,
  });

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'reports-'));
  [stack, recorder, store] = await Promise.all([openStack('reports'), startRecorder(), prepareS3Store(dir)]);
  await store.start();
  await stop('bridge');
  await startBridge();
});
afterAll(async () => {
  await Promise.all([store.stop(), recorder.close(), stack.close()]);
  await rm(dir, { recursive: true });
});

const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
const openssl = (...args: string[]) => promisify(execFile)('openssl', args, { encoding: 'buffer' });
const keyOf = ({ metadata }: DRPlanExecution) => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  namespace: stack.namespace,
  name: metadata.name,
});
const reportKeyOf = ({ metadata }: DRPlanExecution) => ({
  ...REPORT_TYPE,
  namespace: stack.namespace,
  name: reportNameOf(metadata),
});
const uploadDirOf = ({ metadata }: DRPlanExecution): string =>
  join(store.bucketDir, 'dr', stack.namespace, reportNameOf(metadata));
const untilReport = (execution: DRPlanExecution, reason: string): Promise<DRPlanExecution> =>
  poll(
    () => stack.get(execution),
    (now) => condition(now, 'ReportStored')?.reason === reason,
  );

async function readFiles(from: string): Promise<Map<string, Buffer>> {
  const names = await readdir(from);
  return new Map(
    await Promise.all(names.map(async (name) => [name, await readFile(join(from, name))] as const)),
  );
}

/** Downloads a report into a new directory. */
async function download(name: string): Promise<{ path: string; err: string; report: RunReport }> {
  const path = join(dir, unique('evidence'));
  const { code, err } = await cli('report', 'get', name, '--dir', path);
  expect({ code, err }).toMatchObject({ code: 0 });
  return { path, err, report: JSON.parse(await readFile(join(path, 'report.json'), 'utf8')) as RunReport };
}

describe('the report of a steered run', () => {
  let run: DRPlanExecution;
  let explanation: string;
  let evidence: Awaited<ReturnType<typeof download>>;
  let pem: string;

  beforeAll(async () => {
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'api', namespace: stack.namespace },
    };
    await stack.create({ ...secret, stringData: { token: 'canary-from-secret' } });
    const headersFrom = [{ name: 'Authorization', secretKeyRef: { name: 'api', key: 'token' } }];
    await stack.simplePlan(
      'shop',
      [
        { name: 'echo', type: 'HTTP', http: { url: `${recorder.url}/echo?echo=authorization`, headersFrom } },
        http('login', `${recorder.url}/{{ .params.apiToken }}?${CANARY_BODY}`),
        http('promote', `${recorder.url}/promote?status={{ .params.status }}&${CANARY_BODY}`),
      ],
      {
        workflow: {
          parameters: [
            { name: 'apiToken', default: 'canary-param' },
            { name: 'status', default: '400' },
          ],
        },
        plan: {
          report: {},
          onFailure: 'Pause',
          steering: { changeableParams: ['status'] },
          objectives: { rto: '1h' },
        },
      },
    );
    run = await stack.execute('shop', { runMode: 'Emergency', reason: '<b>site A</b> is down' });
    await stack.until(run, ({ status }) => status?.waitingFor === 'Failure');
    explanation = (await cli('explain', run.metadata.name)).out;
    const retried = await cli(
      'retry',
      run.metadata.name,
      '--action',
      'promote',
      '-p',
      'status=200',
      '--reason',
      'typo',
      '--wait',
      '-y',
    );
    expect(retried).toMatchObject({ code: 0 });
    await stack.ended(run);
    evidence = await download(run.metadata.name);
    run = await untilReport(run, 'Stored');
    pem = join(dir, 'drover.pem');
    await writeFile(pem, (await cli('report', 'key')).out);
  });

  it('follows a failure that explain describes with its next command [O9.2]', async () => {
    expect(explanation).toMatch(/Action "promote" failed \w+ ago: HTTPStatus\n.*returned 400.*\n {2}Cause: /);
    expect(explanation).toMatch(/of the RTO of 1h remain/);
    expect(explanation).toContain(`drover retry ${run.metadata.name} --action promote`);
    expect((await cli('explain', 'plan/shop')).out).toContain('Plan shop is Executed');
    expect(await cli('explain', 'trigger/shop')).toMatchObject({ code: 3 });
    expect(await cli('explain', 'pod/shop')).toMatchObject({ code: 64 });
  });

  it('names the same users as the status, and has no secret or response body [O7.2]', async () => {
    const user = run.metadata.annotations?.[ANNOTATIONS.requestedBy];
    expect(evidence.report).toMatchObject({
      execution: { requester: { user, verified: true }, snapshotDigest: run.status?.snapshotRef?.digest },
      result: { phase: 'Succeeded' },
      objectives: { rto: { state: 'Met' } },
      audit: [{ verb: 'retry', user: run.status?.interventions?.[0]?.user, verified: true, comment: 'typo' }],
      parameters: [
        { name: 'apiToken', value: '[redacted]' },
        { name: 'status', value: '400' },
      ],
      omitted: [],
    });
    expect(JSON.stringify(run.status)).toContain('rycanarycana');
    for (const content of (await readFiles(evidence.path)).values())
      expect(content.toString().match(/.{0,80}canary.{0,40}/g)).toBeNull();
    expect((await cli('describe', run.metadata.name)).out).toContain(`${user}: retry 0/0`);
  });

  it('is verified by openssl and by drover, and neither accepts it with one changed byte [O7.3]', async () => {
    const { path } = await download(reportNameOf(run.metadata));
    const byOpenssl = (name: string) =>
      openssl(
        'pkeyutl',
        '-verify',
        '-rawin',
        '-pubin',
        '-inkey',
        pem,
        '-in',
        join(path, name),
        '-sigfile',
        join(path, `${name}.sig`),
      );
    await Promise.all(['report.json', 'report.html'].map(byOpenssl));
    const { stdout: der } = await openssl('pkey', '-pubin', '-in', pem, '-outform', 'DER');
    expect(evidence.report.keyId).toBe(createHash('sha256').update(der).digest('hex').slice(0, 16));
    expect(await cli('report', 'verify', path)).toMatchObject({ code: 0 });
    expect(await cli('report', 'verify', path, '--key', join(path, 'report.json'))).toMatchObject({
      code: 3,
    });

    const json = await readFile(join(path, 'report.json'), 'utf8');
    await writeFile(join(path, 'report.json'), json.replace('"typo"', '"type"'));
    await expect(byOpenssl('report.json')).rejects.toMatchObject({ code: 1 });
    const changed = await cli('report', 'verify', path, '--key', pem);
    expect(changed.code).toBe(1);
    expect(changed.out).toContain('report.json does not match report.json.sig');
  });

  it('is uploaded, cannot be edited, and outlives its execution [O7.1] [O7.5]', async () => {
    expect(await readFiles(uploadDirOf(run))).toEqual(await readFiles(evidence.path));
    const edit = stack.kube.patch(reportKeyOf(run), { spec: { phase: 'Failed' } }, { kind: 'merge' });
    await expect(edit).rejects.toThrow('spec of a report cannot be changed');
    await stack.kube.delete(keyOf(run));
    await poll(
      () => stack.kube.get(keyOf(run)),
      (found) => found === undefined,
    );
    expect((await download(run.metadata.name)).report).toEqual(evidence.report);
    expect((await cli('get', 'reports')).out).toMatch(/shop +run-\w+ +Emergency +Succeeded/);
    expect(await cli('report', 'get', run.metadata.name, '--dir', evidence.path)).toMatchObject({ code: 3 });
  });
});

it('keeps the newest reports of a plan, and renders an unsigned one for an older run [O7.1]', async () => {
  await stack.simplePlan('kept', [http('call', `${recorder.url}/kept`)], { plan: { report: { keep: 1 } } });
  const first = await untilReport(await stack.execute('kept'), 'Stored');
  const second = await untilReport(await stack.revert(first), 'Stored');
  expect(await stack.kube.get(reportKeyOf(first))).toBeUndefined();
  expect(await stack.kube.get(reportKeyOf(second))).toBeDefined();
  const { path, err } = await download(first.metadata.name);
  expect(err).toContain('the report is not signed: its DRReport has been deleted');
  expect(await cli('report', 'verify', path)).toMatchObject({ code: 1 });

  const preview = await stack.ended(await stack.execute('kept', { runMode: 'Preview' }));
  expect(preview.status?.phase).toBe('Succeeded');
  expect(condition(preview, 'ReportStored')).toBeUndefined();
});

it('reports a store that is down, and uploads when it is back [O7.5]', async () => {
  await store.stop();
  await stack.simplePlan('outage', [http('call', `${recorder.url}/outage`)], { plan: { report: {} } });
  const run = await untilReport(await stack.execute('outage'), 'StoreFailing');
  expect(run.status?.phase).toBe('Succeeded');
  expect(condition(run, 'ReportStored')?.message).toContain('ECONNREFUSED');
  await store.start();
  await untilReport(run, 'Stored');
  expect([...(await readFiles(uploadDirOf(run))).keys()].sort()).toEqual(FILES);
});

it('uploads the stored bytes after the bridge is killed between creating a DRReport and uploading it [O11.3] [O7.5]', async () => {
  onTestFinished(repairStack);
  await stack.simplePlan('crash', [http('call', `${recorder.url}/crash`)], { plan: { report: {} } });
  const crashed = await crashBridgeAt(stack.kube, {
    resource: 'drreports',
    matches: ({ operation }) => operation === 'CREATE',
    write: 'stored',
  });
  const run = await stack.execute('crash');
  await crashed();
  const stored = await poll(() => stack.kube.get<DRReport>(reportKeyOf(run)));
  // A report that was rendered again would differ from the stored one.
  await stack.kube.patch(
    keyOf(run),
    { status: { message: 'changed later' } },
    { kind: 'merge', subresource: 'status' },
  );
  await startBridge();
  await untilReport(run, 'Stored');
  const uploaded = await readFiles(uploadDirOf(run));
  expect([...uploaded.keys()].sort()).toEqual(FILES);
  const files = stored && unpackReport(stored);
  expect(uploaded).toEqual(files && listReportFiles(files));
});

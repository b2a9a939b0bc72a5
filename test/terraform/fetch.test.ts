/**
 * Fetching a run's inputs: files, archives, git and other workspaces' outputs. Every worker packs them identically
 * (T5.1, T5.2, T9.4).
 */
import { randomUUID } from 'node:crypto';
import { mkdtemp, readdir, rm, symlink, unlink } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { extract, pack, type Header } from 'tar-stream';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createEgressPolicy, type EgressPolicy } from '../../activities/core/egress.js';
import { createIdentityCheck } from '../../activities/core/identity.js';
import { fetchRunInputs } from '../../activities/terraform/fetch/fetch.js';
import { openIacServer, type IacServer } from '../../activities/terraform/iac-server.js';
import type { PinnedRemoteData } from '../../api/terraform/pinned-specs.js';
import type { RunPin, RunSnapshot } from '../../api/terraform/run-pin.js';
import type { TerraformRunSpec } from '../../api/terraform/schema/run.js';
import type { WorkspaceSpec } from '../../api/terraform/schema/workspace.js';
import { createEndpointClient } from '../../kube/client.js';
import { mintServerToken } from '../../runtime/terraform/server-tokens.js';
import { createGitRepository } from '../../demo/git-server.js';
import { GIT_HOST, startGitServer, type GitServer } from './support/git-server.js';
import { digestOf, expectOk, startTestStateServer, type TestStateServer } from './support/state-server.js';
import { storeCompleteState } from '../../components/terraform/server/state-reading.js';
import { fetchWithSubmodules } from '../../activities/terraform/fetch/submodules.js';

let folder: string;
let server: TestStateServer;
let iac: IacServer;
let git: GitServer;
let web: Server;
let pages: Map<string, { status?: number; body?: Buffer; location?: string }>;
let requestedPaths: string[];
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-fetch-test-'));
  server = await startTestStateServer({ folder: join(folder, 'server') });
  const text = await mintServerToken(server.keyring, { purpose: 'worker', id: '' });
  iac = await openIacServer({ url: server.url }, { kind: 'text', text });
  git = await startGitServer(join(folder, 'git'));
  web = createServer((request, response) => {
    requestedPaths.push(request.url ?? '');
    const { status = 200, body = '', location } = pages.get(request.url ?? '') ?? { status: 404 };
    response.writeHead(status, location === undefined ? {} : { location }).end(body);
  });
  await new Promise<void>((resolve) => web.listen(0, '127.0.0.1', resolve));
});
afterAll(async () => {
  iac.close();
  await server.close();
  await git.close();
  web.closeAllConnections();
  web.close();
  await rm(folder, { recursive: true, force: true });
});
beforeEach(() => {
  pages = new Map();
  requestedPaths = [];
  git.requests.length = 0;
  git.intercept = undefined;
});

const MAIN = 'output "x" { value = 1 }\n';
type Configuration = WorkspaceSpec['configuration'];

/** Pins a run. @returns its uid */
async function pin(
  configuration: Configuration,
  more: {
    pin?: Partial<RunPin>;
    workspace?: Partial<WorkspaceSpec>;
    run?: Partial<TerraformRunSpec>;
    remoteData?: PinnedRemoteData[];
  } = {},
): Promise<string> {
  const run = randomUUID();
  const whole: RunPin = {
    run,
    workspace: randomUUID(),
    namespace: 'iac',
    runName: 'one',
    workspaceName: 'network',
    type: 'plan_only',
    isDestroy: false,
    isReconcile: false,
    targets: [],
    replace: [],
    engine: { name: 'terraform', version: 'latest' },
    workdir: '',
    executionMode: 'local',
    planTimeoutMs: 60_000,
    applyTimeoutMs: 60_000,
    specs: {
      workspace: { configuration, ...more.workspace },
      run: { workspaceRef: { name: 'network' }, ...more.run },
      remoteData: more.remoteData ?? [],
    },
    ...more.pin,
  };
  await expectOk(server.bridge('PUT', `/runs/v1/${run}/pin`, whole));
  return run;
}

/** Resolves the test host names to loopback, and fails for all others. */
const resolve = (host: string) =>
  host === GIT_HOST || host === 'localhost'
    ? Promise.resolve([{ address: '127.0.0.1', family: 4 }])
    : Promise.reject(new Error(`${host} is not known`));

const fetch = (
  run: string,
  { allowLoopback = true, egress }: { allowLoopback?: boolean; egress?: EgressPolicy } = {},
) =>
  fetchRunInputs(
    {
      server: iac,
      // These runs do not read from a cluster.
      cluster: {
        kube: createEndpointClient({
          server: 'https://127.0.0.1:1',
          authenticate: () => Promise.reject(new Error('unexpected cluster access')),
        }),
        confirmIdentity: createIdentityCheck(),
        controllerIdentity: true,
      },
      egress: egress ?? createEgressPolicy({ allowLoopback }, resolve),
      env: { ...process.env, GIT_SSL_CAINFO: git.caFile },
      pauseMs: 1,
    },
    run,
    new AbortController().signal,
  );

/** Fetches a run that is expected to be rejected. */
async function expectRefusal(configuration: Configuration, more: Parameters<typeof pin>[1] = {}) {
  const answer = await fetch(await pin(configuration, more));
  if (answer.kind !== 'refused') throw new Error('expected the fetch to be rejected');
  return answer;
}

interface Stored {
  names: string[];
  headers: Header[];
  files: Map<string, string>;
  bytes: Buffer;
}

async function readStoredArchive(run: string): Promise<Stored> {
  const { bytes } = await server.worker('GET', `/runs/v1/${run}/artefact/archive`);
  const found: Stored = { names: [], headers: [], files: new Map(), bytes };
  const archive = extract();
  archive.end(bytes);
  for await (const entry of archive) {
    const chunks: Buffer[] = [];
    for await (const chunk of entry) chunks.push(chunk as Buffer);
    found.names.push(entry.header.name);
    found.headers.push(entry.header);
    found.files.set(entry.header.name, Buffer.concat(chunks).toString('utf8'));
  }
  return found;
}

async function buildTar(entries: [Partial<Header> & { name: string }, string?][]): Promise<Buffer> {
  const archive = pack();
  for (const [header, text = ''] of entries) archive.entry(header, text);
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** Serves an archive from the test web server. */
function serveArchive(path: string, body: Buffer, sha256 = digestOf(body)): Configuration {
  pages.set(path, { body });
  return { archive: { url: `http://localhost:${(web.address() as AddressInfo).port}${path}`, sha256 } };
}

describe('files of a workspace', () => {
  it('are packed in name order, and produce the same archive every time [T5.1]', async () => {
    const files = { 'main.tf': MAIN, 'modules/a/x.tf': '', 'b.tf': '' };
    const first = await pin({ files });
    expect(await fetch(first)).toEqual({ kind: 'fetched', lineage: '', serial: 0 });
    const archive = await readStoredArchive(first);
    expect(archive.names).toEqual(['b.tf', 'main.tf', 'modules/a/x.tf']);
    const second = await pin({ files: { 'b.tf': '', 'modules/a/x.tf': '', 'main.tf': MAIN } });
    await fetch(second);
    expect((await readStoredArchive(second)).bytes.equals(archive.bytes)).toBe(true);
    // A repeated request does not fetch again.
    expect(await fetch(first)).toEqual({ kind: 'fetched', lineage: '', serial: 0 });
  });

  it('can be overridden only by a run that does not apply [T5.1]', async () => {
    const run = { configuration: { files: { 'own.tf': MAIN } } };
    const own = await pin({ files: { 'main.tf': MAIN } }, { run });
    await fetch(own);
    expect((await readStoredArchive(own)).names).toEqual(['own.tf']);
    const applied = { run, pin: { type: 'plan_and_apply' as const } };
    expect(await expectRefusal({ files: { 'main.tf': MAIN } }, applied)).toMatchObject({
      reason: 'InvalidConfiguration',
    });
  });

  it.each([
    ['BackendConflict', { 'main.tf': 'terraform {\n  backend "s3" {}\n}' }],
    ['BackendConflict', { 'x.tf.json': '{"terraform":{"cloud":{}}}' }],
    ['EncryptionUnsupported', { 'x.tofu': 'terraform { encryption {} }' }],
    ['InvalidArchive', { '../x.tf': '' }],
    ['InvalidArchive', { '/etc/x.tf': '' }],
  ])('are refused: %s [T5.2] [T5.3]', async (reason, files) => {
    expect(await expectRefusal({ files })).toMatchObject({ reason });
  });

  it('are scanned only in the working directory, which must exist [T5.3]', async () => {
    const files = { 'main.tf': 'terraform { cloud {} }', 'env/main.tf': MAIN };
    const run = await pin({ files }, { pin: { workdir: 'env' } });
    expect(await fetch(run)).toMatchObject({ kind: 'fetched' });
    expect(await expectRefusal({ files }, { pin: { workdir: 'other' } })).toMatchObject({
      reason: 'InvalidConfiguration',
      message: expect.stringContaining('"other"'),
    });
  });
});

describe('variables', () => {
  const readVariables = async (run: string) =>
    JSON.parse(
      (await server.worker('GET', `/runs/v1/${run}/artefact/variables`)).bytes.toString('utf8'),
    ) as unknown;

  it('of a run override workspace variables with the same key and type [T5.1]', async () => {
    const workspace = {
      variables: [
        { key: 'size', value: '1' },
        { key: 'size', value: 'env', variableType: 'environment' as const },
        { key: 'kept', value: '["a"]', valueFormat: 'hcl' as const, sensitive: true },
      ],
    };
    const run = await pin(
      { files: { 'main.tf': `${MAIN}variable "size" {}\nvariable "kept" {}\n` } },
      { workspace, run: { variables: [{ key: 'size', value: '2' }] } },
    );
    await fetch(run);
    const plain = { valueFormat: 'string', sensitive: false };
    expect(await readVariables(run)).toEqual([
      { key: 'size', value: 'env', variableType: 'environment', ...plain },
      { key: 'kept', value: '["a"]', variableType: 'terraform', valueFormat: 'hcl', sensitive: true },
      { key: 'size', value: '2', variableType: 'terraform', ...plain },
    ]);
  });

  it('with reserved names are rejected without revealing the value [T5.4]', async () => {
    const variables = [{ key: 'TF_LOG', value: 'canary-value', variableType: 'environment' as const }];
    const { reason, message } = await expectRefusal(
      { files: { 'main.tf': MAIN } },
      { workspace: { variables } },
    );
    expect(reason).toBe('InvalidVariable');
    expect(message).not.toContain('canary-value');
  });
});

describe('an archive', () => {
  const entries: [Partial<Header> & { name: string }, string?][] = [
    [{ name: 'main.tf' }, MAIN],
    [{ name: 'run.sh', mode: 0o755 }, '#!/bin/sh\n'],
    [{ name: 'link.tf', type: 'symlink', linkname: 'main.tf' }],
  ];

  it('is downloaded through redirects, unpacked whether compressed or not, and repacked identically [T5.2]', async () => {
    const tar = await buildTar(entries);
    const plain = await pin(serveArchive('/plain', tar));
    expect(await fetch(plain)).toMatchObject({ kind: 'fetched' });
    const zipped = gzipSync(tar);
    const target = await pin(serveArchive('/moved', zipped));
    pages.set('/moved', { status: 302, location: '/zipped' });
    pages.set('/zipped', { body: zipped });
    expect(await fetch(target)).toMatchObject({ kind: 'fetched' });
    const [one, two] = [await readStoredArchive(plain), await readStoredArchive(target)];
    expect(one.bytes.equals(two.bytes)).toBe(true);
    expect(one.names).toEqual(['link.tf', 'main.tf', 'run.sh']);
    expect(one.headers.map(({ type, mode }) => [type, mode & 0o100])).toEqual([
      ['symlink', expect.anything()],
      ['file', 0],
      ['file', 0o100],
    ]);
  });

  it('with a mismatched digest is not unpacked [T5.2]', async () => {
    const body = await buildTar(entries);
    expect(await expectRefusal(serveArchive('/other', body, 'a'.repeat(64)))).toMatchObject({
      reason: 'InvalidArchive',
      message: expect.stringContaining(digestOf(body)),
    });
  });

  it.each([
    ['..', { name: '../main.tf' }],
    ['a device', { name: 'null', type: 'character-device' }],
    ['an absolute path', { name: '/main.tf' }],
    ['a symlink that escapes it', { name: 'x', type: 'symlink', linkname: '../../etc' }],
  ] as [string, Partial<Header> & { name: string }][])('with %s is refused [T5.2]', async (_, header) => {
    expect(await expectRefusal(serveArchive('/bad', await buildTar([[header]])))).toMatchObject({
      reason: 'InvalidArchive',
    });
  });

  it('that is corrupt, or too large when unpacked, is rejected [T5.2] [T1.6]', async () => {
    expect(await expectRefusal(serveArchive('/text', Buffer.from('no archive'.repeat(100))))).toMatchObject({
      reason: 'InvalidArchive',
    });
    expect(
      await expectRefusal(serveArchive('/torn', gzipSync(await buildTar(entries)).subarray(0, 40))),
    ).toMatchObject({
      reason: 'InvalidArchive',
    });
    const bomb = gzipSync(Buffer.alloc(80 * 1024 ** 2));
    expect(await expectRefusal(serveArchive('/bomb', bomb))).toMatchObject({ reason: 'TooLarge' });
  });

  it('is requested four times on a server error, and once on a client error [T5.2]', async () => {
    const unavailable = serveArchive('/away', Buffer.from(''));
    pages.set('/away', { status: 503 });
    expect(await expectRefusal(unavailable)).toMatchObject({
      reason: 'FetchFailed',
      message: expect.stringMatching(/returned HTTP 503 .*4 times/),
    });
    expect(requestedPaths).toHaveLength(4);
    requestedPaths.length = 0;
    const gone = serveArchive('/gone', Buffer.from(''));
    pages.delete('/gone');
    expect(await expectRefusal(gone)).toMatchObject({
      reason: 'FetchFailed',
      message: expect.stringMatching(/returned HTTP 404/),
    });
    expect(requestedPaths).toHaveLength(1);
  });

  it('is not requested from an address that the egress policy blocks, even through a redirect [T5.2]', async () => {
    const run = await pin(serveArchive('/a', await buildTar(entries)));
    expect(await fetch(run, { allowLoopback: false })).toMatchObject({ reason: 'EgressRefused' });
    expect(requestedPaths).toEqual([]);
    const moved = serveArchive('/b', Buffer.from(''));
    pages.set('/b', { status: 302, location: `http://0.0.0.0:${(web.address() as AddressInfo).port}/a` });
    expect(await expectRefusal(moved)).toMatchObject({ reason: 'EgressRefused' });
  });
});

describe('git', () => {
  const at = (ref: string): Configuration => ({ git: { url: git.url, ref } });

  it('is fetched by branch, tag and commit from the checked address, regardless of the system resolver [T5.2]', async () => {
    const first = await git.commit({ 'main.tf': MAIN, 'env/x.tf': '' }, ['v1']);
    const second = await git.commit({ 'main.tf': `${MAIN}# changed\n` });
    const cases: [string, string][] = [
      ['main', second],
      ['v1', first],
      [first, first],
      [first.slice(0, 10), first],
    ];
    for (const [ref, commit] of cases) {
      const run = await pin(at(ref));
      const vcs = { commit, message: 'a change', ...(!commit.startsWith(ref) && { branch: ref }) };
      expect([ref, await fetch(run)]).toEqual([
        ref,
        { kind: 'fetched', lineage: '', serial: 0, commit, vcs },
      ]);
      const { files, names } = await readStoredArchive(run);
      expect(names).toEqual(['env/x.tf', 'main.tf']);
      expect(files.get('main.tf')?.includes('changed')).toBe(commit === second);
      // A retry after a lost response returns the same commit.
      expect(await fetch(run)).toMatchObject({ commit });
    }
  });

  it("converts line endings, and ignores the repository's hooks, filters and export attributes [T5.2]", async () => {
    await git.commit({
      '.gitattributes': '*.tf export-ignore filter=evil text eol=crlf\n',
      '.gitmodules': '[submodule "m"]\n\tpath = m\n\turl = https://git.example.test/other\n',
      'main.tf': MAIN,
    });
    const run = await pin(at('main'));
    expect(await fetch(run)).toMatchObject({ kind: 'fetched' });
    const { files } = await readStoredArchive(run);
    expect(files.get('main.tf')).toBe(MAIN.replace('\n', '\r\n'));
    expect(git.requests.every(({ url }) => url.startsWith('/tree/'))).toBe(true);
  });

  describe('with submodules [T5.2]', () => {
    let other: GitServer;
    let inner: string;
    beforeAll(async () => {
      // The helper below returns to the main branch, which must exist.
      await git.commit({});
      other = await startGitServer(join(folder, 'other'), git);
      inner = await other.commit({ 'inner.tf': '# inner' });
      await other.commit({ 'inner.tf': '# newer than the recorded commit' });
    });
    afterAll(() => other.close());

    /** Creates a commit of its own, with one file and one submodule at `path`. @returns its ID */
    async function commitWithSubmodule(path: string, commit: string, settings: string): Promise<string> {
      await git.git('checkout', '--quiet', '--orphan', `b-${randomUUID()}`);
      await git.git('rm', '-rfq', '--ignore-unmatch', '.');
      await git.commit({
        '.gitmodules': `[submodule "a.b"]\npath = ${path}\n${settings}\n`,
        'main.tf': MAIN,
      });
      await git.git('update-index', '--add', '--cacheinfo', `160000,${commit},${path}`);
      await git.git('commit', '--quiet', '-m', 'a submodule');
      const made = await git.git('rev-parse', 'HEAD');
      await git.git('checkout', '--quiet', '--force', 'main');
      return made;
    }
    const commitNested = async (): Promise<string> =>
      commitWithSubmodule(
        'vendor/net work',
        await commitWithSubmodule('deep', inner, `url = ${other.url}`),
        'url = ../.git',
      );

    it('includes the recorded commits, recursively', async () => {
      const commit = await commitNested();
      const run = await pin(at(commit));
      expect(await fetch(run)).toMatchObject({ kind: 'fetched', commit });
      const { files } = await readStoredArchive(run);
      expect(files.get('vendor/net work/main.tf')).toBe(MAIN);
      expect(files.get('vendor/net work/deep/inner.tf')).toBe('# inner');
    });

    it("sends the credentials only to the repository's own origin", async () => {
      const source = {
        url: git.url,
        ref: await commitNested(),
        credentials: { https: { username: 'u', password: 'secret' } },
      };
      const askForLogin: GitServer['intercept'] = (request, response) => {
        if (request.headers.authorization !== undefined) return false;
        response.writeHead(401, { 'www-authenticate': 'Basic realm="x"' }).end();
        return true;
      };
      git.intercept = other.intercept = askForLogin;
      other.requests.length = 0;
      const fetching = fetchWithSubmodules(source, {
        egress: createEgressPolicy({ allowLoopback: true }, resolve),
        env: { ...process.env, GIT_SSL_CAINFO: git.caFile },
        folder: await mkdtemp(join(folder, 'login-')),
        signal: new AbortController().signal,
      });
      await expect(fetching).rejects.toThrow(/^submodule vendor\/net work\/deep: .*could not read Username/);
      other.intercept = undefined;
      expect(other.requests.map(({ authorization }) => authorization)).toEqual([undefined]);
    });

    it('finds the commit on a server that serves only branches and tags', async () => {
      other.intercept = (request) => {
        delete request.headers['git-protocol'];
        return false;
      };
      const run = await pin(at(await commitWithSubmodule('m', inner, `url = ${other.url}`)));
      expect(await fetch(run)).toMatchObject({ kind: 'fetched' });
      other.intercept = undefined;
      expect((await readStoredArchive(run)).files.get('m/inner.tf')).toBe('# inner');
    });

    it('fails if a submodule cannot be fetched, unless the repository opts out of it', async () => {
      const refusalOf = async (commit: string, settings: string) =>
        (await expectRefusal(at(await commitWithSubmodule('m', commit, settings)))).message;
      expect(await refusalOf(inner, '')).toContain('submodule m: .gitmodules has no url');
      expect(await refusalOf(inner, `url = ${join(folder, 'other', 'tree')}`)).toContain('its url must be');
      expect(await refusalOf('1'.repeat(40), `url = ${other.url}`)).toMatch(
        /^submodule m: .* has no commit 1{40}/,
      );
      const skipped = await pin(at(await commitWithSubmodule('m', inner, 'update = none')));
      expect(await fetch(skipped)).toMatchObject({ kind: 'fetched' });
      expect((await readStoredArchive(skipped)).names).toEqual(['.gitmodules', 'main.tf']);
    });

    it('applies the egress policy to each submodule', async () => {
      const commit = await commitWithSubmodule('m', inner, `url = ${other.url}`);
      const policy = createEgressPolicy({ allowLoopback: true }, resolve);
      const refuse = (url: URL) => (url.port === String(other.port) ? 'the port is blocked' : undefined);
      other.requests.length = 0;
      expect(await fetch(await pin(at(commit)), { egress: { ...policy, refuse } })).toMatchObject({
        reason: 'EgressRefused',
        message: expect.stringMatching(/^submodule m: .*the port is blocked/),
      });
      expect(other.requests).toEqual([]);
    });
  });

  it('rejects a repository with a symlink that escapes it [T5.2]', async () => {
    const link = join(folder, 'git', 'tree', 'out');
    await symlink('../../etc', link);
    await git.commit({});
    expect(await expectRefusal(at('main'))).toMatchObject({ reason: 'InvalidArchive' });
    await unlink(link);
    await git.commit({});
  });

  it('rejects redirects, plain HTTP and addresses that the egress policy blocks [T5.2]', async () => {
    git.intercept = (request, response) => {
      response.writeHead(302, { location: `https://localhost:${git.port}${request.url}` }).end();
      return true;
    };
    expect(await expectRefusal(at('main'))).toMatchObject({
      reason: 'FetchFailed',
      message: expect.stringMatching(/302; redirects are not followed/),
    });
    expect(git.requests).toHaveLength(1);
    git.intercept = undefined;
    const clear = { git: { url: git.url.replace('https:', 'http:'), ref: 'main' } };
    expect(await expectRefusal(clear)).toMatchObject({ reason: 'EgressRefused' });
    git.requests.length = 0;
    const run = await pin(at('main'));
    expect(await fetch(run, { allowLoopback: false })).toMatchObject({ reason: 'EgressRefused' });
    expect(git.requests).toEqual([]);
  });

  it('fails immediately if the ref does not exist or access is denied [T5.2]', async () => {
    expect(await expectRefusal(at('nowhere'))).toMatchObject({
      reason: 'FetchFailed',
      message: expect.stringMatching(/nowhere/),
    });
    git.intercept = (_, response) => {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="x"' }).end();
      return true;
    };
    git.requests.length = 0;
    expect(await expectRefusal(at('main'))).toMatchObject({ reason: 'FetchFailed' });
    expect(git.requests).toHaveLength(1);
  });

  it("reports all of git's output, including the server's own message [T23.2]", async () => {
    git.intercept = (_, response) => {
      response
        .writeHead(403, { 'content-type': 'text/plain' })
        .end('The token has \u001b[1mexpired.\nAsk for a new one.');
      return true;
    };
    expect((await expectRefusal(at('main'))).message).toMatch(
      /remote: The token has expired\. remote: Ask for a new one\. fatal: .* 403; put a username and password/,
    );
  });

  it('adds .git to a URL if the server redirects it [T23.6]', async () => {
    git.intercept = (request, response) => {
      if (request.url?.startsWith('/tree.git/') === true) return false;
      response.writeHead(301, { location: request.url?.replace('/tree/', '/tree.git/') }).end();
      return true;
    };
    const run = await pin({ git: { url: `${git.origin(GIT_HOST)}/tree`, ref: 'main' } });
    expect(await fetch(run)).toMatchObject({ kind: 'fetched' });
  });

  it('leaves out ignored files, disables a stray link, and keeps 10,000 unrelated files [T23.4] [T23.5]', async () => {
    const { tree, commit } = await createGitRepository(join(folder, 'git'), 'monorepo');
    await symlink('/absent/bazel-out', join(tree, 'bazel-out'));
    const longName = `modules/net/${'ü'.repeat(80)}.txt`;
    const kept = {
      '.terraformignore': '*.md\n',
      'envs/prod/main.tf': 'module "net" { source = "../../modules/net" }',
      'modules/net/main.tf': MAIN,
      [longName]: 'a file with an extended header',
      'scripts/computed-path.sh': '',
      'vars/prod.tfvars': 'size = 1',
    };
    const unrelated = Object.fromEntries(
      Array.from({ length: 10_000 }, (_, index) => [`web/${index}.js`, '']),
    );
    await commit({ ...kept, ...unrelated, 'envs/prod/README.md': 'ignored' });
    const run = await pin(
      { git: { url: `${git.origin(GIT_HOST)}/monorepo`, ref: 'main' } },
      { pin: { workdir: 'envs/prod', options: { varFiles: ['../../vars/prod.tfvars'] } } },
    );
    expect(await fetch(run)).toMatchObject({
      omitted: expect.stringMatching(/"bazel-out"$/),
    });
    expect(Object.fromEntries((await readStoredArchive(run)).files)).toEqual({
      ...kept,
      ...unrelated,
      'bazel-out': '',
    });
  });

  it('leaves nothing on the disk [T5.5]', async () => {
    await fetch(await pin(at('main')));
    expect(
      (await readdir(tmpdir())).filter((name) => name.startsWith('drover-fetch-') && !folder.endsWith(name)),
    ).toEqual([]);
  });
});

describe('outputs of other workspaces [T9.4]', () => {
  const named = (dataName: string, workspace?: string): PinnedRemoteData => ({
    dataName,
    namespace: 'n',
    name: dataName,
    ...(workspace !== undefined && { workspace }),
  });

  it('become a data source that the engine reads, without the rest of the state', async () => {
    const source = randomUUID();
    const state = Buffer.from(
      '{"version":4,"terraform_version":"1.11.4","serial":3,"lineage":"l","outputs":{"cidr":{"value":"10.0.0.0/8","type":"string"}},"resources":[],"check_results":null,"hidden":"s3cret"}',
    );
    const { slots, versions, contents } = server.store;
    const bytes = async function* (): AsyncIterable<Uint8Array> {
      yield await Promise.resolve(state);
    };
    await slots.lock(source, { id: 'lock', info: '{}', user: 'u', mayRepair: false });
    await versions.addByUser(
      source,
      { lock: 'lock', user: 'u' },
      await storeCompleteState(contents, source, bytes()),
    );
    const files = { 'env/main.tf': 'output "seen" { value = data.terraform_remote_state.net.outputs.cidr }' };
    const run = await pin({ files }, { remoteData: [named('net', source)], pin: { workdir: 'env' } });
    expect(await fetch(run)).toMatchObject({ kind: 'fetched' });
    const found = await readStoredArchive(run);
    expect(found.names).toEqual([
      'env/.drover-remote-data/net.json',
      'env/drover_remote_data_net.tf.json',
      'env/main.tf',
    ]);
    expect(found.bytes.toString()).not.toContain('s3cret');
  });

  it('are rejected if the workspace does not share them or has none', async () => {
    const files = { 'main.tf': MAIN };
    expect(await expectRefusal({ files }, { remoteData: [named('closed')] })).toMatchObject({
      reason: 'OutputsNotShared',
      message: expect.stringContaining('n/closed'),
    });
    expect(await expectRefusal({ files }, { remoteData: [named('empty', randomUUID())] })).toMatchObject({
      reason: 'NoOutputs',
    });
  });
});

it('keeps the archive stored before a crash, even if the source has changed [T5.1]', async () => {
  const body = await buildTar([[{ name: 'main.tf' }, MAIN]]);
  const run = await pin(serveArchive('/a', body));
  const before = Buffer.from('an archive of an earlier try');
  await expectOk(server.worker('PUT', `/runs/v1/${run}/artefact/archive`, before));
  expect(await fetch(run)).toMatchObject({ kind: 'fetched' });
  const snapshot = (await expectOk(
    server.worker('GET', `/runs/v1/${run}/snapshot`),
  )) as unknown as RunSnapshot;
  expect(snapshot.archive).toBe(digestOf(before));
});

it('git goes through the proxy only if its policy has one [T23.10]', async () => {
  let tunnels = 0;
  web.on('connect', (_, client) => {
    tunnels += 1;
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(client, connect(git.port, '127.0.0.1'), client, () => undefined);
  });
  const proxy = { url: new URL(`http://127.0.0.1:${(web.address() as AddressInfo).port}`), except: [] };
  const egress = createEgressPolicy({ allowLoopback: true, proxy }, resolve);
  const commit = await (
    await createGitRepository(join(folder, 'git'), 'proxied')
  ).commit({ 'main.tf': MAIN });
  const source = { git: { url: `${git.origin(GIT_HOST)}/proxied`, ref: 'main' } };
  expect([await fetch(await pin(source), { egress: egress.withoutProxy() }), tunnels]).toMatchObject([
    { commit },
    0,
  ]);
  expect([await fetch(await pin(source), { egress }), tunnels > 0]).toMatchObject([{ commit }, true]);
});

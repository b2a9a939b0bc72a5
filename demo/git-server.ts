/** A git host on loopback for the demo and the tests: git's own HTTP backend behind TLS and a password. */
import { execFile, spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { requestUrl } from '../runtime/http-server.js';
import { createCertificateAuthority, issueCertificate, validFor } from '../runtime/keys/x509.js';

type CertificateAuthority = Awaited<ReturnType<typeof createCertificateAuthority>>;

export interface GitHttpsOptions {
  /** The directory `root/team/infra` is served as `/team/infra`. */
  root: string;
  /** The names in the certificate. */
  hosts: string[];
  /** If absent, no password is needed. */
  login?: { username: string; password: string };
  /** Default: a new CA. */
  ca?: CertificateAuthority | undefined;
  /** Handles a request in place of git if it returns true. */
  intercept?: (request: IncomingMessage, response: ServerResponse) => boolean;
}

export interface GitHttpsServer {
  port: number;
  origin: (host: string) => string;
  ca: CertificateAuthority;
  /** The file for `GIT_SSL_CAINFO`. */
  caFile: string;
  close: () => Promise<void>;
}

/** A repository with a working tree. A commit is visible to clients at once. */
export interface LocalRepository {
  tree: string;
  git: (...args: string[]) => Promise<string>;
  /** Writes the files and commits the whole tree. @returns the commit ID */
  commit: (files: Record<string, string>, message?: string) => Promise<string>;
}

const DAY_MS = 86_400_000;

/** Keeps the user's git configuration, such as commit signing, out of these repositories. */
const GIT_ENV = {
  PATH: process.env.PATH,
  GIT_CONFIG_GLOBAL: '/dev/null',
  GIT_CONFIG_NOSYSTEM: '1',
  GIT_AUTHOR_NAME: 'demo',
  GIT_AUTHOR_EMAIL: 'demo@example.test',
  GIT_COMMITTER_NAME: 'demo',
  GIT_COMMITTER_EMAIL: 'demo@example.test',
};

/** Creates an empty repository with the branch `main`. */
export async function createGitRepository(root: string, name: string): Promise<LocalRepository> {
  const tree = join(root, name);
  await mkdir(tree, { recursive: true });
  const git = async (...args: string[]): Promise<string> =>
    (
      await promisify(execFile)('git', ['-c', 'gc.auto=0', ...args], { cwd: tree, env: GIT_ENV })
    ).stdout.trim();
  await git('init', '--quiet', '--initial-branch=main');
  return {
    tree,
    git,
    async commit(files, message = 'a change') {
      for (const [path, text] of Object.entries(files)) {
        await mkdir(dirname(join(tree, path)), { recursive: true });
        await writeFile(join(tree, path), text);
      }
      await git('add', '--all');
      await git('commit', '--quiet', '--allow-empty', '-m', message);
      return git('rev-parse', 'HEAD');
    },
  };
}

export async function startGitHttpsServer(options: GitHttpsOptions): Promise<GitHttpsServer> {
  const { root, hosts, login, intercept } = options;
  const validity = validFor(new Date(), DAY_MS);
  const ca = options.ca ?? (await createCertificateAuthority('local git CA', validity));
  const { cert, key } = await issueCertificate(ca, { commonName: 'git', hosts, usage: ['server'], validity });
  const caFile = join(root, 'ca.pem');
  await mkdir(root, { recursive: true });
  await writeFile(caFile, ca.cert);
  const expected = login && `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`;
  const server = createServer({ cert, key }, (request, response) => {
    if (intercept?.(request, response) === true) return;
    if (expected === undefined || request.headers.authorization === expected)
      runBackend(root, request, response);
    else response.writeHead(401, { 'www-authenticate': 'Basic realm="git"' }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    port,
    origin: (host) => `https://${host}:${port}`,
    ca,
    caFile,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/** Runs `git http-backend` as a CGI program. */
function runBackend(root: string, request: IncomingMessage, response: ServerResponse): void {
  const { pathname, search } = requestUrl(request);
  const child = spawn('git', ['http-backend'], {
    stdio: ['pipe', 'pipe', 'ignore'],
    env: {
      ...GIT_ENV,
      GIT_PROJECT_ROOT: root,
      GIT_HTTP_EXPORT_ALL: '1',
      // Like on a real host, `/team/infra.git` names the same repository as `/team/infra`.
      PATH_INFO: pathname.replace(/(?<!\/)\.git\//, '/'),
      QUERY_STRING: search.slice(1),
      REQUEST_METHOD: request.method,
      CONTENT_TYPE: request.headers['content-type'] ?? '',
      GIT_PROTOCOL: String(request.headers['git-protocol'] ?? ''),
      ...(request.headers['content-encoding'] === 'gzip' && { HTTP_CONTENT_ENCODING: 'gzip' }),
    },
  });
  request.pipe(child.stdin);
  child.stdin.on('error', () => undefined);
  let head: Buffer | undefined = Buffer.alloc(0);
  child.stdout.on('data', (chunk: Buffer) => {
    if (head === undefined) return void response.write(chunk);
    head = Buffer.concat([head, chunk]);
    const end = head.indexOf('\r\n\r\n');
    if (end < 0) return;
    for (const line of head.subarray(0, end).toString().split('\r\n')) {
      const [name = '', value = ''] = line.split(': ');
      if (name.toLowerCase() === 'status') response.statusCode = Number(value.slice(0, 3));
      else response.setHeader(name, value);
    }
    response.write(head.subarray(end + 4));
    head = undefined;
  });
  child.on('error', () => response.destroy());
  child.on('close', () => response.end());
}

/** Serves a git repository over HTTPS, with git-http-backend behind a web server. */
import { execFile, spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:https';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { issueCertificate, createCertificateAuthority, validFor } from '../../../runtime/x509.js';

/** A host name that does not resolve anywhere. */
export const GIT_HOST = 'git.example.test';

/** A server with one repository. */
export interface GitServer {
  url: string;
  port: number;
  /** Path of the CA certificate that signed the server's certificate. */
  caFile: string;
  ca: Awaited<ReturnType<typeof createCertificateAuthority>>;
  /** Commits the files and tags the commit with `names`. @returns the commit ID */
  commit: (files: Record<string, string>, names?: string[]) => Promise<string>;
  /** Runs git in the repository. */
  git: (...args: string[]) => Promise<string>;
  /** Handles a request in place of the repository if it returns true. */
  intercept: ((request: IncomingMessage, response: ServerResponse) => boolean) | undefined;
  requests: { url: string; authorization: string | undefined }[];
  close: () => Promise<void>;
}

const DAY_MS = 86_400_000;

/** @param sibling another server, whose CA this one shares */
export async function startGitServer(folder: string, sibling?: GitServer): Promise<GitServer> {
  const tree = join(folder, 'tree');
  await mkdir(tree, { recursive: true });
  const env = {
    ...process.env,
    GIT_CONFIG_GLOBAL: '/dev/null',
    GIT_CONFIG_NOSYSTEM: '1',
    HOME: folder,
    GIT_AUTHOR_NAME: 'a',
    GIT_AUTHOR_EMAIL: 'a@b',
    GIT_COMMITTER_NAME: 'a',
    GIT_COMMITTER_EMAIL: 'a@b',
  };
  const git = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)('git', args, { cwd: tree, env })).stdout.trim();
  await git('init', '--quiet', '--initial-branch=main');
  const backend = join(await git('--exec-path'), 'git-http-backend');
  const validity = validFor(new Date(), DAY_MS);
  const ca = sibling?.ca ?? (await createCertificateAuthority('git test CA', validity));
  const { cert, key } = await issueCertificate(ca, {
    commonName: 'git',
    hosts: [GIT_HOST, 'localhost'],
    usage: ['server'],
    validity,
  });
  const caFile = join(folder, 'ca.pem');
  await writeFile(caFile, ca.cert);

  const server: GitServer = {
    url: '',
    port: 0,
    caFile,
    ca,
    git,
    intercept: undefined,
    requests: [],
    async commit(files, names = []) {
      for (const [path, text] of Object.entries(files)) {
        await mkdir(dirname(join(tree, path)), { recursive: true });
        await writeFile(join(tree, path), text);
      }
      await git('add', '--all');
      await git('commit', '--quiet', '--allow-empty', '-m', 'a change');
      for (const name of names) await git('tag', name);
      return git('rev-parse', 'HEAD');
    },
    close: () =>
      new Promise((resolve) => {
        http.close(() => resolve());
        http.closeAllConnections();
      }),
  };
  const http: Server = createServer({ cert, key }, (request, response) => {
    server.requests.push({ url: request.url ?? '', authorization: request.headers.authorization });
    if (server.intercept?.(request, response) === true) return;
    serve(request, response, {
      backend,
      env: { ...env, GIT_PROJECT_ROOT: folder, GIT_HTTP_EXPORT_ALL: '1' },
    });
  });
  await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve));
  server.port = (http.address() as AddressInfo).port;
  server.url = `https://${GIT_HOST}:${server.port}/tree/.git`;
  return server;
}

/** Runs git-http-backend as a CGI program. */
function serve(
  request: IncomingMessage,
  response: ServerResponse,
  { backend, env }: { backend: string; env: NodeJS.ProcessEnv },
): void {
  const { pathname, search } = new URL(request.url ?? '/', 'https://git');
  const child = spawn(backend, [], {
    env: {
      ...env,
      PATH_INFO: pathname,
      QUERY_STRING: search.slice(1),
      REQUEST_METHOD: request.method,
      CONTENT_TYPE: request.headers['content-type'] ?? '',
      GIT_PROTOCOL: String(request.headers['git-protocol'] ?? ''),
      ...(request.headers['content-encoding'] === 'gzip' && { HTTP_CONTENT_ENCODING: 'gzip' }),
    },
  });
  request.pipe(child.stdin);
  child.stdin.on('error', () => undefined);
  let head = Buffer.alloc(0);
  let isHead = true;
  child.stdout.on('data', (chunk: Buffer) => {
    if (!isHead) return void response.write(chunk);
    head = Buffer.concat([head, chunk]);
    const end = head.indexOf('\r\n\r\n');
    if (end < 0) return;
    isHead = false;
    for (const line of head.subarray(0, end).toString().split('\r\n')) {
      const [name = '', value = ''] = line.split(': ');
      if (name.toLowerCase() === 'status') response.statusCode = Number(value.slice(0, 3));
      else response.setHeader(name, value);
    }
    response.write(head.subarray(end + 4));
  });
  child.on('close', () => response.end());
}

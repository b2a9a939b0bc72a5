/**
 * Fetches a commit with the system's git (T5.2). It uses HTTPS, connects only to checked addresses, and ignores all
 * repository, user and system configuration. Credentials are kept in files that only this process and git read.
 */
import { spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { createSecretRedactor } from '../../../api/core/redact.js';
import { PRIVATE_FILE, createPrivateFolder } from '../../../components/terraform/shared/durable-files.js';
import { OperationRefused } from '../../../components/terraform/runner/refused.js';
import { portOf } from '../../core/addresses.js';
import { EgressRefused, type EgressPolicy } from '../../core/egress.js';
import { NotFetched } from './not-fetched.js';

export interface GitSource {
  url: string;
  ref: string;
  credentials?: { username: string; password: string };
  /** For a submodule, its directory in the configuration. */
  path?: string;
}

export interface GitOptions {
  egress: EgressPolicy;
  /** An empty directory. */
  folder: string;
  /** Only PATH and the certificate variables are passed on. */
  env: NodeJS.ProcessEnv;
  signal: AbortSignal;
}

const MAX_TEXT = 4000;
/** Errors that a retry cannot fix. */
const PERMANENT_ERROR =
  /couldn't find remote ref|Authentication failed|could not read (Username|Password)|not found|not our ref/i;
const SHORT_COMMIT = /^[0-9a-f]{7,39}$/;

/** A server that does not serve commits by ID reports one of these. */
const COMMIT_NOT_SERVED = /not our ref|unadvertised object/i;
const MAX_OUTPUT_BYTES = 16 * 1024 ** 2;

/** Runs git in a repository. @returns its output */
export type GitCommand = (args: string[]) => Promise<string>;

export interface FetchedCommit {
  commit: string;
  tar: string;
  git: GitCommand;
}

/**
 * Fetches a commit as a tar file, without its submodules.
 *
 * @throws Refused `EgressRefused`, `FetchFailed`
 * @throws NotFetched if a retry may help
 */
export async function fetchCommit(source: GitSource, options: GitOptions): Promise<FetchedCommit> {
  const { folder } = options;
  const url = new URL(source.url);
  const pinned = await resolvePinnedAddress(url, options.egress);
  const git = await createGitCommand(source, options, pinned);
  const repository = join(folder, 'repository');
  const tar = join(folder, 'commit.tar');
  await git(['init', '--quiet', '--bare', '--template=', repository]);
  // Override the repository's attributes, so that every file is exported unmodified.
  await mkdir(join(repository, 'info'), { recursive: true });
  await writeFile(
    join(repository, 'info', 'attributes'),
    '* -export-ignore -export-subst -text -ident -filter\n',
  );
  const inRepository: GitCommand = (args) => git([`--git-dir=${repository}`, ...args]);
  const name = await fetchRef(inRepository, url, source.ref);
  const commit = (await inRepository(['rev-parse', '--revs-only', `${name}^{commit}`])).trim();
  if (commit === '')
    throw new OperationRefused({
      reason: 'FetchFailed',
      message: `${source.url}: the repository has no commit ${source.ref}`,
    });
  const prefix = source.path === undefined ? [] : [`--prefix=${source.path}/`];
  await inRepository(['archive', '--format=tar', ...prefix, `--output=${tar}`, commit]);
  return { commit, tar, git: inRepository };
}

/** Fetches only the commit if possible, and otherwise all branches and tags. @returns the commit's local name */
async function fetchRef(git: GitCommand, url: URL, ref: string): Promise<string> {
  const fetch = (...args: string[]): Promise<string> =>
    git(['fetch', '--quiet', '--no-tags', '--no-recurse-submodules', ...args]);
  if (!SHORT_COMMIT.test(ref)) {
    try {
      await fetch('--depth=1', '--', url.href, `+${ref}:refs/fetched`);
      return 'refs/fetched';
    } catch (error) {
      if (!COMMIT_NOT_SERVED.test(errorMessage(error))) throw error;
    }
  }
  await fetch('--', url.href, '+refs/heads/*:refs/heads/*', '+refs/tags/*:refs/tags/*');
  return ref;
}

/**
 * Returns the addresses that git must connect to, in libcurl's resolve format, or undefined if the URL contains an IP
 * address.
 */
async function resolvePinnedAddress(url: URL, egress: EgressPolicy): Promise<string | undefined> {
  const refuse = (why: string): OperationRefused =>
    new OperationRefused({ reason: 'EgressRefused', message: `${url.origin} is not allowed: ${why}` });
  if (url.protocol !== 'https:') throw refuse('git repositories can be fetched only over https');
  const why = egress.refuse(url);
  if (why !== undefined) throw refuse(why);
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const port = portOf(url);
  try {
    const addresses = await egress.addresses(host, port);
    if (isIP(host) !== 0) return undefined;
    const texts = addresses.map(({ address, family }) => (family === 6 ? `[${address}]` : address));
    return `${host}:${port}:${texts.join(',')}`;
  } catch (error) {
    if (error instanceof EgressRefused) throw refuse(error.message);
    throw new NotFetched(`${url.origin}: ${errorMessage(error)}`);
  }
}

async function createGitCommand(
  { url, credentials }: GitSource,
  { folder, env, signal }: GitOptions,
  pinned: string | undefined,
): Promise<GitCommand> {
  const home = join(folder, 'home');
  await createPrivateFolder(home);
  const secrets = createSecretRedactor();
  if (credentials !== undefined) {
    secrets.add(credentials.password);
    await writeFile(join(home, 'username'), credentials.username, { mode: PRIVATE_FILE });
    await writeFile(join(home, 'password'), credentials.password, { mode: PRIVATE_FILE });
    // git reads the credentials from files through this script, so they never appear in arguments or environment
    // variables.
    const askpassScript =
      '#!/bin/sh\ncase "$1" in Username*) cat "$HOME/username" ;; *) cat "$HOME/password" ;; esac\n';
    await writeFile(join(home, 'ask'), askpassScript, { mode: 0o700 });
  }
  const certificates = env.GIT_SSL_CAINFO ?? env.SSL_CERT_FILE;
  const own: Record<string, string> = {
    PATH: env.PATH ?? '/usr/local/bin:/usr/bin:/bin',
    HOME: home,
    LC_ALL: 'C',
    GIT_CONFIG_NOSYSTEM: '1',
    GIT_CONFIG_GLOBAL: '/dev/null',
    GIT_ATTR_NOSYSTEM: '1',
    GIT_TERMINAL_PROMPT: '0',
    GIT_ASKPASS: credentials === undefined ? '' : join(home, 'ask'),
    ...(certificates !== undefined && { GIT_SSL_CAINFO: certificates }),
  };
  const settings = [
    ...['protocol.allow=never', 'protocol.https.allow=always', 'http.followRedirects=false', 'http.proxy='],
    ...['credential.helper=', 'core.hooksPath=/dev/null', 'core.askPass=', 'submodule.recurse=false'],
    ...['gc.auto=0', 'http.lowSpeedLimit=1000', 'http.lowSpeedTime=60', 'tar.umask=0022'],
    ...(pinned === undefined ? [] : [`http.curloptResolve=${pinned}`]),
  ].flatMap((setting) => ['-c', setting]);
  return async (args) => {
    const { code, out, err } = await runProcess('git', [...settings, ...args], {
      env: own,
      folder: home,
      signal,
    });
    if (code === 0) return out;
    const lastLine = secrets.redact(err).trim().split('\n').at(-1) ?? '';
    const message = `${url}: git exited with code ${code}: ${lastLine.slice(0, MAX_TEXT)}`;
    if (PERMANENT_ERROR.test(err)) throw new OperationRefused({ reason: 'FetchFailed', message });
    throw new NotFetched(message);
  };
}

/** Runs a process to completion. Aborting the signal kills its whole process group. */
async function runProcess(
  program: string,
  args: string[],
  { env, folder, signal }: { env: Record<string, string>; folder: string; signal: AbortSignal },
): Promise<{ code: number; out: string; err: string }> {
  signal.throwIfAborted();
  const child = spawn(program, args, { env, cwd: folder, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const out: Buffer[] = [];
  let outBytes = 0;
  let err = '';
  child.stdout.on('data', (chunk: Buffer) => {
    outBytes += chunk.length;
    if (outBytes <= MAX_OUTPUT_BYTES) out.push(chunk);
  });
  child.stderr.on('data', (chunk: Buffer) => (err = (err + chunk.toString()).slice(-MAX_TEXT)));
  const end = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
  };
  signal.addEventListener('abort', end, { once: true });
  try {
    const code = await new Promise<number>((resolve, reject) => {
      child.once('error', (error) =>
        reject(new NotFetched(`${program} cannot be started: ${error.message}`)),
      );
      child.once('close', (exit) => resolve(exit ?? -1));
    });
    signal.throwIfAborted();
    if (outBytes > MAX_OUTPUT_BYTES)
      throw new OperationRefused({
        reason: 'TooLarge',
        message: `the repository's listing has ${outBytes} bytes; the limit is ${MAX_OUTPUT_BYTES}`,
      });
    return { code, out: Buffer.concat(out).toString('utf8'), err };
  } finally {
    signal.removeEventListener('abort', end);
  }
}

/** Calls the API of GitHub, GitLab or Gitea with a workspace's token (T24.7). */
import { createSecretRedactor } from '../../../api/core/redact.js';
import {
  parseGitUrl,
  repositoryPath,
  webOrigin,
  type GitUrl,
} from '../../../api/terraform/source/git-url.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { CommitStatusTask } from '../../../workflows/terraform/contract/vcs.js';
import type { OutboundDeps } from '../../core/http-exchange.js';
import type { AccountReader } from '../fetch/account.js';
import { postToService, type ServicePostResult } from '../post.js';

const TIMEOUT_MS = 20_000;

export type HostAnswer = Extract<ServicePostResult, { kind: 'answered' }> & { isOk: boolean };

export interface HostApi {
  urls: { root: string; repository: string };
  /** @throws OperationRefused if it may not be sent; Error if a retry may help */
  call: (method: string, url: string, body?: object) => Promise<HostAnswer>;
}

export type HostDeps = OutboundDeps & { reader: Pick<AccountReader, 'secretKey'>; signal: AbortSignal };

export async function openHostApi(
  task: CommitStatusTask,
  { reader, signal, ...outgoing }: HostDeps,
): Promise<HostApi> {
  const { provider, repositoryUrl } = task;
  const repository = parseGitUrl(repositoryUrl);
  if (repository === undefined)
    throw new OperationRefused({ reason: 'InvalidSpec', message: `${repositoryUrl} is not a git URL` });
  const urls = buildApiUrls(task, repository);
  const token = await reader.secretKey(
    task.token,
    'which holds the token for commit statuses',
    new URL(urls.root).hostname,
  );
  const secrets = createSecretRedactor();
  secrets.add(token);
  const headers = new Map([
    ['authorization', `${provider === 'gitea' ? 'token' : 'Bearer'} ${token}`],
    ['content-type', 'application/json'],
    ['accept', provider === 'github' ? 'application/vnd.github+json' : 'application/json'],
    ['user-agent', 'drover'],
  ]);
  return {
    urls,
    async call(method, url, body) {
      const request = {
        method,
        url: new URL(url),
        headers,
        body: body && JSON.stringify(body),
        timeoutMs: TIMEOUT_MS,
      };
      return requireFinalAnswer(await postToService(request, outgoing, { signal, redact: secrets.redact }));
    },
  };
}

function requireFinalAnswer(answer: ServicePostResult): HostAnswer {
  if (answer.kind === 'refused') throw new OperationRefused(answer);
  if (answer.kind === 'broken') throw new Error(answer.message);
  const { status, text, message } = answer;
  // GitHub reports a rate limit as 403, and GitLab a concurrent update as 409.
  const isRateLimited = status === 429 || (status === 403 && /rate limit/i.test(text));
  if (isRateLimited || status === 408 || status === 409 || status >= 500) throw new Error(message);
  return { ...answer, isOk: status >= 200 && status < 300 };
}

export function buildApiUrls(
  { provider, apiUrl }: Pick<CommitStatusTask, 'provider' | 'apiUrl'>,
  repository: GitUrl,
): HostApi['urls'] {
  const path = repositoryPath(repository);
  const names = path.split('/');
  const api = (apiUrl ?? deriveApiUrl(provider, repository, names.slice(0, -2))).replace(/\/$/, '');
  if (provider !== 'gitlab') return { root: api, repository: `${api}/repos/${names.slice(-2).join('/')}` };
  // A GitLab below a path prefix has that prefix in both URLs.
  const prefix = new URL(api).pathname.replace(/api\/v4$/, '').slice(1);
  const project = path.startsWith(prefix) ? path.slice(prefix.length) : path;
  return { root: api, repository: `${api}/projects/${encodeURIComponent(project)}` };
}

/** @param prefix the segments before owner and name. In GitLab they are groups, so they cannot be told from a prefix. */
function deriveApiUrl(
  provider: CommitStatusTask['provider'],
  url: GitUrl,
  prefix: readonly string[],
): string {
  switch (provider) {
    case 'github':
      return /^(ssh\.)?github\.com$/.test(url.host) ? 'https://api.github.com' : `${webOrigin(url)}/api/v3`;
    case 'gitlab':
      return `${webOrigin(url)}/api/v4`;
    case 'gitea':
      return [webOrigin(url), ...prefix, 'api/v1'].join('/');
  }
}

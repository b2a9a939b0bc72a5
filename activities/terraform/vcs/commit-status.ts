/** Sets a commit status through the API of GitHub, GitLab or Gitea (T24.7). */
import { createSecretRedactor } from '../../../api/core/redact.js';
import { parseGitUrl, repositoryPath, webOrigin, type GitUrl } from '../../../api/terraform/git-url.js';
import type { CommitStatusTask, VcsResult } from '../../../workflows/terraform/contract-vcs.js';
import type { OutboundDeps } from '../../core/http-exchange.js';
import type { AccountReader } from '../fetch/account.js';
import { postToService, type ServicePostResult } from '../post.js';
import { refusedAnswer } from '../refusals.js';

const TIMEOUT_MS = 20_000;
const MAX_CONTEXT_LENGTH = 255;

/** The names of the states that differ from ours. */
const STATE_NAMES: Record<
  CommitStatusTask['provider'],
  Partial<Record<CommitStatusTask['state'], string>>
> = {
  github: { cancelled: 'error' },
  gitea: { cancelled: 'error' },
  gitlab: { failure: 'failed', cancelled: 'canceled' },
};

/** GitLab rejects a status whose state equals the current one. */
const SAME_STATE = /Cannot transition status/;

/** @throws Error if a retry may help */
export async function sendCommitStatus(
  task: CommitStatusTask,
  {
    reader,
    signal,
    ...outgoing
  }: OutboundDeps & { reader: Pick<AccountReader, 'secretKey'>; signal: AbortSignal },
): Promise<VcsResult> {
  const { provider, namespace, workspaceName, state, description } = task;
  const repository = parseGitUrl(task.repositoryUrl);
  if (repository === undefined) return refusedAnswer('InvalidSpec', `${task.repositoryUrl} is not a git URL`);
  const url = buildStatusUrl(task, repository);
  const token = await reader.secretKey(task.token, 'which holds the token for commit statuses', url.hostname);
  const secrets = createSecretRedactor();
  secrets.add(token);
  const headers = new Map([
    ['authorization', `${provider === 'gitea' ? 'token' : 'Bearer'} ${token}`],
    ['content-type', 'application/json'],
    ['accept', provider === 'github' ? 'application/vnd.github+json' : 'application/json'],
    ['user-agent', 'drover'],
  ]);
  const body = JSON.stringify({
    state: STATE_NAMES[provider][state] ?? state,
    context: `drover/${namespace}/${workspaceName}`.slice(0, MAX_CONTEXT_LENGTH),
    description,
  });
  const request = { url, headers, body, timeoutMs: TIMEOUT_MS };
  return evaluateResponse(await postToService(request, outgoing, { signal, redact: secrets.redact }));
}

function evaluateResponse(answer: ServicePostResult): VcsResult {
  if (answer.kind === 'refused') return refusedAnswer(answer.reason, answer.message);
  if (answer.kind === 'broken') throw new Error(answer.message);
  const { status, text, message } = answer;
  if ((status >= 200 && status < 300) || (status === 400 && SAME_STATE.test(text))) return { kind: 'sent' };
  // GitHub reports a rate limit as 403, and GitLab a concurrent update as 409.
  const isRateLimited = status === 429 || (status === 403 && /rate limit/i.test(text));
  if (isRateLimited || status === 408 || status === 409 || status >= 500) throw new Error(message);
  return refusedAnswer(
    'StatusRejected',
    `${message}; check spec.vcs.apiUrl, and that the token in spec.vcs.statusTokenSecretRef may set commit statuses`,
  );
}

export function buildStatusUrl(
  { provider, apiUrl, commit }: Pick<CommitStatusTask, 'provider' | 'apiUrl' | 'commit'>,
  repository: GitUrl,
): URL {
  const path = repositoryPath(repository);
  const names = path.split('/');
  const api = (apiUrl ?? deriveApiUrl(provider, repository, names.slice(0, -2))).replace(/\/$/, '');
  if (provider !== 'gitlab') return new URL(`${api}/repos/${names.slice(-2).join('/')}/statuses/${commit}`);
  // A GitLab below a path prefix has that prefix in both URLs.
  const prefix = new URL(api).pathname.replace(/api\/v4$/, '').slice(1);
  const project = path.startsWith(prefix) ? path.slice(prefix.length) : path;
  return new URL(`${api}/projects/${encodeURIComponent(project)}/statuses/${commit}`);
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

/** Reads the webhook payloads of GitHub, GitLab and Gitea (T24.5). Pure. */
import { z } from 'zod';
import { cutText, printable } from '../../../api/core/text.js';
import { COMMIT_ID, MAX_BRANCH_NAME } from '../../../api/terraform/schema/vcs.js';
import type { Revision, VcsProvider } from '../../../api/terraform/schema/vcs.js';

export type VcsEvent =
  /** `branch` is the branch that was pushed, or the target of the pull request. */
  | { kind: 'change'; repositoryUrls: string[]; branch: string; revision: Revision }
  | { kind: 'ignored'; why: string }
  | { kind: 'invalid'; message: string };

const BRANCH_PREFIX = 'refs/heads/';
const WEB_URL = /^https?:\/\/[^\s/@]+\/[!-~]{0,1500}$/;

const commit = z.string().regex(COMMIT_ID, 'must be a commit ID');
const number = z.int().min(1);
const url = z.string().nullish();

/** Gitea's payloads follow those of GitHub. */
const repository = z.object({ clone_url: z.string(), ssh_url: url });
const push = z.object({ ref: z.string(), after: commit });
const githubPush = push.extend({ repository });
const side = z.object({ ref: z.string(), repo: z.object({ id: z.number() }).nullish() });
const githubPullRequest = z.object({
  action: z.string(),
  repository,
  changes: z.object({ base: z.unknown().optional(), ref: z.unknown().optional() }).nullish(),
  pull_request: z.object({
    number,
    state: z.string(),
    html_url: url,
    head: side.extend({ sha: commit }),
    base: side,
  }),
});

const project = z.object({ git_http_url: z.string(), git_ssh_url: url });
const gitlabPush = push.extend({ project });
const gitlabMergeRequest = z.object({
  project,
  changes: z.object({ target_branch: z.unknown().optional() }).nullish(),
  object_attributes: z.object({
    iid: number,
    state: z.string(),
    action: z.string().optional(),
    /** Set if an update has pushed commits. */
    oldrev: z.string().nullish(),
    url,
    source_branch: z.string(),
    target_branch: z.string(),
    source_project_id: z.number().nullish(),
    target_project_id: z.number(),
    last_commit: z.object({ id: commit }),
  }),
});

/** @param type the value of the provider's event header */
export function parseVcsEvent(provider: VcsProvider, type: string, payload: unknown): VcsEvent {
  const read = <T>(schema: z.ZodType<T>, convert: (value: T) => VcsEvent): VcsEvent => {
    const parsed = schema.safeParse(payload);
    if (parsed.success) return convert(parsed.data);
    const problems = parsed.error.issues.map(
      ({ path, message }) => `${['body', ...path].join('.')}: ${message}`,
    );
    return { kind: 'invalid', message: problems.join('; ') };
  };
  switch (`${provider === 'gitlab' ? 'gitlab' : 'github'} ${type}`) {
    case 'github push':
      return read(githubPush, (body) => toPushEvent(body, body.repository));
    case 'github pull_request':
      return read(githubPullRequest, fromGithubPullRequest);
    case 'gitlab Push Hook':
      return read(gitlabPush, (body) => toPushEvent(body, body.project));
    case 'gitlab Merge Request Hook':
      return read(gitlabMergeRequest, fromGitlabMergeRequest);
    default:
      return { kind: 'ignored', why: 'only pushes and pull requests start runs' };
  }
}

type RepositoryUrls = Record<string, string | null | undefined>;

const listUrls = (urls: RepositoryUrls): string[] => Object.values(urls).flatMap((each) => each ?? []);

function toPushEvent({ ref, after }: z.infer<typeof push>, urls: RepositoryUrls): VcsEvent {
  if (!ref.startsWith(BRANCH_PREFIX)) return { kind: 'ignored', why: 'the push is not to a branch' };
  if (/^0+$/.test(after)) return { kind: 'ignored', why: 'the push deletes a branch' };
  const branch = ref.slice(BRANCH_PREFIX.length);
  return { kind: 'change', repositoryUrls: listUrls(urls), branch, revision: { commit: after } };
}

const NOTHING_NEW: VcsEvent = { kind: 'ignored', why: 'the pull request is closed or has no new commit' };

function fromGithubPullRequest(body: z.infer<typeof githubPullRequest>): VcsEvent {
  const { number: id, state, html_url: page, head, base } = body.pull_request;
  const isRetargeted = body.action === 'edited' && (body.changes?.base ?? body.changes?.ref ?? null) !== null;
  const hasNewCommit = ['opened', 'reopened', 'synchronize', 'synchronized'].includes(body.action);
  if (state !== 'open' || !(hasNewCommit || isRetargeted)) return NOTHING_NEW;
  // A deleted fork has no repository. With Gitea's AGit flow, any reader proposes a commit without a branch.
  const isFork =
    head.repo?.id === undefined || head.repo.id !== base.repo?.id || head.ref.startsWith('refs/');
  const revision = toRevision({ commit: head.sha, branch: head.ref, number: id, page, isFork });
  return { kind: 'change', repositoryUrls: listUrls(body.repository), branch: base.ref, revision };
}

function fromGitlabMergeRequest(body: z.infer<typeof gitlabMergeRequest>): VcsEvent {
  const request = body.object_attributes;
  const { action = '', oldrev, state } = request;
  const isUpdated = action === 'update' && (oldrev ?? body.changes?.target_branch ?? null) !== null;
  if (state !== 'opened' || !(['open', 'reopen'].includes(action) || isUpdated)) return NOTHING_NEW;
  const revision = toRevision({
    commit: request.last_commit.id,
    branch: request.source_branch,
    number: request.iid,
    page: request.url,
    isFork: request.source_project_id !== request.target_project_id,
  });
  return { kind: 'change', repositoryUrls: listUrls(body.project), branch: request.target_branch, revision };
}

const toRevision = (of: {
  commit: string;
  branch: string;
  number: number;
  page: string | null | undefined;
  isFork: boolean;
}): Revision => ({
  commit: of.commit,
  branch: cutText(printable(of.branch), MAX_BRANCH_NAME - 1, '…'),
  pullRequest: {
    number: of.number,
    ...(typeof of.page === 'string' && WEB_URL.test(of.page) && { url: of.page }),
    ...(of.isFork && { isFork: true }),
  },
});

/** Reads the webhook payloads of GitHub, GitLab and Gitea (T24.5). Pure. */
import { z } from 'zod';
import { cutText, printable } from '../../../api/core/text.js';
import { COMMIT_ID, MAX_BRANCH_NAME } from '../../../api/terraform/schema/vcs.js';
import type { Revision, VcsDelivery, VcsProvider } from '../../../api/terraform/schema/vcs.js';
import { toBranchName } from '../../../api/terraform/source/git-url.js';

export type VcsEvent =
  /** `branch` is the branch that was pushed, or the target of the pull request. */
  | { kind: 'change'; repositoryUrls: string[]; branch: string; revision: VcsDelivery; isClosed?: true }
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

const githubMergeGroup = z.object({
  action: z.string(),
  repository,
  merge_group: z.object({ head_sha: commit, head_ref: z.string(), base_ref: z.string() }),
});

const project = z.object({ git_http_url: z.string(), git_ssh_url: url });
const gitlabPush = push.extend({ project });
const gitlabMergeRequest = z.object({
  project,
  object_attributes: z.object({
    iid: number,
    state: z.string(),
    action: z.string().optional(),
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
    case 'github merge_group':
      return read(githubMergeGroup, fromGithubMergeGroup);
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
  const isClosed = body.action === 'closed';
  if (!isClosed && (state !== 'open' || !(hasNewCommit || isRetargeted))) return NOTHING_NEW;
  // A deleted fork has no repository. With Gitea's AGit flow, any reader proposes a commit without a branch.
  const isFork =
    head.repo?.id === undefined || head.repo.id !== base.repo?.id || head.ref.startsWith('refs/');
  const revision = toRevision({ commit: head.sha, branch: head.ref, number: id, page, isFork });
  return {
    kind: 'change',
    repositoryUrls: listUrls(body.repository),
    branch: base.ref,
    revision: { ...revision, ...(body.action === 'reopened' && { isReopened: true }) },
    ...(isClosed && { isClosed }),
  };
}

function fromGithubMergeGroup({
  action,
  merge_group: group,
  ...body
}: z.infer<typeof githubMergeGroup>): VcsEvent {
  if (action !== 'checks_requested') return { kind: 'ignored', why: 'the merge queue requests no check' };
  const [, id] = /\/pr-([1-9]\d{0,8})-[0-9a-f]+$/.exec(group.head_ref) ?? [];
  if (id === undefined)
    return { kind: 'invalid', message: 'body.merge_group.head_ref: must end with /pr-NUMBER-COMMIT' };
  const revision = { commit: group.head_sha, pullRequest: { number: Number(id), isMergeQueue: true } };
  return {
    kind: 'change',
    repositoryUrls: listUrls(body.repository),
    branch: toBranchName(group.base_ref),
    revision,
  };
}

function fromGitlabMergeRequest(body: z.infer<typeof gitlabMergeRequest>): VcsEvent {
  const request = body.object_attributes;
  const { action = '', state } = request;
  const isClosed = action === 'close' || action === 'merge';
  // An update does not always show that the target has changed. A commit that has its run gets no second one.
  if (!isClosed && (state !== 'opened' || !['open', 'reopen', 'update'].includes(action))) return NOTHING_NEW;
  const revision = toRevision({
    commit: request.last_commit.id,
    branch: request.source_branch,
    number: request.iid,
    page: request.url,
    isFork: request.source_project_id !== request.target_project_id,
  });
  return {
    kind: 'change',
    repositoryUrls: listUrls(body.project),
    branch: request.target_branch,
    revision: { ...revision, ...(action === 'reopen' && { isReopened: true }) },
    ...(isClosed && { isClosed }),
  };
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

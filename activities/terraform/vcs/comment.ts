/** Keeps one comment with the plan on a pull request (T24.15). Its first line identifies the workspace. */
import { z } from 'zod';
import { parseJson } from '../../../api/core/json.js';
import { cutText } from '../../../api/core/text.js';
import type { PlanExcerpt } from '../../../api/terraform/review.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { CommitStatusTask } from '../../../workflows/terraform/contract/vcs.js';
import type { HostAnswer, HostApi } from './host-api.js';

/** GitHub accepts 65,536 characters in all. */
const MAX_PLAN_CHARACTERS = 60_000;
/** A page of comments of that size must fit the limit of a response. */
const PAGE_SIZE = 10;
const MAX_PAGES = 250;
const FENCE = '```';

export const buildCommentHead = ({
  namespace,
  workspaceName,
  commit,
  description,
}: Pick<CommitStatusTask, 'namespace' | 'workspaceName' | 'commit' | 'description'>): string =>
  [
    `<!-- drover/${namespace}/${workspaceName} -->`,
    `**Workspace \`${namespace}/${workspaceName}\`** at ${commit}`,
    `\`${description}\``,
  ].join('\n\n');

export function buildPlanComment(
  {
    namespace,
    workspaceName,
    commit,
    description,
    ofRun: run,
    notes = [],
  }: Pick<CommitStatusTask, 'namespace' | 'workspaceName' | 'commit' | 'description' | 'ofRun' | 'notes'>,
  plan: PlanExcerpt | undefined,
  link: string | undefined,
): string {
  const command = (verb: string): string => `\`drover tf ${verb} ${run?.name} -n ${namespace}\``;
  const text = toInertLines(plan?.text ?? '');
  const shown = cutText(text, MAX_PLAN_CHARACTERS, '');
  return [
    buildCommentHead({ namespace, workspaceName, commit, description }),
    ...notes.map((note) => `\`The run ${note}\``),
    plan === undefined
      ? `There is no plan text. For the cause, run ${command('describe')}.`
      : `<details><summary>Plan</summary>\n\n${FENCE}\n${shown}\n${FENCE}\n\n</details>`,
    ...(plan?.isCut === true || shown !== text
      ? [`**The plan is too long for a comment.** To read all of it, run ${command('show')}.`]
      : []),
    ...(link === undefined ? [] : [`[Open the run](${link})`]),
  ].join('\n\n');
}

/** Once indented, a line can neither close the code block nor be a quick action of GitLab. */
const toInertLines = (text: string): string => text.trimEnd().replaceAll(/^(?= {0,3}```|\/|>>>)/gm, '    ');

const account = z.object({ id: z.number(), type: z.string().optional() });
const commentList = z.array(
  z.object({
    id: z.number(),
    body: z.string().nullish(),
    user: account.nullish(),
    author: account.nullish(),
  }),
);

/** @throws OperationRefused `CommentRejected` */
export async function upsertComment(
  api: HostApi,
  provider: CommitStatusTask['provider'],
  pullRequest: number,
  body: string,
  { mayCreate = true } = {},
): Promise<void> {
  const { repository } = api.urls;
  const list =
    provider === 'gitlab'
      ? `${repository}/merge_requests/${pullRequest}/notes`
      : `${repository}/issues/${pullRequest}/comments`;
  const [method, edit] = provider === 'gitlab' ? ['PUT', list] : ['PATCH', `${repository}/issues/comments`];
  const id = await findOwnComment(api, provider, list, body.slice(0, body.indexOf('\n')));
  if (id === undefined && !mayCreate) return;
  const answer = await (id === undefined
    ? api.call('POST', list, { body })
    : api.call(method, `${edit}/${id}`, { body }));
  if (!answer.isOk) throw rejection(answer);
}

/** The author is checked, because a user who copied the marker could later edit the plan. */
async function findOwnComment(
  { call, urls }: HostApi,
  provider: CommitStatusTask['provider'],
  list: string,
  marker: string,
): Promise<number | undefined> {
  const user = await call('GET', `${urls.root}/user`);
  // The token of a GitHub App has no user.
  const self = provider === 'github' && user.status === 403 ? undefined : readAnswer(account, user);
  for (let page = 1; page <= MAX_PAGES; page += 1) {
    const comments = readAnswer(commentList, await call('GET', `${list}?per_page=${PAGE_SIZE}&page=${page}`));
    const own = comments.find(
      ({ body, user: writer, author = writer }) =>
        body?.startsWith(marker) === true &&
        (self === undefined ? author?.type === 'Bot' : author?.id === self.id),
    );
    // Gitea returns all comments at once.
    if (own !== undefined || comments.length === 0 || provider === 'gitea') return own?.id;
  }
  throw rejection({ message: `the pull request has more than ${PAGE_SIZE * MAX_PAGES} comments` });
}

function readAnswer<T>(schema: z.ZodType<T>, answer: HostAnswer): T {
  const parsed = schema.safeParse(parseJson(answer.text));
  if (answer.isOk && parsed.success) return parsed.data;
  throw rejection(
    answer.isOk ? { message: `${answer.message}, which is too long or not what its API documents` } : answer,
  );
}

const rejection = ({ message }: { message: string }): OperationRefused =>
  new OperationRefused({
    reason: 'CommentRejected',
    message: `the status is set, but not the comment: ${message}; the token in spec.vcs.statusTokenSecretRef must be able to read its user and write comments`,
  });

/** Sets a commit status, and the comment that goes with it (T24.7). */
import {
  STATUS_KEPT,
  type CommitStatusTask,
  type VcsResult,
} from '../../../workflows/terraform/contract/vcs.js';
import { refusedAnswer } from '../refusals.js';
import { buildConsoleLinks } from '../run-facts.js';
import type { TaskServer } from '../tasks/task-server.js';
import { buildCommentHead, buildPlanComment, upsertComment } from './comment.js';
import { openHostApi, type HostAnswer, type HostApi, type HostDeps } from './host-api.js';
import { z } from 'zod';
import { parseJson } from '../../../api/core/json.js';

/** Of a context and, in GitLab, of a URL. */
const MAX_FIELD_LENGTH = 255;

/** The names of the states that differ from ours. */
const STATE_NAMES: Record<
  CommitStatusTask['provider'],
  Partial<Record<CommitStatusTask['state'], string>>
> = {
  github: { cancelled: 'error' },
  gitea: { cancelled: 'error' },
  gitlab: { failure: 'failed', cancelled: 'canceled' },
};

export interface StatusDeps {
  server: Pick<TaskServer, 'planExcerpt'>;
  consoleUrl?: string | undefined;
}

/** @throws OperationRefused; Error if a retry may help */
export async function sendCommitStatus(
  task: CommitStatusTask,
  { server, consoleUrl, ...deps }: HostDeps & StatusDeps,
): Promise<VcsResult> {
  const { ofRun: run, commentOn, state } = task;
  const api = await openHostApi(task, deps);
  const link = buildConsoleLinks(consoleUrl, { ...task, runName: run?.name ?? '' })?.[
    run ? 'run' : 'workspace'
  ];
  const withdrawPlan = async (): Promise<VcsResult> => {
    if (task.withdrawsCommentOn !== undefined)
      await upsertComment(api, task.provider, task.withdrawsCommentOn, buildCommentHead(task), {
        mayCreate: false,
      });
    return { kind: 'sent' };
  };
  if (task.isCommentOnly === true) return withdrawPlan();
  const answer = await postStatus(api, task, link);
  if (isRefusedTransition(answer) && state === 'pending')
    return refusedAnswer(STATUS_KEPT, 'GitLab keeps the text of an unfinished status until the next state');
  if (!answer.isOk)
    return refusedAnswer(
      'StatusRejected',
      `${answer.message}; check spec.vcs.apiUrl, and that the token in spec.vcs.statusTokenSecretRef may set commit statuses`,
    );
  if (run !== undefined && commentOn !== undefined)
    await upsertComment(
      api,
      task.provider,
      commentOn,
      buildPlanComment(task, await server.planExcerpt(run.uid), link),
    );
  return withdrawPlan();
}

/** GitLab's unfinished status can only go from `pending` to `running`. */
const isRefusedTransition = ({ status, text }: HostAnswer): boolean =>
  status === 400 && text.includes('Cannot transition status');

const mergeRequestSchema = z.object({
  head_pipeline: z.object({
    id: z.number(),
    sha: z.string(),
    ref: z.string(),
    project_id: z.number().optional(),
  }),
  project_id: z.number().optional(),
});

/**
 * GitLab looks a pipeline up by commit and ref, and creates one if none matches. A merge request pipeline has a ref of
 * its own, so the branch would put the status into a second pipeline, which then decides about the merge.
 */
async function locatePipeline(
  { call, urls }: HostApi,
  { mergeRequest, commit, ref }: CommitStatusTask,
): Promise<{ ref: string | undefined; pipeline_id?: number }> {
  if (mergeRequest === undefined) return { ref };
  const { text } = await call('GET', `${urls.repository}/merge_requests/${mergeRequest}`);
  const { head_pipeline: head, project_id: project } =
    mergeRequestSchema.safeParse(parseJson(text)).data ?? {};
  // A status cannot join a pipeline of merged results, which has another commit, or one in a fork.
  return head?.sha === commit && head.project_id === project
    ? { ref: head.ref, pipeline_id: head.id }
    : { ref };
}

async function postStatus(
  api: HostApi,
  task: CommitStatusTask,
  link: string | undefined,
): Promise<HostAnswer> {
  const { provider, namespace, workspaceName, commit, state, description, needsUser } = task;
  const { call, urls } = api;
  const isGitlab = provider === 'gitlab';
  const pipeline = isGitlab ? await locatePipeline(api, task) : {};
  const post = (name: string): Promise<HostAnswer> =>
    call('POST', `${urls.repository}/statuses/${commit}`, {
      state: name,
      context: `drover/${namespace}/${workspaceName}`.slice(0, MAX_FIELD_LENGTH),
      description,
      target_url:
        isGitlab && link !== undefined && link.length > MAX_FIELD_LENGTH ? new URL(link).origin : link,
      ...pipeline,
    });
  const answer = await post(STATE_NAMES[provider][state] ?? state);
  return isRefusedTransition(answer) && state === 'pending' && needsUser === true ? post('running') : answer;
}

/** The fields of workspaces and runs that concern version control (T23, T24). */
import { z } from 'zod';
import { cel, duration, time } from '../../core/schema.js';
import { httpUrl, keyReference } from './common.js';

export const VCS_PROVIDERS = ['github', 'gitlab', 'gitea'] as const;
export type VcsProvider = (typeof VCS_PROVIDERS)[number];

/** The number of webhook deliveries that may wait for one workspace. */
export const MAX_PENDING_DELIVERIES = 50;
/** The number of closed pull requests, and of statuses without a run, that a workspace keeps track of. */
export const MAX_TRACKED = 200;
export const MAX_COMMIT_MESSAGE = 200;
export const MAX_BRANCH_NAME = 255;
export const COMMIT_ID = /^[0-9a-f]{40}([0-9a-f]{24})?$/;

const commitId = (text: string) =>
  z.string().regex(COMMIT_ID, 'must be a full commit ID in lowercase').max(64).describe(text);

export const vcsSchema = z
  .object({
    provider: z
      .enum(VCS_PROVIDERS)
      .optional()
      .describe(
        'github, gitlab or gitea, which includes Forgejo. Required for webhooks and commit statuses.',
      ),
    pollInterval: duration('How often the branch is checked for new commits (default: never; at least 5s).')
      .meta(
        cel({
          rule: "duration(self) >= duration('5s') && duration(self) <= duration('24h')",
          message: 'must be between 5s and 24h',
        }),
      )
      .optional(),
    webhookSecretRef: keyReference(
      "The secret of the repository's webhook. Without it, the workspace accepts no webhooks.",
    ).optional(),
    paths: z
      .array(z.string().min(1).max(255))
      .min(1)
      .max(100)
      .optional()
      .describe(
        'Glob patterns, relative to the root of the repository. A commit starts a run only if it changes a matching file; a leading ! excludes files. Default: the workdir, the var-files, and the local modules and files that the configuration refers to.',
      ),
    pullRequests: z
      .enum(['SameRepository', 'IncludeForks', 'None'])
      .optional()
      .describe(
        "Which pull requests start a plan-only run: SameRepository (default), IncludeForks or None. A plan runs the pull request's code with the workspace's credentials.",
      ),
    statusTokenSecretRef: keyReference(
      'An API token that may set commit statuses. Without it, no statuses are set.',
    ).optional(),
    supersede: z
      .boolean()
      .optional()
      .describe('Whether a push cancels the queued runs of earlier pushes (default false).'),
    requiredCheck: z
      .boolean()
      .optional()
      .describe(
        'Whether a pull request that touches none of the paths gets a passing status, and merge queues are planned (default false).',
      ),
    comment: z
      .boolean()
      .optional()
      .describe(
        "Whether a pull request gets a comment with the masked plan, which all of the repository's readers see (default false).",
      ),
    apiUrl: httpUrl(
      "Base URL of the provider's API (default: derived from the repository's URL).",
    ).optional(),
  })
  .meta(
    cel(
      {
        rule: 'has(self.pollInterval) || has(self.webhookSecretRef)',
        message: 'at least one of pollInterval and webhookSecretRef must be set',
      },
      {
        rule: 'has(self.provider) || !(has(self.webhookSecretRef) || has(self.statusTokenSecretRef))',
        message: 'provider is required for webhookSecretRef and statusTokenSecretRef',
      },
      {
        rule: 'has(self.statusTokenSecretRef) || !(has(self.requiredCheck) && self.requiredCheck || has(self.comment) && self.comment)',
        message: 'requiredCheck and comment need statusTokenSecretRef',
      },
    ),
  )
  .describe('Starts runs for pushes to the branch in configuration.git, and for pull requests into it.');
export type VcsSpec = z.infer<typeof vcsSchema>;

const revisionFields = {
  commit: commitId('ID of the commit.'),
  branch: z
    .string()
    .max(MAX_BRANCH_NAME)
    .optional()
    .describe('Branch or tag of the commit. For a pull request, its source branch.'),
  pullRequest: z
    .object({
      number: z.int().min(1).describe('Number of the pull request.'),
      url: httpUrl('Web page of the pull request.').optional(),
      isFork: z.boolean().optional().describe('Whether the commit comes from another repository.'),
      isMergeQueue: z.boolean().optional().describe('Whether the commit is its merge in a merge queue.'),
    })
    .optional()
    .describe('The pull request, or merge request, that proposes the commit.'),
} as const;

export const revisionSchema = z
  .object(revisionFields)
  .describe("A commit of the workspace's repository, which is used instead of configuration.git.ref.");
export type Revision = z.infer<typeof revisionSchema>;

const deliverySchema = z
  .object({
    ...revisionFields,
    isReopened: z.boolean().optional().describe('Whether a plan that did not succeed is repeated.'),
  })
  .describe('A pushed commit or a pull request.');
export type VcsDelivery = z.infer<typeof deliverySchema>;

export const runVcsStatusSchema = z
  .object({
    ...revisionFields,
    message: z.string().max(MAX_COMMIT_MESSAGE).optional().describe('Subject of the commit message.'),
    isBehind: z.boolean().optional().describe('Whether the pull request lacks commits of its base branch.'),
    commitUrl: z.string().max(4096).optional().describe('Web page of the commit, if the provider is known.'),
  })
  .describe('The commit that the run uses, if its configuration comes from git.');
export type RunVcsStatus = z.infer<typeof runVcsStatusSchema>;

export const commitStatusSchema = z
  .object({
    state: z.enum(['pending', 'success', 'failure', 'cancelled']).describe('State of the commit status.'),
    description: z.string().max(140).describe('Text of the commit status.'),
    sequence: z.int().min(1).describe('Counts the statuses of this run.'),
    delivery: z.enum(['sending', 'sent', 'failed']).describe('Whether the provider has accepted the status.'),
    errorMessage: z.string().max(1000).optional().describe('Why the delivery failed or is being retried.'),
  })
  .describe('The latest commit status of a run with spec.vcs.');
export type CommitStatusRecord = z.infer<typeof commitStatusSchema>;

export const workspaceVcsStatusSchema = z
  .object({
    source: z.string().max(64).optional().describe('Digest of the repository URL and the branch.'),
    commit: commitId('The newest commit of the branch at the last check.').optional(),
    commitSeenAt: time('When that commit was first seen.'),
    lastCheckAt: time('When the last check ended.'),
    checkedGeneration: z.int().optional().describe('Generation of the spec at the last check.'),
    checks: z.int().min(0).optional().describe('Number of checks that have ended.'),
    failures: z.int().min(1).optional().describe('Number of consecutive checks that have failed.'),
    pending: z
      .array(deliverySchema)
      .max(MAX_PENDING_DELIVERIES)
      .optional()
      .describe('Webhook deliveries that wait for the next check.'),
    expected: z
      .object({ commit: commitId('ID of the commit.'), until: time('When the additional checks end.') })
      .optional()
      .describe('A commit that a webhook has reported, and that the branch did not show yet.'),
    closed: z.array(z.int().min(1)).max(MAX_TRACKED).optional().describe('Recently closed pull requests.'),
    untouched: z
      .array(z.object({ ...revisionFields, check: z.int().describe('Number of the check that found it.') }))
      .max(MAX_TRACKED)
      .optional()
      .describe('Pull requests without a run whose passing status is being sent.'),
    removed: z
      .array(
        z.object({
          run: z.string().max(253).describe('Name of the run.'),
          commit: commitId('ID of its commit.'),
        }),
      )
      .max(200)
      .optional()
      .describe('Unfinished runs whose commit a force-push has removed from the branch.'),
  })
  .describe('What Drover knows about the branch.');
export type WorkspaceVcsStatus = z.infer<typeof workspaceVcsStatusSchema>;

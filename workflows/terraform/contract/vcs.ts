/**
 * Calls to a git host (T24). The bridge has no egress from the cluster, so it starts this workflow for each check of a
 * branch and for each commit status. Tasks and results are sealed, because a task directs credentials to a URL and a
 * result starts runs.
 */
import type { TfRefusedAnswer } from './activities.js';

/** The workflow type. It runs on the main task queue. */
export const VCS_WORKFLOW = 'tfVcsCall';

interface VcsTaskBase {
  /** The workflow's ID, which binds a result to its task. */
  id: string;
  namespace: string;
  workspaceName: string;
  /** The service account that reads the Secrets. */
  account?: string | undefined;
}

/** Finds out which commits start a run. */
export interface BranchCheckTask extends VcsTaskBase {
  kind: 'check';
  git: { url: string; ref: string; credentialsSecretRef?: { name: string } | undefined };
  filter: { workdir: string; varFiles?: string[] | undefined; paths?: string[] | undefined };
  /** The head of the branch at the previous check. */
  previous?: string | undefined;
  /** The commits that webhooks have reported. */
  deliveries: { commit: string; pullRequest?: { number: number } | undefined }[];
  /** The commits of unfinished runs that may apply. */
  watched: string[];
}

export interface BranchCheck {
  kind: 'checked';
  /** When the head was read. */
  at: string;
  head: string;
  /** The commits of the branch that start a run, oldest first. */
  pushes: string[];
  /** The deliveries of the task, and those among them that are pull requests which start a run. */
  handled: BranchCheckTask['deliveries'];
  proposals: BranchCheckTask['deliveries'];
  /** The watched commits that are not on the branch. Absent if the head has not changed. */
  removed?: string[];
}

export interface CommitStatusTask extends VcsTaskBase {
  kind: 'status';
  provider: 'github' | 'gitlab' | 'gitea';
  repositoryUrl: string;
  apiUrl?: string | undefined;
  token: { name: string; key: string };
  commit: string;
  state: 'pending' | 'success' | 'failure' | 'cancelled';
  description: string;
  /** The commit's branch, unless that is in a fork. */
  ref?: string | undefined;
  /** Without it, the status links to the workspace. */
  ofRun?: { name: string; uid: string };
  /** GitLab lets an unfinished status change only once, and this one is worth it. */
  needsUser?: boolean;
  /** The pull request whose comment shows the run's result. */
  commentOn?: number | undefined;
  /** Phrases about the run's kept variables, for that comment. */
  notes?: string[] | undefined;
  /** The pull request that no longer changes the workspace. If it has a comment, the description replaces the plan. */
  withdrawsCommentOn?: number | undefined;
  isCommentOnly?: boolean;
  /** The GitLab merge request whose pipeline the status joins. */
  mergeRequest?: number | undefined;
}

/** The reason for which an unfinished status was not replaced by another. It is no fault. */
export const STATUS_KEPT = 'StatusKept';

export type VcsTask = BranchCheckTask | CommitStatusTask;
export type VcsResult = BranchCheck | { kind: 'sent' } | TfRefusedAnswer;

/** `seal` covers `{ task }`. */
export interface SealedVcsTask {
  task: VcsTask;
  seal: string;
}

/** `seal` covers `{ id, result }`, with the ID of the task. */
export interface SealedVcsResult {
  result: VcsResult;
  seal: string;
}

export interface TfVcsInput extends SealedVcsTask {
  cluster: string;
}

/** The activities on the main task queue. */
export interface TfVcsActivities {
  tfCallGitHost: (sealed: SealedVcsTask) => Promise<SealedVcsResult>;
}

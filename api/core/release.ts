/**
 * Keeps releases from mixing (S8.21). Every release has a revision, which is part of the names of its task queues and of
 * its runs' seals. A process serves its own revision and the earlier ones, and never a later one.
 */

/** Raise it with every minor version: it is 5 for 0.5.0. */
export const RELEASE_REVISION = 5;

/** Up to this revision, all releases shared one set of task queues, whose names have no revision. */
export const SHARED_REVISION = 4;

/** The revisions whose task queues may have work for this release, newest first. */
export const SERVED_REVISIONS: readonly number[] = Array.from(
  { length: RELEASE_REVISION - SHARED_REVISION + 1 },
  (_, index) => RELEASE_REVISION - index,
);

/** The part of a task queue's name that identifies the cluster and the release. */
export const formatQueueScope = (cluster: string, revision: number): string =>
  revision <= SHARED_REVISION ? cluster : `${cluster}-r${revision}`;

/** Splits the name of a task queue for workflows into the name that it has in every release, and its revision. */
function parseWorkflowQueue(queue: string): { name: string; revision: number } {
  const [, name = queue, revision = SHARED_REVISION] = /^(drover-(?!.*-op-).+)-r(\d+)$/.exec(queue) ?? [];
  return { name, revision: Number(revision) };
}

/** Whether two task queues for workflows are the same, apart from their releases. */
export const isSameWorkflowQueue = (a: string, b: string): boolean =>
  parseWorkflowQueue(a).name === parseWorkflowQueue(b).name;

/** Whether a newer release started the workflow that has this task queue. */
export const isNewerQueue = (queue: string): boolean => parseWorkflowQueue(queue).revision > RELEASE_REVISION;

/** A newer release started a workflow, so this one must not interpret it. */
export class NewerReleaseError extends Error {
  override readonly name = 'NewerReleaseError';

  constructor(workflowId: string) {
    super(`workflow "${workflowId}" was started by a newer release of Drover; upgrade this component`);
  }
}

/** Describes the commit of a run, for its status, notifications and run tasks (T24.9). */
import { parseGitUrl, repositoryPath, webOrigin } from './source/git-url.js';
import type { PinnedSpecs } from './pinned-specs.js';
import type { RunSnapshot } from './run-pin.js';
import type { RunVcsStatus } from './schema/vcs.js';

const COMMIT_PREFIX = /^[0-9a-f]{7,64}$/;

const gitSourceOf = ({ workspace, run }: PinnedSpecs) => (run.configuration ?? workspace.configuration).git;

/** Returns the web page of the run's repository, or undefined if its configuration does not come from git. */
export function findRepositoryUrl(specs: PinnedSpecs | undefined): string | undefined {
  const url = parseGitUrl((specs && gitSourceOf(specs)?.url) ?? '');
  return url && `${webOrigin(url)}/${repositoryPath(url)}`;
}

/**
 * Returns the commit of a run. Undefined if its configuration does not come from git, or if the run follows a ref and
 * has no snapshot yet.
 */
export function describeRunVcs(
  specs: PinnedSpecs | undefined,
  snapshot: Pick<RunSnapshot, 'commit' | 'commitMessage' | 'notes'> | undefined,
): RunVcsStatus | undefined {
  const git = specs && gitSourceOf(specs);
  const commit = snapshot?.commit ?? specs?.run.vcs?.commit;
  if (specs === undefined || git === undefined || commit === undefined) return undefined;
  const isCommitRef = COMMIT_PREFIX.test(git.ref) && commit.startsWith(git.ref);
  const provider = specs.run.configuration === undefined ? specs.workspace.vcs?.provider : undefined;
  const repository = findRepositoryUrl(specs);
  return {
    ...(specs.run.vcs ?? (isCommitRef ? {} : { branch: git.ref })),
    commit,
    ...(snapshot?.notes?.isBehind === true && { isBehind: true }),
    ...(snapshot?.commitMessage !== undefined && { message: snapshot.commitMessage }),
    ...(provider !== undefined &&
      repository !== undefined && {
        commitUrl: `${repository}${provider === 'gitlab' ? '/-' : ''}/commit/${commit}`,
      }),
  };
}

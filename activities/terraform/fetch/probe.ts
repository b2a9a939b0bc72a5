import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ConfigurationSpec } from '../../../api/terraform/schema/common.js';
import { toBranchName } from '../../../api/terraform/source/git-url.js';
import type { AccountReader } from './account.js';
import type { GitOptions } from './git-command.js';
import { readGitCredentials } from './git-credentials.js';
import { openRepository } from './git.js';
import { FetchExhausted, withFetchRetries } from './not-fetched.js';
import { withBoundedSignal } from '../../core/bounded-signal.js';

const PROBE_SECONDS = 15;

type Probe = { kind: 'answered'; hasBranch: boolean } | { kind: 'silent'; cause: string };

/**
 * Asks a repository for its branch, without downloading it.
 *
 * @throws OperationRefused if the host answers with a refusal, or the credentials cannot be read
 */
export async function probeRepository(
  git: NonNullable<ConfigurationSpec['git']>,
  { reader, egress, env, signal }: Omit<GitOptions, 'folder'> & { reader: Pick<AccountReader, 'secret'> },
): Promise<Probe> {
  const remote = { url: git.url, credentials: await readGitCredentials(git, reader) };
  const folder = await mkdtemp(join(tmpdir(), 'drover-probe-'));
  const ask = async (limit: AbortSignal): Promise<Probe> => {
    const options = { egress, env, folder, signal: limit, pauseMs: 250 };
    try {
      const head = await withFetchRetries(
        async () => (await openRepository(remote, options)).findBranch(toBranchName(git.ref)),
        options,
      );
      return { kind: 'answered', hasBranch: head !== undefined };
    } catch (error) {
      if (limit.aborted && !signal.aborted)
        return { kind: 'silent', cause: `${git.url} did not answer within ${PROBE_SECONDS} s` };
      if (error instanceof FetchExhausted) return { kind: 'silent', cause: error.message };
      throw error;
    }
  };
  try {
    return await withBoundedSignal(signal, PROBE_SECONDS * 1000, ask);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

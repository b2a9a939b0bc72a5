import type { Sealer } from '../../../api/core/seal.js';
import type { RunDescription, RunMemo } from '../../../temporal/runs.js';
import { packageVersion } from '../../../runtime/package-version.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';

const RELEASE = packageVersion();

const withoutSeal = ({ seal: _, ...memo }: RunMemo): Omit<RunMemo, 'seal'> => memo;

/**
 * Builds the Temporal memo of a run. It lets a bridge recognize a run that another replica started but did not record.
 */
export function buildSealedMemo(
  { namespace, name, uid, snapshot }: RunIdentity,
  sealKey: string | undefined,
  sealer: Pick<Sealer, 'seal'>,
): RunMemo {
  const memo = {
    namespace,
    name,
    uid,
    snapshot,
    release: RELEASE,
    ...(sealKey !== undefined && { sealKey }),
  };
  return { ...memo, seal: sealer.seal('memo', memo) };
}

/**
 * Returns the memo of a run that a bridge started, or undefined for any other workflow. A matching workflow ID alone
 * does not prove what the workflow runs.
 */
export async function readVerifiedMemo(
  found: RunDescription | undefined,
  uid: string,
  sealer: Pick<Sealer, 'verify'>,
): Promise<RunMemo | undefined> {
  const memo = found?.memo;
  if (memo?.uid !== uid) return undefined;
  const checked = await sealer.verify('memo', withoutSeal(memo), memo.seal);
  return checked.kind === 'sealed' ? memo : undefined;
}

/**
 * Authenticates tasks that arrive through Temporal (M8.4), using a token signed by the bridge and statements signed by
 * the other parties. Payloads and flags call the token a `voucher`.
 */
import { createHash } from 'node:crypto';
import { canonicalJson } from '../core/json.js';
import { isSignedBy, type Signed, type Signer } from '../core/signature.js';
import type { HubLinks } from './hub-link.js';
import type { MigrationSpec } from './schema.js';

export type MigrationOperation = 'Migrate' | 'Rollback' | 'Clean' | 'Preflight';

/** The run that the bridge authorizes. */
export interface MigrationRun extends HubLinks {
  /** ID of the Drover installation on the global hub. */
  cluster: string;
  workflowId: string;
  namespace: string;
  name: string;
  uid: string;
  epoch: number;
  operation: MigrationOperation;
  from: string;
  to: string;
  specDigest: string;
  /** The losses that the user has accepted (M7.5). Absent in runs of release 0.4.0 or earlier, which only warn. */
  accept?: string[];
  /** Milliseconds since the Unix epoch. */
  expires: number;
}

/** A run, signed by the bridge. */
export type MigrationToken = Signed<MigrationRun>;

/** A permanent failure that retrying cannot fix (M5.6). The message is safe to show to users. */
export class MigrationRejectedError extends Error {
  override readonly name = 'Refused';
}

const PURPOSE = 'migration/voucher';
const VALID_MS = 30 * 24 * 3_600_000;

/** Returns the SHA-256 digest of a spec, in hex. */
export const digestMigrationSpec = (spec: MigrationSpec): string =>
  createHash('sha256').update(canonicalJson(spec)).digest('hex');

/** Signs a token for a run, valid for 30 days from `now`. */
export const issueMigrationToken = (
  signer: Signer,
  run: Omit<MigrationRun, 'expires'>,
  now: number,
): MigrationToken => signer.sign(PURPOSE, { ...run, expires: now + VALID_MS });

/**
 * Verifies a signed token and returns its run.
 *
 * @param by.workflowId the workflow that presents the token, as reported by Temporal: the run or one of its batches
 * @throws MigrationRejectedError if the token is missing, forged, expired or issued for another workflow
 */
export function verifyMigrationToken(
  voucher: MigrationToken | undefined,
  by: { publicKeys: readonly string[]; workflowId: string; now: number },
): MigrationRun {
  if (voucher === undefined || !isSignedBy(by.publicKeys, PURPOSE, voucher))
    throw new MigrationRejectedError(
      'the task has no token signed by a known key; compare the agent\'s --voucher-keys with "drover migration agents key"',
    );
  const run = voucher.value;
  if (!`${by.workflowId}/`.startsWith(`${run.workflowId}/`))
    throw new MigrationRejectedError('the signed token is for another workflow');
  if (by.now > run.expires) throw new MigrationRejectedError('the signed token has expired');
  return run;
}

/** The statements that one party sends to another through the workflow. */
export interface StatementContents {
  /** From the source: the clusters that the spec selects. */
  selected: string[];
  /** From the global hub: the migration is Validating and may take over these claims (owner UID by cluster name). */
  abandoned: Record<string, string>;
  /**
   * From the global hub: the namespace of the ServiceAccount on the target, and the bootstrap kubeconfig, encrypted for
   * a native source.
   */
  credential: { namespace: string; kubeconfig: string };
  /** From the source: the objects to move, encrypted for the target. */
  parcel: string;
  /** From the source: it accepts these clusters again. */
  accepted: string[];
  /** From the source: these clusters have reconnected to it. */
  back: string[];
  /**
   * From the target: these clusters are proven (managed by the target) and secured (using the target's own credential).
   */
  proven: string[];
}

/** A statement bound to one epoch of one migration. `at` is in milliseconds since the Unix epoch. */
export type SignedStatement<K extends keyof StatementContents> = Signed<{
  at: number;
  content: StatementContents[K];
}>;

const statementPurpose = ({ uid, epoch }: MigrationRun, kind: keyof StatementContents): string =>
  `migration/${uid}/${epoch}/${kind}`;

export const signStatement = <K extends keyof StatementContents>(
  kind: K,
  content: StatementContents[K],
  by: { signer: Signer; run: MigrationRun; now: number },
): SignedStatement<K> => by.signer.sign(statementPurpose(by.run, kind), { at: by.now, content });

/**
 * Verifies a statement and returns its content.
 *
 * @throws MigrationRejectedError unless one of the keys signed it as this kind and for this run
 */
export function verifyStatement<K extends keyof StatementContents>(
  kind: K,
  statement: SignedStatement<K>,
  of: { publicKeys: readonly string[]; run: MigrationRun },
): StatementContents[K] {
  if (!isSignedBy(of.publicKeys, statementPurpose(of.run, kind), statement))
    throw new MigrationRejectedError(
      `the statement "${kind}" is not signed by the expected party for this run`,
    );
  return statement.value.content;
}

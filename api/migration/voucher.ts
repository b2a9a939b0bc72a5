/** What makes a task that came through Temporal count (M8.4): the bridge's voucher, and signed statements of the other parties. */
import { createHash } from 'node:crypto';
import { canonicalJson } from '../core/json.js';
import { isSignedBy, type Signed, type Signer } from '../core/signature.js';
import type { Links } from './hub-link.js';
import type { MigrationSpec } from './schema.js';

/** What a run does. */
export type Operation = 'Migrate' | 'Rollback' | 'Clean' | 'Preflight';

/** The run that the bridge vouches for. */
export interface MigrationRun extends Links {
  /** Id of the global hub's installation. */
  cluster: string;
  workflowId: string;
  namespace: string;
  name: string;
  uid: string;
  epoch: number;
  operation: Operation;
  from: string;
  to: string;
  specDigest: string;
  /** Milliseconds since the epoch. */
  expires: number;
}

/** A run with the bridge's signature. */
export type Voucher = Signed<MigrationRun>;

/** A failure that no further attempt mends (M5.6). Its message may be shown. */
export class Refused extends Error {
  override readonly name = 'Refused';
}

const PURPOSE = 'migration/voucher';
const VALID_MS = 30 * 24 * 3_600_000;

/** SHA-256 of a spec, hex. */
export const specDigest = (spec: MigrationSpec): string =>
  createHash('sha256').update(canonicalJson(spec)).digest('hex');

/** Vouches for a run, for 30 days from `now`. */
export const issueVoucher = (signer: Signer, run: Omit<MigrationRun, 'expires'>, now: number): Voucher =>
  signer.sign(PURPOSE, { ...run, expires: now + VALID_MS });

/**
 * The run of a voucher.
 *
 * @param by.workflowId the workflow that shows the voucher, as Temporal states it: the run, or one of its batches
 * @throws Refused when it is missing, forged, expired or of another workflow
 */
export function openVoucher(
  voucher: Voucher | undefined,
  by: { publicKeys: readonly string[]; workflowId: string; now: number },
): MigrationRun {
  if (voucher === undefined || !isSignedBy(by.publicKeys, PURPOSE, voucher))
    throw new Refused(
      'the task has no voucher under a known key; compare --voucher-keys of the agent with "drover migration agents key"',
    );
  const run = voucher.value;
  if (!`${by.workflowId}/`.startsWith(`${run.workflowId}/`))
    throw new Refused('the voucher is for another workflow');
  if (by.now > run.expires) throw new Refused('the voucher has expired');
  return run;
}

/** What one party tells another by way of the workflow. */
export interface Statements {
  /** Source: the clusters that the spec means. */
  selected: string[];
  /** Global hub: the migration is Validating, and may take over these claims, as uid by cluster. */
  abandoned: Record<string, string>;
  /** Global hub: namespace of the ServiceAccount on the target, and the bootstrap kubeconfig, encrypted for a native source. */
  credential: { namespace: string; kubeconfig: string };
  /** Source: the objects that move, encrypted for the target. */
  parcel: string;
  /** Source: it accepts these clusters again. */
  accepted: string[];
  /** Source: these clusters are back. */
  back: string[];
  /** Target: these clusters are proven and secured. */
  proven: string[];
}

/** A statement, bound to one epoch of one migration. `at` is in milliseconds since the epoch. */
export type Statement<K extends keyof Statements> = Signed<{ at: number; content: Statements[K] }>;

const purposeOf = ({ uid, epoch }: MigrationRun, kind: keyof Statements): string =>
  `migration/${uid}/${epoch}/${kind}`;

/** Signs a statement. */
export const makeStatement = <K extends keyof Statements>(
  kind: K,
  content: Statements[K],
  by: { signer: Signer; run: MigrationRun; now: number },
): Statement<K> => by.signer.sign(purposeOf(by.run, kind), { at: by.now, content });

/** What a statement says. @throws Refused unless one of the keys has signed it, as this kind and for this run */
export function readStatement<K extends keyof Statements>(
  kind: K,
  statement: Statement<K>,
  of: { publicKeys: readonly string[]; run: MigrationRun },
): Statements[K] {
  if (!isSignedBy(of.publicKeys, purposeOf(of.run, kind), statement))
    throw new Refused(`the statement "${kind}" is not signed by its author for this run`);
  return statement.value.content;
}

/** The steps of a migration, one activity each (M11.3). Every step reads before it writes and is safe to repeat. */
import type { MigrationSpec } from '../../api/migration/schema.js';
import type { ValidationReason } from '../../api/migration/stages.js';
import type { Statement, Voucher } from '../../api/migration/voucher.js';
import type { Warning } from './contract.js';

/** Version of the step protocol. An agent with a different major version is rejected (M8.2). */
export const PROTOCOL = '1.1';

/** A reason why a migration must not start. */
export interface Objection {
  reason: ValidationReason;
  cluster?: string;
  message: string;
}

/** The clusters to work on, and how long the step may wait for them before it returns. */
export interface Selection {
  clusters: string[];
  waitMs: number;
}

/** A step's progress for each cluster. */
export interface Tally {
  done: string[];
  /** What each unfinished cluster is waiting for, limited to the first 100. */
  open: Record<string, string>;
  /** The reason for each cluster that has failed permanently. */
  failed: Record<string, string>;
}

/** A tally from the target, including the clusters that it has seen arrive. */
export type Arrivals = Tally & { arrived: string[] };

/** The state of a migration on one hub. */
export interface Survey {
  /** Clusters that carry the migration's mark. */
  marked: string[];
  /** The requested clusters that exist on the hub. */
  present: string[];
}

/** An agent's protocol version and identity. */
export interface Hello {
  protocol: string;
  publicKey: string;
}

/** Steps on the global hub, run by the worker. */
export interface GlobalSteps {
  checkHubs(input: object): Objection[];
  /** @param input.claims the UID of the claiming migration, by cluster name */
  lookUpHolders(input: { claims: Record<string, string> }): {
    objections: Objection[];
    abandoned: Statement<'abandoned'>;
  };
  issueCredential(input: { validMs: number }): Statement<'credential'>;
  revokeCredential(input: object): void;
}

/** Steps on the source hub. */
export interface SourceSteps {
  hello(input: object): Hello;
  validateSource(input: { spec: MigrationSpec }): {
    selected: Statement<'selected'>;
    claims: Record<string, string>;
    objections: Objection[];
    warnings: Warning[];
  };
  claimClusters(
    input: Selection & { selected: Statement<'selected'>; abandoned: Statement<'abandoned'> },
  ): Tally;
  prepareSource(input: { credential: Statement<'credential'> }): void;
  annotateClusters(input: Selection): Tally;
  /** Packs as many of the clusters as fit into one parcel. */
  collect(input: { clusters: string[] }): { packed: string[]; parcel: Statement<'parcel'> };
  flipPrepared(input: Selection): Tally;
  /** `flipped` lists the clusters that had been sent to the target. It is absent in protocol 1.0. */
  restoreSource(input: Selection): Tally & { accepted: Statement<'accepted'>; flipped?: string[] };
  awaitBack(input: Selection): Tally & { back: Statement<'back'> };
  removeSource(input: { proof: Statement<'proven'> }): Tally;
  awaitSourceGone(input: Selection): Tally;
  removeBootstrap(input: object): void;
  releaseClaims(input: Selection): Tally;
  surveySource(input: { clusters: string[] }): Survey & { accepting: string[] };
}

/** Steps on the target hub. */
export interface TargetSteps {
  hello(input: object): Hello;
  validateTarget(input: { selected: Statement<'selected'> }): Objection[];
  prepareTarget(input: { credential: Statement<'credential'> }): void;
  applyParcel(input: Selection & { parcel: Statement<'parcel'> }): Tally & { warnings: Warning[] };
  awaitProven(input: Selection): Arrivals;
  awaitSecured(input: Selection): Arrivals;
  probe(input: Selection): Tally & { proof: Statement<'proven'> };
  refuseCopies(input: Selection & { accepted: Statement<'accepted'>[]; flipped?: string[] }): Arrivals;
  awaitRevoked(input: object): void;
  acceptCopies(input: Selection): Tally;
  removeCopies(input: Selection & { back: Statement<'back'>[] }): Tally;
  removeAccess(input: object): void;
  releaseCopies(input: Selection): Tally;
  surveyTarget(input: { clusters: string[] }): Survey & { arrived: string[] };
}

export interface Parties {
  global: GlobalSteps;
  source: SourceSteps;
  target: TargetSteps;
}

/** The fields that every task carries in addition to its step's input. `voucher` is the signed token. */
export interface Task {
  voucher: Voucher;
}

/** The implementations of one party's steps. */
export type Handlers<Steps, Context> = {
  [Name in keyof Steps]: Steps[Name] extends (input: infer Input) => infer Output
    ? (context: Context, input: Input) => Promise<Output>
    : never;
};

/** Whether a step is long-running and therefore uses the `waits` task queue. */
export const isWait = (step: string): boolean =>
  step.startsWith('await') || step === 'flipPrepared' || step === 'probe';

/** Steps that change nothing. A preflight check may run only these. */
export const READING_STEPS: readonly string[] = [
  'hello',
  'checkHubs',
  'lookUpHolders',
  'validateSource',
  'validateTarget',
];

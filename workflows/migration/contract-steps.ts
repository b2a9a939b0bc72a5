/** The steps of a migration, one activity each (M11.3). Every step reads before it writes, and may be repeated. */
import type { MigrationSpec } from '../../api/migration/schema.js';
import type { ValidationReason } from '../../api/migration/stages.js';
import type { Statement, Voucher } from '../../api/migration/voucher.js';
import type { Warning } from './contract.js';

/** Version of these steps. An agent with another major version is refused (M8.2). */
export const PROTOCOL = '1.1';

/** A reason not to begin. */
export interface Objection {
  reason: ValidationReason;
  cluster?: string;
  message: string;
}

/** Clusters to work on, and how long the step may wait for them before it answers. */
export interface Selection {
  clusters: string[];
  waitMs: number;
}

/** How far a step has come with each cluster. */
export interface Tally {
  done: string[];
  /** What the others wait for; the first hundred of them. */
  open: Record<string, string>;
  /** Why no further attempt helps these. */
  failed: Record<string, string>;
}

/** A tally of the target, with the clusters that it has seen arrive. */
export type Arrivals = Tally & { arrived: string[] };

/** What a hub has of a migration. */
export interface Survey {
  /** Clusters that carry its mark. */
  marked: string[];
  /** Those of the clusters asked for that exist. */
  present: string[];
}

/** What an agent says of itself. */
export interface Hello {
  protocol: string;
  publicKey: string;
}

/** Steps on the global hub, done by the worker. */
export interface GlobalSteps {
  checkHubs(input: object): Objection[];
  /** @param input.claims uid of the claiming migration, by cluster */
  lookUpHolders(input: { claims: Record<string, string> }): {
    objections: Objection[];
    abandoned: Statement<'abandoned'>;
  };
  issueCredential(input: { validMs: number }): Statement<'credential'>;
  revokeCredential(input: object): void;
}

/** Steps on the hub that clusters leave. */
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
  /** `flipped`: those that had been sent away. Protocol 1.0 does not have it. */
  restoreSource(input: Selection): Tally & { accepted: Statement<'accepted'>; flipped?: string[] };
  awaitBack(input: Selection): Tally & { back: Statement<'back'> };
  removeSource(input: { proof: Statement<'proven'> }): Tally;
  awaitSourceGone(input: Selection): Tally;
  removeBootstrap(input: object): void;
  releaseClaims(input: Selection): Tally;
  surveySource(input: { clusters: string[] }): Survey & { accepting: string[] };
}

/** Steps on the hub that clusters join. */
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

/** The steps of each party. */
export interface Parties {
  global: GlobalSteps;
  source: SourceSteps;
  target: TargetSteps;
}

/** What every task carries beside the input of its step. */
export interface Task {
  voucher: Voucher;
}

/** The code of a party's steps. */
export type Handlers<Steps, Context> = {
  [Name in keyof Steps]: Steps[Name] extends (input: infer Input) => infer Output
    ? (context: Context, input: Input) => Promise<Output>
    : never;
};

/** Steps that wait for others, on the queue for waits. */
export const isWait = (step: string): boolean =>
  step.startsWith('await') || step === 'flipPrepared' || step === 'probe';

/** Steps that change nothing: all that a preflight may ask for. */
export const READING_STEPS: readonly string[] = [
  'hello',
  'checkHubs',
  'lookUpHolders',
  'validateSource',
  'validateTarget',
];

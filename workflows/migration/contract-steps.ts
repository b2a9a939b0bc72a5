/** The steps of a migration, one activity each (M11.3). Every step reads before it writes and is safe to repeat. */
import type { ClusterDependency } from '../../api/migration/messages.js';
import type { MigrationSpec } from '../../api/migration/schema.js';
import type { ValidationReason } from '../../api/migration/stages.js';
import type { SignedStatement, MigrationToken } from '../../api/migration/signed-token.js';
import type { MigrationWarning } from './contract.js';

/** Version of the step protocol. An agent with a different major version is rejected (M8.2). */
export const HUB_PROTOCOL_VERSION = '1.2';

/** A reason why a migration must not start. */
export interface ValidationObjection {
  reason: ValidationReason;
  cluster?: string;
  message: string;
}

/** The clusters to work on, and how long the step may wait for them before it returns. */
export interface ClusterSelection {
  clusters: string[];
  waitMs: number;
}

/** A step's progress for each cluster. */
export interface ClusterTally {
  done: string[];
  /** What each unfinished cluster is waiting for, limited to the first 100. */
  open: Record<string, string>;
  /** The reason for each cluster that has failed permanently. */
  failed: Record<string, string>;
}

/** A tally from the target, including the clusters that it has seen arrive. */
export type ArrivalTally = ClusterTally & { arrived: string[] };

/** The state of a migration on one hub. */
export interface HubSurvey {
  /** Clusters that carry the migration's mark. */
  marked: string[];
  /** The requested clusters that exist on the hub. */
  present: string[];
}

/** An agent's protocol version and identity. */
export interface AgentHello {
  protocol: string;
  publicKey: string;
}

/** Steps on the global hub, run by the worker. */
export interface GlobalSteps {
  checkHubs(input: object): ValidationObjection[];
  /** @param input.claims the UID of the claiming migration, by cluster name */
  lookUpHolders(input: { claims: Record<string, string> }): {
    objections: ValidationObjection[];
    abandoned: SignedStatement<'abandoned'>;
  };
  issueCredential(input: { validMs: number }): SignedStatement<'credential'>;
  revokeCredential(input: object): void;
}

/** Steps on the source hub. */
export interface SourceSteps {
  hello(input: object): AgentHello;
  validateSource(input: { spec: MigrationSpec }): {
    selected: SignedStatement<'selected'>;
    claims: Record<string, string>;
    objections: ValidationObjection[];
    /** Empty from protocol 1.2 on. */
    warnings: MigrationWarning[];
    /** Absent before protocol 1.2, and if there are too many. */
    dependencies?: ClusterDependency[];
  };
  claimClusters(
    input: ClusterSelection & {
      selected: SignedStatement<'selected'>;
      abandoned: SignedStatement<'abandoned'>;
    },
  ): ClusterTally;
  prepareSource(input: { credential: SignedStatement<'credential'> }): void;
  annotateClusters(input: ClusterSelection): ClusterTally;
  /** Packs as many of the clusters as fit into one parcel. */
  collect(input: { clusters: string[] }): { packed: string[]; parcel: SignedStatement<'parcel'> };
  flipPrepared(input: ClusterSelection): ClusterTally;
  /** `flipped` lists the clusters that had been sent to the target. It is absent in protocol 1.0. */
  restoreSource(
    input: ClusterSelection,
  ): ClusterTally & { accepted: SignedStatement<'accepted'>; flipped?: string[] };
  awaitBack(input: ClusterSelection): ClusterTally & { back: SignedStatement<'back'> };
  removeSource(input: { proof: SignedStatement<'proven'> }): ClusterTally;
  awaitSourceGone(input: ClusterSelection): ClusterTally;
  removeBootstrap(input: object): void;
  releaseClaims(input: ClusterSelection): ClusterTally;
  surveySource(input: { clusters: string[] }): HubSurvey & { accepting: string[] };
}

/** Steps on the target hub. */
export interface TargetSteps {
  hello(input: object): AgentHello;
  validateTarget(input: { selected: SignedStatement<'selected'> }): ValidationObjection[];
  /** From protocol 1.2 on. */
  findMissing(input: {
    selected: SignedStatement<'selected'>;
    dependencies: ClusterDependency[];
  }): ClusterDependency[];
  prepareTarget(input: { credential: SignedStatement<'credential'> }): void;
  applyParcel(
    input: ClusterSelection & { parcel: SignedStatement<'parcel'> },
  ): ClusterTally & { warnings: MigrationWarning[] };
  awaitProven(input: ClusterSelection): ArrivalTally;
  awaitSecured(input: ClusterSelection): ArrivalTally;
  probe(input: ClusterSelection): ClusterTally & { proof: SignedStatement<'proven'> };
  refuseCopies(
    input: ClusterSelection & { accepted: SignedStatement<'accepted'>[]; flipped?: string[] },
  ): ArrivalTally;
  awaitRevoked(input: object): void;
  acceptCopies(input: ClusterSelection): ClusterTally;
  removeCopies(input: ClusterSelection & { back: SignedStatement<'back'>[] }): ClusterTally;
  removeAccess(input: object): void;
  releaseCopies(input: ClusterSelection): ClusterTally;
  surveyTarget(input: { clusters: string[] }): HubSurvey & { arrived: string[] };
}

export interface MigrationParties {
  global: GlobalSteps;
  source: SourceSteps;
  target: TargetSteps;
}

/** The fields that every task carries in addition to its step's input. `voucher` is the signed token. */
export interface MigrationTask {
  voucher: MigrationToken;
}

/** The implementations of one party's steps. */
export type StepHandlers<Steps, Context> = {
  [Name in keyof Steps]: Steps[Name] extends (input: infer Input) => infer Output
    ? (context: Context, input: Input) => Promise<Output>
    : never;
};

/** Whether a step is long-running and therefore uses the `waits` task queue. */
export const isWaitingStep = (step: string): boolean =>
  step.startsWith('await') || step === 'flipPrepared' || step === 'probe';

/** Steps that change nothing. A preflight check may run only these. */
export const READ_ONLY_STEPS: readonly string[] = [
  'hello',
  'checkHubs',
  'lookUpHolders',
  'validateSource',
  'validateTarget',
  'findMissing',
];

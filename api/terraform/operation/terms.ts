/** Basic types and identifiers shared by all operation code. */

/** A SHA-256 digest as 64 lowercase hex digits. */
export type Digest = string;

/** `<uid>-plan-<n>` or `<uid>-apply`, where `<uid>` is the run's UID. */
export type OperationId = string;

/** A `plan` writes nothing outside its directory. An `apply` starts at most once. */
export type OperationKind = 'plan' | 'apply';

/** Returns the ID of a run's nth plan, or of its only apply (T7.1). */
export function operationId(
  run: string,
  operation: { kind: 'plan'; n: number } | { kind: 'apply' },
): OperationId {
  return operation.kind === 'plan' ? `${run}-plan-${operation.n}` : `${run}-apply`;
}

/** The name of the Job that runs an operation (T7.2). Its pod names add a five-character suffix. */
export const jobName = (operation: OperationId): string => `drover-${operation}`;

const OPERATION_ID = /^([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})-(?:plan-([1-9]\d{0,5})|apply)$/;

/** Parses an operation ID. Returns undefined if it is invalid. */
export function parseOperationId(id: string): { run: string; kind: OperationKind; n?: number } | undefined {
  const [, run, n] = OPERATION_ID.exec(id) ?? [];
  if (run === undefined) return undefined;
  return n === undefined ? { run, kind: 'apply' } : { run, kind: 'plan', n: Number(n) };
}

/** The steps of an operation, which are a subset of the run's stages (T4.1). */
export const OPERATION_STEPS = [
  'fetching',
  'init',
  'planning',
  'saving_plan',
  'restoring_plan',
  'applying',
  'saving_state',
] as const;
/** One of {@link OPERATION_STEPS}. */
export type OperationStep = (typeof OPERATION_STEPS)[number];

/**
 * The artifacts that an operation reads and writes, besides state. A run has one set. Its plan writes `planFile`,
 * `planJson` and `planLockFile`, and either `planDirectory` for its apply (T8.1) or `driftFingerprint` for a drift
 * check (T13.3). A plan with changes also writes `planText` (T30.1). Preparing a later plan discards what the earlier
 * one wrote.
 */
export const OPERATION_ARTIFACTS = [
  'archive',
  'variables',
  'lockFile',
  'planFile',
  'planJson',
  'planText',
  'planLockFile',
  'planDirectory',
  'driftFingerprint',
] as const;
export type ArtifactName = (typeof OPERATION_ARTIFACTS)[number];

/** The artifacts that a plan writes. The server rejects any other artifact, and all writes from an apply. */
export const PLAN_ARTIFACTS = [
  'planFile',
  'planJson',
  'planText',
  'planLockFile',
  'planDirectory',
  'driftFingerprint',
] as const satisfies ArtifactName[];
export type PlanArtifactName = (typeof PLAN_ARTIFACTS)[number];

/** A resolved variable of a snapshot. The `variables` artifact is a JSON array of these. */
export interface Variable {
  key: string;
  value: string;
  /**
   * The engine receives only the first two as variables. `git` marks the credentials for modules (T23.3), `remote` a
   * sensitive output of another workspace, `file` a sensitive value from a var-file, and `former` an earlier secret that
   * the state contains (T5.5).
   */
  variableType: 'terraform' | 'environment' | 'git' | 'remote' | 'file' | 'former' | 'earlier';
  /** For the type `earlier`: the value that a variable of an action had before it, in one of several sets (T14.10). */
  earlier?: { set: number; variableType: Variable['variableType'] };
  /** `hcl` is an HCL expression, and `auto` depends on the declared type. Both are only for `terraform` variables. */
  valueFormat: 'string' | 'hcl' | 'auto';
  sensitive: boolean;
}

/** Uniquely identifies the process that runs an operation (T7.5). */
export interface RunnerIdentity {
  /** The ID stored in the host's work directory, or the name of the Job. */
  hostId: string;
  /** The kernel's boot ID, which changes on every boot. */
  bootId: string;
  pid: number;
  /** The start time of the process, in the kernel's own unit. */
  startTime: string;
}

/** The streams of an operation's log: the engine's stdout and stderr, with secrets redacted. */
export const LOG_STREAMS = ['out', 'err'] as const;
/** One of {@link LOG_STREAMS}. */
export type LogStream = (typeof LOG_STREAMS)[number];

/** Classifies OceanBase's error numbers (F7.11). */

/** An error that a server sent, as opposed to a connection that failed. Its message has no secrets. */
export class ServerError extends Error {
  override readonly name = 'ServerError';
  readonly errno: number;

  constructor(errno: number, message: string) {
    super(`error ${errno}: ${message}`);
    this.errno = errno;
  }
}

export type ErrorClass =
  /** What the statement asks for is already the case. */
  | { kind: 'done' }
  /** The statement may or may not have taken effect, so the task starts again with its read. */
  | { kind: 'retry' }
  | { kind: 'final'; reason: string; fix?: string };

export type ErrorClasses = Readonly<Record<number, ErrorClass>>;

export const DONE: ErrorClass = { kind: 'done' };
export const RETRY: ErrorClass = { kind: 'retry' };
export const final = (reason: string, fix?: string): ErrorClass => ({ kind: 'final', reason, fix });

export const ERRNO = { accessDenied: 1045, syntax: 1064 };

/** How a server responds that belongs to no cluster yet: unknown database or table, not initialized, initializing. */
export const NOT_BOOTSTRAPPED: readonly number[] = [1049, 1146, 4006, 8001];

const CLASSES: readonly (readonly [ErrorClass, ...number[]])[] = [
  // Too many connections, shutdown, interrupted, out of memory, try again, stopping.
  [RETRY, 1040, 1053, 1317, 4013, 4023, 4030, 4114, 8002, ...NOT_BOOTSTRAPPED],
  // Timeouts, deadlocks and rolled-back transactions.
  [RETRY, 1205, 1213, 4012, 6002],
  // A leader is being elected, or a server cannot reach another.
  [RETRY, 4038, 4121, 4122, 4124, 4209, 4265, 4637, 4638, 4653, 4654, 4722, 4767],
  // The server does not have the tenant or its latest schema, or the tenant is busy with another procedure.
  [RETRY, 4343, 4390, 4770, 5150, 5627],
  // Another restore, backup or cleanup is in progress.
  [RETRY, 9014, 9036, 9044],
  [final('AccessDenied'), ERRNO.accessDenied],
  [final('MissingGrant'), 1044, 1142, 1143, 1227],
  [final('UnknownCharset', 'correct spec.charset or spec.collate'), 1115, 1253, 1273],
  [
    final('UnitTooLarge', 'ask for a smaller unit, add servers, or free the pools in the recycle bin'),
    4624,
    4733,
  ],
  [final('NotEnoughServers', 'lower unitNum, or add servers to the zone'), 4656, 4734],
  [final('InvalidUnit', "correct the pool's resource"), 4659, 4736],
  [final('InvalidValue', 'correct the value'), 4147],
  [final('UnknownParameter', 'correct the name'), 5099],
  [final('TenantNotFound', 'check the name of the tenant'), 5157, 5160, 5685],
  [final('ReadOnly', 'make the change on the primary tenant'), 4688],
  [final('Refused'), 4179],
];

/** @param overrides the numbers that have another meaning for the statement at hand */
export const classifyError = (errno: number, overrides: ErrorClasses = {}): ErrorClass =>
  overrides[errno] ??
  CLASSES.find(([, ...numbers]) => numbers.includes(errno))?.[0] ??
  final('StatementRejected');

/** OceanBase's error numbers. The names are the simulator's own, and appear as `refused` in its log. */
const ERROR_NUMBERS = {
  DatabaseAccessDenied: 1044,
  AccessDenied: 1045,
  NoDatabaseSelected: 1046,
  UnknownDatabase: 1049,
  UnknownColumn: 1054,
  SyntaxError: 1064,
  UnknownCharset: 1115,
  NoSuchGrant: 1141,
  TableAccessDenied: 1142,
  UnknownTable: 1146,
  UnknownVariable: 1193,
  InvalidArgument: 1210,
  MissingPrivilege: 1227,
  NotSupported: 1235,
  UnknownCollation: 1273,
  InvalidTime: 1292,
  UnknownTimeZone: 1298,
  UserOperationFailed: 1396,
  GranteeNotFound: 1410,
  CannotConnect: 2003,
  ServerDown: 4012,
  AlreadyBootstrapped: 4015,
  AlreadyExists: 4017,
  NotFound: 4018,
  NotMaster: 4038,
  InvalidConfig: 4147,
  NotAllowed: 4179,
  LogNotSynced: 4179,
  SwitchInProgress: 4179,
  WrongRole: 4179,
  ZoneNotFound: 4530,
  PoolInUse: 4626,
  ServerAlreadyDeleted: 4628,
  ZoneMismatch: 4631,
  ZoneActive: 4633,
  UnitInUse: 4634,
  UnitNotFound: 4648,
  UnitExists: 4649,
  PoolNotFound: 4650,
  PoolExists: 4651,
  ZoneInactive: 4655,
  NotEnoughServers: 4656,
  UnitTooSmall: 4659,
  ZoneNotEmpty: 4668,
  ReadOnly: 4688,
  UnitTooLarge: 4733,
  UnitsCannotMove: 4734,
  InvalidUnit: 4736,
  UnknownParameter: 5099,
  TenantExists: 5156,
  TenantNotFound: 5157,
  BackupNotFound: 9011,
  CannotStartArchiving: 9023,
  InvalidDestination: 9026,
  BackupInProgress: 9036,
  CannotStartBackup: 9040,
  WrongBackupPassword: 9047,
  DestinationUnreachable: 9070,
  DestinationInUse: 9081,
  AlreadyArchiving: 9091,
  NotArchiving: 9092,
} as const;

type ErrorCode = keyof typeof ERROR_NUMBERS;

/** The database rejected a login or a statement. */
export class SqlError extends Error {
  readonly code: ErrorCode;
  readonly errno: number;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.code = code;
    this.errno = ERROR_NUMBERS[code];
  }
}

export function reject(code: ErrorCode, message: string): never {
  throw new SqlError(code, message);
}

export function rejectUnless(holds: boolean, code: ErrorCode, message: string): asserts holds {
  if (!holds) reject(code, message);
}

/** Returns a rejection as a value. Any other error is a bug in the simulator, and is thrown. */
export function catchRejection<T>(action: () => T): T | SqlError {
  try {
    return action();
  } catch (error) {
    if (error instanceof SqlError) return error;
    throw error;
  }
}

/**
 * The data model of the simulated OceanBase. The simulator is an independent oracle: it shares no code with the
 * operator. Times are milliseconds since the epoch, and sizes are bytes.
 */

export interface ObserverPod {
  /** `<namespace>/<name>/<uid>` of the OBCluster. */
  cluster: string;
  /** The addresses of the Pod and of its Service. */
  addresses: string[];
  env: Record<string, string | undefined>;
}

export interface Server {
  id: number;
  zone: string;
  isDeleting: boolean;
}

export interface UnitSize {
  maxCpu: number;
  minCpu: number;
  memory: number;
  logDisk: number;
  maxIops: number;
  minIops: number;
  iopsWeight: number;
}

export interface Unit extends UnitSize {
  id: number;
  name: string;
}

export interface Pool {
  id: number;
  name: string;
  zones: string[];
  unitNum: number;
  unit: Unit;
}

export interface User {
  password: string;
  /** Privileges by database. The key `*` holds the global privileges. */
  grants: Map<string, string[]>;
}

/**
 * Every version of a tenant's users, oldest first. It stands in for the redo log: a primary, its standbys and its
 * backups share one array, and each reads it up to its own SCN.
 */
export type RedoLog = { scn: bigint; users: ReadonlyMap<string, User> }[];

export interface Tenant {
  name: string;
  id: number;
  createdAt: number;
  comment: string;
  role: 'PRIMARY' | 'STANDBY';
  /** Absent until the first change of role. */
  roleChangedAt?: number;
  status: 'NORMAL' | 'RESTORE';
  inRecycleBin: boolean;
  pools: string[];
  /** For example, `FULL{1}@zone1, FULL{1}@zone2`. */
  locality: string;
  /** Set while the locality is changing. */
  previousLocality?: string;
  primaryZone: string;
  whiteList: string;
  charset: string;
  parameters: Map<string, string>;
  redoLog: RedoLog;
  recoveryUntilScn: bigint;
  source?: ServiceSource | { location: string };
  archive: Archive;
  backupDestination?: Destination;
  backups: Backup[];
  /** The recovery window, such as `7d`. */
  retention?: string;
  cleanups: Cleanup[];
}

export interface ServiceSource {
  cluster: Cluster;
  tenant: Tenant;
  user: string;
  addresses: string[];
}

export interface Destination {
  /** The URI without credentials. */
  path: string;
  accessId?: string;
}

export interface Archive {
  destination?: Destination & { binding: string; pieceSwitchInterval: string };
  state: 'ENABLE' | 'DEFER';
  logMode: 'ARCHIVELOG' | 'NOARCHIVELOG';
  round?: ArchiveRound;
}

export interface ArchiveRound {
  id: number;
  path: string;
  status: 'BEGINNING' | 'DOING' | 'SUSPENDING' | 'SUSPEND' | 'STOPPING' | 'STOP';
  startedAt: number;
  /** Absent while the archive keeps up with the clock. */
  checkpointAt?: number;
}

/** The row of an asynchronous job in a view. */
export interface JobRecord<Status extends string> {
  id: number;
  status: Status;
  startedAt: number;
  endedAt?: number;
  error?: { errno: number; message: string };
}

export interface TenantJob extends JobRecord<'INPROGRESS' | 'SUCCESS'> {
  tenantId: number;
  type: 'ALTER_TENANT_LOCALITY' | 'SHRINK_RESOURCE_TENANT_UNIT_NUM';
}

export interface Backup extends JobRecord<'DOING' | 'CANCELING' | 'COMPLETED' | 'FAILED' | 'CANCELED'> {
  type: 'FULL' | 'INC';
  path: string;
  description: string;
  password?: string;
  /** Whether retention has deleted the set. Its job stays in the history. */
  isDeleted: boolean;
}

export interface Cleanup extends JobRecord<'DOING' | 'COMPLETED' | 'FAILED' | 'CANCELED'> {
  expiredAt: number;
  sets: Backup[];
}

export interface Restore extends JobRecord<'RESTORING' | 'SUCCESS' | 'FAILED'> {
  tenant: Tenant;
  origin: Directory;
  paths: string[];
  sets: Backup[];
  scn: bigint;
  options: string;
  description?: string;
}

/** A directory in backup storage. It outlives the tenant that writes to it. */
export interface Directory {
  kind: 'archive' | 'data';
  path: string;
  cluster: Cluster;
  tenant: Tenant;
  rounds: ArchiveRound[];
}

export interface Cluster {
  id: string;
  createdAt: number;
  zones: Map<string, 'ACTIVE' | 'INACTIVE'>;
  /** By address. */
  servers: Map<string, Server>;
  parameters: Map<string, string>;
  /** The global variable `recyclebin` of the sys tenant. */
  usesRecycleBin?: boolean;
  units: Map<string, Unit>;
  pools: Map<string, Pool>;
  tenants: Map<string, Tenant>;
  tenantJobs: TenantJob[];
  restores: Restore[];
  lastIds: Record<'tenant' | 'server' | 'unit' | 'pool', number>;
}

/** An invariant violation, which no operator may ever cause. */
export interface Violation {
  cluster: string;
  what: string;
}

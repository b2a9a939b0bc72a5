/** The parsed form of a statement. */
import type { Session, World } from '../context.js';
import type { SqlReader } from './reader.js';

/** The names by which faults match statements and the log reports them. */
export const STATEMENT_LABELS = [
  'bootstrap',
  'add zone',
  'start zone',
  'stop zone',
  'delete zone',
  'add server',
  'delete server',
  'set parameter',
  'create unit',
  'drop unit',
  'create pool',
  'alter pool',
  'drop pool',
  'create tenant',
  'alter tenant',
  'drop tenant',
  'create user',
  'set password',
  'grant',
  'revoke',
  'set log source',
  'switchover to standby',
  'switchover to primary',
  'activate standby',
  'recover standby',
  'set archive destination',
  'set archive state',
  'set backup destination',
  'start archiving',
  'stop archiving',
  'backup',
  'cancel backup',
  'add retention',
  'drop retention',
  'cancel cleanup',
  'restore',
  'cancel restore',
  'list zones',
  'list servers',
  'list parameters',
  'list pools',
  'list tenants',
  'list users',
  'list archives',
  'list backups',
  'list restores',
  'ping',
] as const;

export type StatementLabel = (typeof STATEMENT_LABELS)[number];

export const isWriteStatement = (label: string): boolean => label !== 'ping' && !label.startsWith('list ');

export type Value = string | number | bigint | null;

export interface Column {
  name: string;
  type: 'text' | 'integer' | 'double' | 'time';
}

/** The result of a statement. Only a query has columns. */
export interface ResultSet {
  columns: Column[];
  rows: Record<string, Value>[];
}

export interface Statement {
  /** Absent if the statement changes only its session. */
  label?: StatementLabel;
  /** The arguments for the log. They never include a secret. */
  args: Record<string, unknown>;
  /** Checks all preconditions before it changes anything. */
  run(world: World, session: Session): ResultSet | void;
}

/** Parses the rest of a statement, after its leading keywords. */
export type Parser = (sql: SqlReader, session: Session) => Statement;

/** Parsers by leading keywords. */
export type Grammar = Record<string, Parser>;

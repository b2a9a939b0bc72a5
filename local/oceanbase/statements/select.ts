/** Queries on one view, with equality filters, one sort column and a limit. */
import { DATABASES, privilegesOf } from '../access.js';
import type { Context, Session } from '../context.js';
import { reject, rejectUnless } from '../errors.js';
import type { SqlReader } from '../sql/reader.js';
import type { Column, Grammar, ResultSet, Statement, Value } from '../sql/statement.js';
import { formatTime } from '../sql/values.js';
import { BACKUP_VIEWS } from '../views/backup.js';
import { CLUSTER_VIEWS } from '../views/cluster.js';
import { RESTORE_VIEWS } from '../views/restore.js';
import { TENANT_VIEWS } from '../views/tenant.js';
import type { Cell, View, ViewRow } from '../views/view.js';
import { defineStatement } from './define.js';

interface Query {
  columns: string[];
  database: string;
  table: string;
  filters: { column: string; value: string }[];
  order?: { column: string; direction: 1 | -1 };
  limit?: number;
}

const VIEWS = new Map(
  [...CLUSTER_VIEWS, ...TENANT_VIEWS, ...BACKUP_VIEWS, ...RESTORE_VIEWS].map((view) => [
    view.name.toLowerCase(),
    view,
  ]),
);

const findView = ({ database, table }: Query): View | undefined =>
  VIEWS.get(`${database}.${table}`.toLowerCase());

function openView({ tenant, session }: Context, query: Query): View {
  const { database, table, columns, filters, order } = query;
  const view = findView(query);
  rejectUnless(DATABASES.includes(database), 'UnknownDatabase', `Unknown database '${database}'`);
  rejectUnless(
    view !== undefined && (view.inEveryTenant || tenant.name === 'sys'),
    'UnknownTable',
    `Table '${database}.${table}' doesn't exist`,
  );
  rejectUnless(
    privilegesOf(tenant, session.user, database).includes('SELECT'),
    'TableAccessDenied',
    `SELECT command denied to user '${session.user}'@'%' for table '${table}'`,
  );
  for (const name of [...columns, ...filters.map(({ column }) => column), ...(order ? [order.column] : [])])
    rejectUnless(
      view.columns.includes(name.toUpperCase()),
      'UnknownColumn',
      `Unknown column '${name}' in 'field list'`,
    );
  return view;
}

function inferType(cells: Cell[]): Column['type'] {
  if (cells.some((cell) => cell instanceof Date)) return 'time';
  if (cells.some((cell) => typeof cell === 'number' && !Number.isInteger(cell))) return 'double';
  return cells.some((cell) => typeof cell === 'number' || typeof cell === 'bigint') ? 'integer' : 'text';
}

/** NULL sorts first. */
function compareValues(a: Value, b: Value): number {
  if (a === b) return 0;
  return a === null || (b !== null && a < b) ? -1 : 1;
}

/** The views have a case-insensitive collation. */
const isEqual = (value: Value, literal: string): boolean =>
  value?.toString().toLowerCase() === literal.toLowerCase();

function runQuery(c: Context, query: Query): ResultSet {
  const { columns, filters, order, limit } = query;
  function read(row: ViewRow, column: string): Value {
    const cell = row(column) ?? null;
    return cell instanceof Date ? formatTime(cell, c.session.utcOffsetMinutes) : cell;
  }
  const rows = openView(c, query)
    .rows(c)
    .filter((row) => filters.every(({ column, value }) => isEqual(read(row, column), value)));
  if (order)
    rows.sort((a, b) => order.direction * compareValues(read(a, order.column), read(b, order.column)));
  return {
    columns: columns.map((name) => ({ name, type: inferType(rows.map((row) => row(name))) })),
    rows: rows
      .slice(0, limit)
      .map((row) => Object.fromEntries(columns.map((name) => [name, read(row, name)]))),
  };
}

function readTable(sql: SqlReader, session: Session): Pick<Query, 'database' | 'table'> {
  sql.expect('FROM');
  const first = sql.identifier();
  if (sql.accept('.')) return { database: first.toLowerCase(), table: sql.identifier() };
  return { database: session.database ?? reject('NoDatabaseSelected', 'No database selected'), table: first };
}

function readFilter(sql: SqlReader): Query['filters'][number] {
  const column = sql.identifier();
  sql.expect('=');
  return { column, value: sql.literal() };
}

function readOrder(sql: SqlReader): Query['order'] {
  const column = sql.identifier();
  if (sql.accept('DESC')) return { column, direction: -1 };
  sql.accept('ASC');
  return { column, direction: 1 };
}

function selectConstant(value: number): Statement {
  const name = String(value);
  return {
    label: 'ping',
    args: {},
    run: () => ({ columns: [{ name, type: 'integer' }], rows: [{ [name]: value }] }),
  };
}

export const SELECT_GRAMMAR: Grammar = {
  SELECT(sql, session) {
    if (sql.isNext('number')) return selectConstant(Number(sql.integer()));
    const query: Query = {
      columns: sql.list(() => sql.identifier()),
      ...readTable(sql, session),
      filters: sql.accept('WHERE') ? sql.list(() => readFilter(sql), 'AND') : [],
      order: sql.accept('ORDER BY') ? readOrder(sql) : undefined,
      limit: sql.accept('LIMIT') ? Number(sql.integer()) : undefined,
    };
    return defineStatement(findView(query)?.label ?? 'ping', query, runQuery);
  },
};

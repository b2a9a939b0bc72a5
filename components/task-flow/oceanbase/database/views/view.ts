import type { Row } from '../connection.js';
import type { Sql } from '../sql.js';

/** Queries that run in order on one connection, and the value that their results stand for. */
export interface View<T> {
  queries: readonly Sql[];
  parse: (...results: Row[][]) => T;
}

/** A view with one value for each row of one query. */
export const listView = <T>(query: Sql, parseRow: (row: Row) => T): View<T[]> => ({
  queries: [query],
  parse: (rows) => rows.map(parseRow),
});

/** Turns rows with the columns `name` and `value` into one row. */
export const valuesByName = (rows: readonly Row[]): Row =>
  Object.fromEntries(rows.map(({ name = '', value }) => [name, value]));

export const SYS_TENANT_ID = 1;

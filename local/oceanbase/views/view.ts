import type { Context } from '../context.js';
import type { StatementLabel, Value } from '../sql/statement.js';

/** Undefined is NULL. A date is shown in the session's time zone. */
export type Cell = Value | Date | undefined;

/** A constant or a function for each column. */
export type Columns<T> = Record<string, Cell | ((item: T, c: Context) => Cell)>;

/** Computes a cell only when a query reads it. */
export type ViewRow = (column: string) => Cell;

export interface View {
  /** `<database>.<view>`. */
  name: string;
  label: StatementLabel;
  /** If false, the view exists only in the sys tenant. */
  inEveryTenant: boolean;
  columns: string[];
  rows: (c: Context) => ViewRow[];
}

interface ViewDefinition<T> extends Pick<View, 'name' | 'label'> {
  inEveryTenant?: true;
  items: (c: Context) => Iterable<T>;
  columns: Columns<NoInfer<T>>;
}

export const defineView = <T>({ items, columns, ...view }: ViewDefinition<T>): View => ({
  inEveryTenant: false,
  ...view,
  columns: Object.keys(columns),
  rows: (c) =>
    [...items(c)].map((item) => (name) => {
      const column = columns[name.toUpperCase()];
      return typeof column === 'function' ? column(item, c) : column;
    }),
});

export const toDate = (time: number | undefined): Date | undefined =>
  time === undefined ? undefined : new Date(time);

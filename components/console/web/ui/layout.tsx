import { useEffect, type ReactNode } from 'react';

export function PageTitle({ title, children }: { title: string; children?: ReactNode }): ReactNode {
  useEffect(() => {
    document.title = `${title} · Drover`;
  }, [title]);
  return (
    <div className="page-title">
      <h1>{title}</h1>
      {children}
    </div>
  );
}

/** @param props.aside shown at the end of the heading */
export const Card = ({
  title,
  aside,
  children,
}: {
  title?: string;
  aside?: ReactNode;
  children: ReactNode;
}): ReactNode => (
  <section className="card">
    {title !== undefined && (
      <header>
        <h2>{title}</h2>
        {aside}
      </header>
    )}
    {children}
  </section>
);

/** Labelled values. Those without a value are left out. */
export const Facts = ({
  facts,
  isList = false,
}: {
  /** One below the other, for values that can be long. */
  isList?: boolean;
  facts: readonly (readonly [label: string, value: ReactNode])[];
}): ReactNode => (
  <dl className={isList ? 'fact-list' : 'facts'}>
    {facts.map(
      ([label, value], index) =>
        value !== undefined && (
          <div key={index}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ),
    )}
  </dl>
);

export const Table = ({
  label,
  columns,
  rows,
}: {
  label: string;
  columns: readonly string[];
  rows: readonly ReactNode[][];
}): ReactNode => (
  <div className="scroll" tabIndex={0} role="group" aria-label={label}>
    <table>
      <thead>
        <tr>
          {columns.map((column, index) => (
            <th key={index}>{column}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((cells, row) => (
          <tr key={row}>
            {cells.map((cell, column) => (
              <td key={column}>{cell}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  </div>
);

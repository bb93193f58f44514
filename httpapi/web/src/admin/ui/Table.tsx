import { Fragment, type ReactNode } from 'preact/compat';

export interface Column<T> {
  header: string;
  cell: (row: T) => ReactNode;
  /** number: aligned to the end. actions: as narrow as possible, with a header for screen readers only. */
  kind?: 'number' | 'actions';
  /** Hides the column on a phone. */
  optional?: boolean;
}

interface Props<T> {
  label: string;
  columns: Column<T>[];
  rows: readonly T[];
  rowKey: (row: T) => string | number;
  /** Shown instead of a table without rows. */
  empty?: ReactNode;
  /** Returns a line to show under a row, if any. */
  detail?: (row: T, index: number) => ReactNode;
}

/** A table that scrolls sideways if it does not fit. */
export function Table<T>({ label, columns, rows, rowKey, empty, detail }: Props<T>) {
  if (rows.length === 0 && empty) return <>{empty}</>;
  const classOf = ({ kind, optional }: Column<T>) => `${kind ?? ''} ${optional ? 'optional' : ''}`;
  return (
    <div className="data-table" role="group" aria-label={label} tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column.header} scope="col" className={classOf(column)}>
                {column.kind === 'actions' ? <span className="visually-hidden">{column.header}</span> : column.header}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => {
            const line = detail?.(row, index);
            return (
              <Fragment key={rowKey(row)}>
                <tr>
                  {columns.map((column) => (
                    <td key={column.header} className={classOf(column)}>
                      {column.cell(row)}
                    </td>
                  ))}
                </tr>
                {line && (
                  <tr className="detail">
                    <td colSpan={columns.length}>{line}</td>
                  </tr>
                )}
              </Fragment>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

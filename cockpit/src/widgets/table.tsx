import type { ComponentChildren } from "preact";

/** A heading, a row's content, and a class: "wide" hides the column in a narrow window. */
export type Column<Row> = [string, (row: Row) => ComponentChildren, ("wide" | "actions")?];

interface Props<Row> {
  columns: Column<Row>[];
  rows: Row[];
  name: (row: Row) => string;
}

export function Table<Row>({ columns, rows, name }: Props<Row>) {
  return (
    <div class="scrolls">
      <table class="pf-v6-c-table pf-m-compact">
        <thead class="pf-v6-c-table__thead">
          <tr class="pf-v6-c-table__tr">
            {columns.map(([heading, , kind = ""]) => (
              <th key={heading} class={`pf-v6-c-table__th ${kind}`} scope="col">
                <b>{heading}</b>
              </th>
            ))}
          </tr>
        </thead>
        <tbody class="pf-v6-c-table__tbody">
          {rows.map((row) => (
            <tr key={name(row)} class="pf-v6-c-table__tr" data-row={name(row)}>
              {columns.map(([heading, content, kind = ""]) => (
                <td key={heading} class={`pf-v6-c-table__td ${kind}`}>
                  {content(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

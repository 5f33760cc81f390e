import { Fragment, type ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { PAGE_SIZE, usePaging, type Paging } from "../api/list";
import { t } from "../i18n";
import { formatCount, NONE, type Integer } from "../lib/format";
import { Button } from "./button";
import { Icon } from "./icon";

type SortKey = string | Integer | null | undefined;

interface Column<T> {
  title: string;
  cell: (row: T) => ComponentChildren;
  /** Makes the column sortable. */
  sort?: (row: T) => SortKey;
  /** The server's name for this order. Other columns are sortable only while the list fits on one page. */
  remoteSort?: string;
  /** Classes of table.css. */
  class?: string;
  hideTitle?: boolean;
  /** Hides the column on a phone. */
  secondary?: boolean;
}

type Options = Pick<Column<never>, "title" | "remoteSort" | "class" | "secondary">;

/** A column, or a short form for sortable text, sortable numbers or the buttons of a row. */
type ColumnDefinition<T> =
  | Column<T>
  | (Options & { text: (row: T) => string | null | undefined })
  | (Options & { number: (row: T) => Integer | null | undefined; format?: typeof formatCount })
  | { actions: (row: T) => ComponentChildren };

function toColumn<T>(column: ColumnDefinition<T>): Column<T> {
  if ("cell" in column) return column;
  if ("text" in column) return { ...column, sort: column.text, cell: (row) => column.text(row) || NONE };
  if ("number" in column) {
    const { number, format = formatCount } = column;
    return { ...column, class: "numeric", sort: number, cell: (row) => format(number(row)) };
  }
  return {
    title: t("Actions"),
    hideTitle: true,
    class: "narrow",
    cell: (row) => <div class="row end">{column.actions(row)}</div>,
  };
}

interface Props<T> {
  label: string;
  rows: T[];
  /** False entries are skipped. */
  columns: (ColumnDefinition<T> | false)[];
  rowKey: (row: T) => string;
  /** Shown instead of a table without rows. */
  empty?: ComponentChildren;
  pageSize?: number;
  /** Adds a checkbox to each row. */
  selection?: { keys: string[]; onChange: (keys: string[]) => void };
  /** Makes the rows expandable. */
  detail?: (row: T) => ComponentChildren;
  initiallyExpanded?: string;
  /** For rows that are still arriving: a page after the last one stays wanted. */
  paging?: Paging;
  /** Says that `rows` is one page of a list on the server. */
  remote?: { total: number; paging: Paging };
}

/** The position in a list and the buttons that move it. It shows nothing if the list has one page. */
export function Pager({
  page,
  pageSize,
  total,
  setPage,
}: Pick<Paging, "page" | "setPage"> & { pageSize: number; total: number }) {
  if (total <= pageSize && page === 0) return null;
  const last = Math.min((page + 1) * pageSize, total);
  return (
    <div class="pager">
      <span class="grow">
        {t("{first}–{last} of {total}", {
          first: formatCount(Math.min(page * pageSize + 1, last)),
          last: formatCount(last),
          total: formatCount(total),
        })}
      </span>
      <Button small icon="left" disabled={page === 0} onClick={() => setPage(page - 1)}>
        {t("Previous")}
      </Button>
      <Button small icon="right" disabled={last === total} onClick={() => setPage(page + 1)}>
        {t("Next")}
      </Button>
    </div>
  );
}

const orderName = <T,>(column: Column<T>) => column.remoteSort ?? column.title;
const classOf = <T,>(column: Column<T>) => `${column.class ?? ""} ${column.secondary ? "secondary" : ""}`;
const collator = new Intl.Collator("en", { numeric: true });

function compare(a: SortKey, b: SortKey): number {
  if (a == null || b == null) return Number(a != null) - Number(b != null);
  if (typeof a === "string" && typeof b === "string") return collator.compare(a, b);
  return a < b ? -1 : Number(a > b);
}

/** A sortable table. It renders one page at a time, so the number of rows hardly matters. */
export function Table<T>({
  label,
  rows,
  rowKey,
  empty,
  pageSize = PAGE_SIZE,
  selection,
  detail,
  remote,
  ...props
}: Props<T>) {
  const columns = props.columns.filter((column) => column !== false).map(toColumn);
  const local = usePaging();
  const { page: wantedPage, setPage, order, setOrder } = remote?.paging ?? props.paging ?? local;
  const [expanded, setExpanded] = useState(props.initiallyExpanded);

  const total = remote?.total ?? rows.length;
  const complete = total === rows.length;
  const sorted = useMemo(() => {
    const key = columns.find((column) => orderName(column) === order?.column)?.sort;
    return key && complete ? [...rows].sort((a, b) => (order?.descending ? -1 : 1) * compare(key(a), key(b))) : rows;
  }, [rows, order]);
  const lastPage = Math.max(0, Math.ceil(total / pageSize) - 1);
  const page = Math.min(wantedPage, lastPage);
  const visible = remote ? sorted : sorted.slice(page * pageSize, (page + 1) * pageSize);
  const keys = visible.map(rowKey);
  // The list may have become shorter.
  useEffect(() => {
    if (page !== wantedPage && !props.paging) setPage(page);
  }, [page, wantedPage]);

  if (!total) return <>{empty}</>;

  function sortBy(column: Column<T>) {
    const descending = order?.column === orderName(column) ? !order.descending : column.class === "numeric";
    setOrder({ column: orderName(column), descending });
  }

  function heading(column: Column<T>) {
    const sign = order?.column === orderName(column) ? (order.descending ? -1 : 1) : 0;
    return (
      <th scope="col" class={classOf(column)} aria-sort={sign ? (sign > 0 ? "ascending" : "descending") : undefined}>
        {column.sort && (complete || column.remoteSort) ? (
          <button type="button" onClick={() => sortBy(column)}>
            {column.title}
            {sign !== 0 && <Icon name={sign > 0 ? "up" : "down"} />}
          </button>
        ) : (
          <span class={column.hideTitle ? "visually-hidden" : undefined}>{column.title}</span>
        )}
      </th>
    );
  }

  function checkbox(name: string, affected: string[]) {
    const { keys: selected, onChange } = selection!;
    const checked = affected.every((key) => selected.includes(key));
    const others = selected.filter((key) => !affected.includes(key));
    return (
      <input
        type="checkbox"
        aria-label={name}
        checked={checked}
        onClick={(event) => event.stopPropagation()}
        onChange={() => onChange(checked ? others : [...others, ...affected])}
      />
    );
  }

  function body(row: T) {
    const key = rowKey(row);
    const open = expanded === key;
    return (
      <Fragment key={key}>
        <tr
          class={`${detail ? "clickable" : ""} ${open || selection?.keys.includes(key) ? "selected" : ""}`}
          onClick={detail && (() => setExpanded(open ? undefined : key))}
        >
          {selection && <td class="selector">{checkbox(t("Select {name}", { name: key }), [key])}</td>}
          {detail && (
            <td class="selector">
              <button type="button" class="button ghost square" aria-label={t("Details")} aria-expanded={open}>
                <Icon name={open ? "down" : "right"} />
              </button>
            </td>
          )}
          {columns.map((column) => (
            <td class={classOf(column)}>{column.cell(row)}</td>
          ))}
        </tr>
        {open && detail && (
          <tr class="detail">
            <td colSpan={columns.length + (selection ? 2 : 1)}>{detail(row)}</td>
          </tr>
        )}
      </Fragment>
    );
  }

  return (
    <>
      <div class="table-scroll" tabIndex={0}>
        <table class="table" aria-label={label}>
          <thead>
            <tr>
              {selection && <td class="selector heading">{checkbox(t("Select all on this page"), keys)}</td>}
              {detail && <td class="selector heading" />}
              {columns.map(heading)}
            </tr>
          </thead>
          <tbody>{visible.map(body)}</tbody>
        </table>
      </div>
      <Pager page={page} pageSize={pageSize} total={total} setPage={setPage} />
    </>
  );
}

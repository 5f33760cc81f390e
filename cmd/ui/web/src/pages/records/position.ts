// What the Records tab shows is defined by the URL, so a link or a reload returns to the same records.
import type { GetParameters } from "../../api/types";
import type { Integer } from "../../lib/format";
import { pageHref } from "../../lib/router";

export type Selection = Omit<GetParameters<"/topics/{topic}/records">, "cursor" | "limit" | "fields">;

export const recordKey = ({ partition, offset }: { partition: number; offset: Integer }) => `${partition}-${offset}`;

/** A link that shows a record in full, followed by the records after it. `seenAt` is where it is visible now. */
export const recordHref = (topic: string, partition: number, offset: Integer, seenAt?: Position) =>
  pageHref(["topics", topic, "records"], {
    partition: String(partition),
    offset: String(offset),
    order: "oldest",
    uncommitted: seenAt?.uncommitted ? "1" : "",
    decode: seenAt?.decode === "protobuf" ? seenAt.decode : "",
    open: recordKey({ partition, offset }),
  });

export function readPosition(query: URLSearchParams) {
  const text = (name: string) => query.get(name) ?? "";
  const digits = (name: string) => (/^\d+$/.test(text(name)) ? text(name) : "");
  const choice = <const T extends string>(name: string, ...choices: [T, ...T[]]) =>
    choices.find((value) => value === text(name)) ?? choices[0];
  return {
    partition: digits("partition"),
    offset: digits("offset"),
    time: digits("time"),
    order: choice("order", "newest", "oldest"),
    cursor: text("cursor"),
    /** Of the matches of a search, from 1. */
    page: Number(digits("page")) || 1,
    search: text("search"),
    field: choice("field", "q", "key", "value", "header", "where"),
    /** A second filter, for a search in values. */
    key: text("key"),
    match: choice("match", "contains", "equals", "regex"),
    decode: choice("decode", "auto", "protobuf"),
    /** The fields that replace the column of the value. */
    columns: text("columns"),
    uncommitted: text("uncommitted") !== "",
    live: text("live") !== "",
    open: text("open"),
  };
}

export type Position = ReturnType<typeof readPosition>;

export const columnNames = ({ columns }: Position) =>
  columns
    .split(",")
    .map((name) => name.trim())
    .filter(Boolean);
export const columnParameters = (position: Position) => ({ fields: columnNames(position).join(",") });

/** The parameters that choose which records match. */
export const filterParameters = (
  topic: string,
  { partition, uncommitted, search, field, key, match, decode }: Position,
) => ({
  topic,
  partitions: partition,
  isolation: uncommitted ? ("read_uncommitted" as const) : undefined,
  decode: decode === "auto" ? undefined : decode,
  ...(search && field === "value" && { key }),
  ...(search && { [field]: search }),
  ...(search && field !== "where" && { match, ignore_case: match === "contains" }),
});

/** The same, with the order and the start. A time means a whole second, which is included in either order. */
export const scanParameters = (topic: string, position: Position): Selection => ({
  ...filterParameters(topic, position),
  order: position.order,
  from_offset: position.offset ? BigInt(position.offset) : undefined,
  from_time: position.time ? Number(position.time) + (position.order === "newest" ? 999 : 0) : undefined,
});

// What the Records tab shows is defined by the URL, so a link or a reload returns to the same records.
import type { GetParameters } from "../../api/types";
import type { Integer } from "../../lib/format";
import { pageHref } from "../../lib/router";

export type Selection = Omit<GetParameters<"/topics/{topic}/records">, "cursor" | "limit">;

export const recordKey = ({ partition, offset }: { partition: number; offset: Integer }) => `${partition}-${offset}`;

/** A link that shows a record in full, followed by the records after it. */
export const recordHref = (topic: string, partition: number, offset: Integer) =>
  pageHref(["topics", topic, "records"], {
    partition: String(partition),
    offset: String(offset),
    order: "oldest",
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
    search: text("search"),
    field: choice("field", "q", "key", "value", "header"),
    /** A second filter, for a search in values. */
    key: text("key"),
    match: choice("match", "contains", "equals", "regex"),
    uncommitted: text("uncommitted") !== "",
    live: text("live") !== "",
    open: text("open"),
  };
}

export type Position = ReturnType<typeof readPosition>;

/** The parameters that choose which records match. */
export const filterParameters = (topic: string, { partition, uncommitted, search, field, key, match }: Position) => ({
  topic,
  partitions: partition,
  isolation: uncommitted ? ("read_uncommitted" as const) : undefined,
  ...(search && field === "value" && { key }),
  ...(search && { [field]: search, match, ignore_case: match === "contains" }),
});

/** The same, with the order and the start. */
export const scanParameters = (topic: string, position: Position): Selection => ({
  ...filterParameters(topic, position),
  order: position.order,
  from_offset: position.offset ? BigInt(position.offset) : undefined,
  from_time: position.time ? Number(position.time) : undefined,
});

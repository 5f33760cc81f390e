import type { ComponentChildren } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { Button } from "../../components/button";
import { Checkbox, DIGITS, SearchBox, Segmented, Select, useForm } from "../../components/form";
import { t } from "../../i18n";
import { formatSecond } from "../../lib/format";
import { setParameters } from "../../lib/router";
import { DownloadLink } from "./download";
import type { Position } from "./position";

/** A cursor is valid only for the selection that produced it. */
const select = (changes: Partial<Record<keyof Position, string>>) =>
  setParameters({ ...changes, cursor: "", page: "", open: "" });

const NO_SEARCH = { search: "", field: "", key: "", match: "" };

export function SearchBar({ topic, position, onRepeat }: { topic: string; position: Position; onRepeat: () => void }) {
  const [{ search, field, key, match }, bind] = useForm({
    search: position.search,
    field: position.field,
    key: position.key,
    match: position.match,
  });
  // The Back button and Clear change the URL, and the form follows it.
  useLayoutEffect(() => {
    bind("search").onChange(position.search);
    bind("field").onChange(position.field);
    bind("key").onChange(position.key);
    bind("match").onChange(position.match);
  }, [position.search, position.field, position.key, position.match]);
  function submit(event: Event) {
    event.preventDefault();
    const same =
      search === position.search && field === position.field && key === position.key && match === position.match;
    if (!same || position.cursor) select(search ? { search, field, key, match } : NO_SEARCH);
    if (same) onRepeat();
  }
  return (
    <form class="toolbar" role="search" onSubmit={submit}>
      <SearchBox
        grow
        label={t("Search records")}
        placeholder={field === "where" ? "customer.id = 7" : undefined}
        {...bind("search")}
      />
      <Select
        label={t("Search in")}
        options={[
          ["q", t("Anywhere")],
          ["key", t("Key")],
          ["value", t("Value")],
          ["header", t("Headers")],
          ["where", t("Field")],
        ]}
        {...bind("field")}
      />
      {field === "value" && <SearchBox label={t("And key")} {...bind("key")} />}
      {field !== "where" && (
        <Select
          label={t("Match")}
          options={[
            ["contains", t("Contains")],
            ["equals", t("Equals")],
            ["regex", t("Regex")],
          ]}
          {...bind("match")}
        />
      )}
      <Button submit>{t("Search")}</Button>
      {position.search && (
        <Button kind="ghost" onClick={() => select(NO_SEARCH)}>
          {t("Clear")}
        </Button>
      )}
      <span class="divider" />
      <Button icon={position.live ? "stop" : "play"} onClick={() => select({ live: position.live ? "" : "1" })}>
        {position.live ? t("Stop live tail") : t("Live tail")}
      </Button>
      <DownloadLink topic={topic} position={position} />
    </form>
  );
}

/** Applies when the user presses Enter or leaves the box. */
export const ColumnsBox = ({ columns }: { columns: string }) => (
  <input
    class="input columns-box"
    aria-label={t("Fields as columns")}
    placeholder={t("Fields as columns")}
    title="id, customer.name"
    spellcheck={false}
    defaultValue={columns}
    onChange={(event) => setParameters({ columns: event.currentTarget.value })}
  />
);

function Seek({ position }: { position: Position }) {
  const [form, bind] = useForm({
    from: position.offset ? "offset" : position.time ? "time" : "edge",
    offset: position.offset,
    time: position.time && formatSecond(Number(position.time)).replace(" ", "T"),
  });
  function submit(event: Event) {
    event.preventDefault();
    select(
      form.from === "offset"
        ? { offset: form.offset, time: "" }
        : { offset: "", time: String(new Date(form.time).getTime()) },
    );
  }
  function choose(from: string) {
    bind("from").onChange(from);
    if (from === "edge") select({ offset: "", time: "" });
  }
  const newest = position.order === "newest";
  return (
    <form class="row" onSubmit={submit}>
      <Select
        label={t("Start position")}
        value={form.from}
        onChange={choose}
        options={[
          ["edge", newest ? t("From the end") : t("From the beginning")],
          ["offset", newest ? t("Up to an offset") : t("From an offset")],
          ["time", newest ? t("Up to a time") : t("From a time")],
        ]}
      />
      {form.from === "offset" && (
        <input
          class="input seek"
          aria-label={t("Offset")}
          placeholder={t("Offset")}
          required
          pattern={DIGITS}
          value={form.offset}
          onInput={(event) => bind("offset").onChange(event.currentTarget.value)}
        />
      )}
      {form.from === "time" && (
        <input
          class="input"
          aria-label={t("Time")}
          type="datetime-local"
          step={1}
          required
          value={form.time}
          onInput={(event) => bind("time").onChange(event.currentTarget.value)}
        />
      )}
      {form.from !== "edge" && <Button submit>{t("Go")}</Button>}
    </form>
  );
}

export function PositionBar({
  position,
  partitions,
  children,
}: {
  position: Position;
  partitions: number;
  children: ComponentChildren;
}) {
  const each = Array.from({ length: partitions }, (_, id) => [String(id), t("Partition {id}", { id })] as const);
  return (
    <div class="toolbar">
      <Select
        label={t("Partition")}
        value={position.partition}
        onChange={(partition) => select({ partition })}
        options={[["", t("All partitions")], ...each]}
      />
      {!position.live && (
        <>
          <Segmented
            label={t("Order")}
            value={position.order}
            onChange={(order) => select({ order })}
            options={[
              ["newest", t("Newest first")],
              ["oldest", t("Oldest first")],
            ]}
          />
          <Seek key={`${position.offset} ${position.time}`} position={position} />
        </>
      )}
      <span class="grow" />
      <Checkbox
        label={t("Show uncommitted")}
        value={position.uncommitted}
        onChange={(on) => select({ uncommitted: on ? "1" : "" })}
      />
      {children}
    </div>
  );
}

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { urlOf } from "../../api/client";
import { usePaging } from "../../api/list";
import { useStream } from "../../api/stream";
import type { Schema } from "../../api/types";
import { Button } from "../../components/button";
import { Meter, Status } from "../../components/display";
import { Empty, FailureNotice, Skeleton } from "../../components/panel";
import { t } from "../../i18n";
import { formatBytes, formatCount } from "../../lib/format";
import { setParameters } from "../../lib/router";
import { columnParameters, scanParameters } from "./position";
import { BUFFER_RECORDS_MAX, countFitting, type KafkaRecord } from "./record";
import { LeftOut, RecordTable, type ReaderProps } from "./table";

const NO_PROGRESS = { records: 0, bytes: 0, done: 0, total: 0 };

interface Search {
  /** "full": the buffer has no room for more matches. */
  state: "running" | "canceled" | "full" | "complete";
  records: KafkaRecord[];
  progress: typeof NO_PROGRESS;
  /** The cursors before and after `records`. Until the first event, they are that of the URL. */
  start: string;
  cursor: string;
  leftOut?: string[];
  held?: number;
}

const searchFrom = (start: string): Search => ({
  state: "running",
  records: [],
  progress: NO_PROGRESS,
  start,
  cursor: start,
});

export function RecordSearch(props: ReaderProps) {
  const [search, setSearch] = useState(searchFrom(props.position.cursor));
  const { state, records, progress, start, cursor } = search;
  // The Back button leads to other matches.
  const [restarts, setRestarts] = useState(0);
  useLayoutEffect(() => {
    if (props.position.cursor === start) return;
    setSearch(searchFrom(props.position.cursor));
    setRestarts(restarts + 1);
  }, [props.position.cursor]);
  // With the start in the URL, a page shows the same matches after more records have arrived.
  const paging = {
    ...usePaging(),
    page: props.position.page - 1,
    setPage: (page: number) => setParameters({ cursor: start, page: String(page + 1) }, "replace"),
  };
  function showNextMatches() {
    setSearch({ ...search, state: "running", records: [], start: cursor });
    setParameters({ cursor, page: "" });
  }
  // The server counts from zero on each connection.
  const earlier = useRef(NO_PROGRESS);

  function url() {
    earlier.current = progress;
    return urlOf("/topics/{topic}/search", {
      ...scanParameters(props.topic, props.position),
      ...columnParameters(props.position),
      cursor,
      limit: BUFFER_RECORDS_MAX,
    });
  }

  function advance(old: Search, event: Omit<Schema<"RecordBatch">, "records">): Search {
    const { records: scanned, bytes, done } = earlier.current;
    const { records_scanned, bytes_scanned, offsets_done, offsets_total } = event.progress;
    return {
      ...old,
      start: old.start || event.cursor,
      cursor: event.cursor,
      held: event.progress.offsets_held,
      leftOut: [...new Set([...(old.leftOut ?? []), ...event.progress.left_out])],
      progress: {
        records: scanned + records_scanned,
        bytes: bytes + bytes_scanned,
        done: done + offsets_done,
        total: done + offsets_total,
      },
    };
  }

  const failure = useStream(state === "running" ? `search ${restarts}` : undefined, url, {
    records: (batch: Schema<"RecordBatch">) =>
      setSearch((old) => {
        const all = [...old.records, ...batch.records];
        return { ...advance(old, batch), records: all, state: countFitting(all) < all.length ? "full" : old.state };
      }),
    done: (event: Schema<"RecordBatch"> & { complete: boolean }) =>
      setSearch((old) => ({ ...advance(old, event), state: event.complete ? "complete" : "full" })),
  });

  const statuses = {
    running: (
      <Status tone="accent" live>
        {t("Searching")}
      </Status>
    ),
    canceled: <Status>{t("Canceled")}</Status>,
    full: <Status tone="warn">{t("Limit reached")}</Status>,
    complete: <Status tone="good">{t("Complete")}</Status>,
  };
  return (
    <>
      {failure && <FailureNotice failure={failure} />}
      <LeftOut reasons={search.leftOut} held={search.held} />
      <div class="toolbar">
        {!failure && statuses[state]}
        <strong>{t("{count} {count|match|matches}", { count: formatCount(records.length) })}</strong>
        <span class="muted grow">
          {t("{count} {count|record|records} scanned ({size})", {
            count: formatCount(progress.records),
            size: formatBytes(progress.bytes),
          })}
        </span>
        <Meter label={t("Progress")} value={state === "complete" ? 1 : progress.done / (progress.total || 1)} max={1} />
        {state === "running" && (
          <Button small icon="stop" onClick={() => setSearch({ ...search, state: "canceled" })}>
            {t("Cancel")}
          </Button>
        )}
        {state === "canceled" && (
          <Button small icon="play" onClick={() => setSearch({ ...search, state: "running" })}>
            {t("Resume")}
          </Button>
        )}
        {state === "full" && (
          <Button small icon="right" onClick={showNextMatches}>
            {t("Next matches")}
          </Button>
        )}
      </div>
      <RecordTable
        {...props}
        records={records}
        paging={paging}
        empty={state === "running" ? !failure && <Skeleton /> : <Empty icon="search" title={t("No matches")} />}
      />
    </>
  );
}

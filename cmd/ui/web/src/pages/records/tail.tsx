import { useState } from "preact/hooks";
import { urlOf } from "../../api/client";
import { useDebounced } from "../../api/query";
import { useStream } from "../../api/stream";
import type { Schema } from "../../api/types";
import { Button } from "../../components/button";
import { Status } from "../../components/display";
import { Empty, FailureNotice, Skeleton } from "../../components/panel";
import { t } from "../../i18n";
import { formatCount } from "../../lib/format";
import { columnParameters, filterParameters } from "./position";
import { countFitting, type KafkaRecord } from "./record";
import { LeftOut, RecordTable, type ReaderProps } from "./table";

interface Tail {
  /** Newest first. */
  records: KafkaRecord[];
  received: number;
  /** After a pause or a lost connection, the tail continues here. */
  cursor?: string;
  progress?: Schema<"Progress">;
}

/** The count, once it has been positive for a second. On a busy topic, most transactions and backlogs end sooner. */
const useLasting = (count: number) => (useDebounced(count > 0, 1000) ? count : 0);

export function RecordTail(props: ReaderProps) {
  const [{ records, received, cursor, progress }, setTail] = useState<Tail>({ records: [], received: 0 });
  const [paused, setPaused] = useState(false);
  const held = useLasting(progress?.offsets_held ?? 0);
  const behind = useLasting(progress ? progress.offsets_total - progress.offsets_done : 0);
  const url = () =>
    urlOf("/topics/{topic}/tail", {
      ...filterParameters(props.topic, props.position),
      ...columnParameters(props.position),
      cursor,
    });
  const failure = useStream(paused ? undefined : "tail", url, {
    records: (batch: Schema<"RecordBatch">) =>
      setTail((old) => {
        const all = [...batch.records].reverse().concat(old.records);
        return {
          records: all.slice(0, countFitting(all)),
          received: old.received + batch.records.length,
          cursor: batch.cursor,
          progress: batch.progress,
        };
      }),
  });
  return (
    <>
      {failure && <FailureNotice failure={failure} />}
      <LeftOut reasons={progress?.left_out} held={held} />
      <div class="toolbar">
        {paused ? (
          <Status>{t("Paused")}</Status>
        ) : (
          !failure && (
            <Status tone={behind ? "warn" : "good"} live>
              {behind ? t("At least {count} {count|offset|offsets} behind", { count: formatCount(behind) }) : t("Live")}
            </Status>
          )
        )}
        <strong>{t("{count} received", { count: formatCount(received) })}</strong>
        <span class="muted grow">
          {received > records.length && t("Only the newest {count} records are shown.", { count: records.length })}
        </span>
        <Button small icon={paused ? "play" : "pause"} onClick={() => setPaused(!paused)}>
          {paused ? t("Resume") : t("Pause")}
        </Button>
      </div>
      <RecordTable
        {...props}
        records={records}
        empty={
          cursor === undefined ? !failure && <Skeleton /> : <Empty icon="pulse" title={t("Waiting for new records")} />
        }
      />
    </>
  );
}

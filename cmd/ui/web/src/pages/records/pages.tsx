import { PAGE_SIZE } from "../../api/list";
import { useQuery } from "../../api/query";
import { Button } from "../../components/button";
import { Empty, Loaded } from "../../components/panel";
import { t } from "../../i18n";
import { setParameters } from "../../lib/router";
import { columnParameters, scanParameters } from "./position";
import { LeftOut, RecordTable, type ReaderProps } from "./table";

export function RecordPages(props: ReaderProps) {
  const { topic, position } = props;
  const query = useQuery(
    "/topics/{topic}/records",
    { ...scanParameters(topic, position), ...columnParameters(position), cursor: position.cursor, limit: PAGE_SIZE },
    { refreshMs: 0, keepPrevious: true },
  );
  const [before, after] = position.order === "newest" ? [t("Newer"), t("Older")] : [t("Older"), t("Newer")];
  const positioned = position.cursor || position.offset || position.time;
  function turn(cursor: string | null) {
    setParameters({ cursor: cursor ?? "", open: "" });
    scrollTo(0, 0);
  }
  return (
    <Loaded query={query}>
      {({ records, previous, next, progress }) => (
        <>
          <LeftOut reasons={progress.left_out} held={progress.offsets_held} />
          <RecordTable
            {...props}
            records={records}
            empty={
              progress.left_out?.length ? (
                <Empty title={t("No records in the partitions that could be read")} />
              ) : positioned ? (
                <Empty title={t("No records at this position")} />
              ) : (
                <Empty title={t("No records")} text={t("Produce a record, or start the live tail to wait for one.")} />
              )
            }
          />
          <div class="pager">
            <span class="grow">{t("{count} {count|record|records}", { count: records.length })}</span>
            <Button small icon="refresh" busy={query.loading} onClick={query.reload}>
              {t("Refresh")}
            </Button>
            <Button small icon="left" disabled={!previous || query.loading} onClick={() => turn(previous)}>
              {before}
            </Button>
            <Button small icon="right" disabled={!next || query.loading} onClick={() => turn(next)}>
              {after}
            </Button>
          </div>
        </>
      )}
    </Loaded>
  );
}

import { useState } from "preact/hooks";
import { useList } from "../../api/list";
import { useQuery } from "../../api/query";
import { can } from "../../api/session";
import { Button } from "../../components/button";
import { openDialog } from "../../components/dialog";
import { Badge } from "../../components/display";
import { Checkbox, SearchBox } from "../../components/form";
import { PartitionHealth, TopicLink } from "../../components/kafka";
import { PageHeader } from "../../components/page";
import { EmptyList, Loaded, Panel } from "../../components/panel";
import { Table } from "../../components/table";
import { t } from "../../i18n";
import { formatBytes, formatByteSum, formatCount } from "../../lib/format";
import { useParameter } from "../../lib/router";
import { CreateTopic, deleteTopics } from "./dialogs";

const REMOTE_SORTS = ["name", "partitions", "replication_factor", "under_replicated", "size"] as const;

export function TopicsPage() {
  const [internal, setInternal] = useParameter("internal");
  const [selected, setSelected] = useState<string[]>([]);
  const { search, filter, paging, parameters } = useList(internal);
  const sort = REMOTE_SORTS.find((name) => name === paging.order?.column);
  const page = { ...parameters, internal: internal !== "", sort, descending: sort && paging.order?.descending };
  // The names come first, and the sizes follow.
  const query = useQuery("/topics", page, { keepPrevious: true });
  const details = useQuery(
    "/topics",
    { ...page, details: true },
    { enabled: !query.loading, refreshMs: 10_000, keepPrevious: true },
  );
  const detailed = new Map(details.data?.items.map((item) => [item.topic, item]));
  return (
    <>
      <PageHeader title={t("Topics")} badges={query.data && <Badge>{formatCount(query.data.total)}</Badge>}>
        {can("admin") && (
          <Button kind="primary" icon="plus" onClick={() => openDialog(<CreateTopic />)}>
            {t("Create topic")}
          </Button>
        )}
      </PageHeader>
      <Panel
        tools={
          <>
            <SearchBox label={t("Filter topics")} {...search} />
            <Checkbox
              label={t("Show internal topics")}
              value={internal !== ""}
              onChange={(on) => setInternal(on ? "1" : "")}
            />
            <span class="grow" />
            {selected.length > 0 && (
              <Button kind="danger" icon="trash" onClick={() => deleteTopics(selected, () => setSelected([]))}>
                {t("Delete {count} {count|topic|topics}", { count: selected.length })}
              </Button>
            )}
          </>
        }
      >
        <Loaded query={query}>
          {({ total, items }) => (
            <Table
              label={t("Topics")}
              rows={items.map((item) => ({ ...detailed.get(item.topic), ...item }))}
              rowKey={(row) => row.topic}
              remote={{ total, paging }}
              selection={can("admin") ? { keys: selected, onChange: setSelected } : undefined}
              empty={
                <EmptyList
                  filter={filter}
                  icon="topic"
                  title={t("No topics yet")}
                  text={t("Topics that you create appear here.")}
                />
              }
              columns={[
                {
                  title: t("Topic"),
                  class: "fill",
                  remoteSort: "name",
                  sort: (row) => row.topic,
                  cell: (row) => (
                    <>
                      <TopicLink name={row.topic} /> {row.internal && <Badge>{t("Internal")}</Badge>}
                    </>
                  ),
                },
                {
                  title: t("Health"),
                  remoteSort: "under_replicated",
                  sort: (row) => row.under_replicated,
                  cell: (row) => <PartitionHealth of={row} />,
                },
                { title: t("Cleanup"), text: (row) => row.cleanup_policy },
                { title: t("Partitions"), number: (row) => row.partitions, remoteSort: "partitions" },
                { title: t("Replicas"), number: (row) => row.replication_factor, remoteSort: "replication_factor" },
                { title: t("Records (est.)"), number: (row) => row.records },
                {
                  title: t("Size (all replicas)"),
                  class: "numeric",
                  sort: (row) => row.size_bytes,
                  cell: (row) => formatByteSum(row.size_bytes, row.size_complete),
                  remoteSort: "size",
                },
                { title: t("Per replica"), number: (row) => row.replica_size_bytes, format: formatBytes },
              ]}
            />
          )}
        </Loaded>
      </Panel>
    </>
  );
}

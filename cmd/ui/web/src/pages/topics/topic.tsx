import { change } from "../../api/client";
import { useQuery } from "../../api/query";
import { can } from "../../api/session";
import { Button } from "../../components/button";
import { openDialog } from "../../components/dialog";
import { PartitionHealth } from "../../components/kafka";
import { PageHeader, Tabs } from "../../components/page";
import { Loaded, Panel } from "../../components/panel";
import { Table } from "../../components/table";
import { t } from "../../i18n";
import { formatByteSum, formatCount } from "../../lib/format";
import { navigate, pageHref } from "../../lib/router";
import { ConfigPanel } from "../config";
import { groupColumns } from "../groups/columns";
import { NoGroups } from "../groups/empty";
import { Produce } from "../records/produce";
import { RecordsTab } from "../records/tab";
import { deleteTopics } from "./dialogs";
import { BrokersTab, PartitionsTab } from "./partitions";

function GroupsTab({ topic }: { topic: string }) {
  const query = useQuery("/topics/{topic}/groups", { topic }, { refreshMs: 10_000 });
  const columns = groupColumns();
  return (
    <Panel>
      <Loaded query={query}>
        {(rows) => (
          <Table
            label={t("Consumer groups")}
            rows={rows}
            rowKey={(row) => row.group}
            empty={<NoGroups title={t("No group reads this topic")} />}
            columns={[columns.group, columns.state, columns.members, columns.lag]}
          />
        )}
      </Loaded>
    </Panel>
  );
}

function ConfigTab({ topic }: { topic: string }) {
  const query = useQuery("/topics/{topic}/config", { topic }, { refreshMs: 15_000 });
  return <ConfigPanel query={query} alter={(body) => change("/topics/{topic}/config", { topic }, body)} />;
}

export function TopicPage({ topic, tab }: { topic: string; tab?: string }) {
  const query = useQuery("/topics/{topic}", { topic });
  const summary = query.failure ? undefined : query.data?.topic;
  const partitions = query.data?.partitions.length ?? 0;
  const facts = summary && [
    t("{count} {count|partition|partitions}", { count: summary.partitions }),
    t("{count} {count|replica|replicas}", { count: summary.replication_factor }),
    summary.records != null && t("about {count} {count|record|records}", { count: formatCount(summary.records) }),
    summary.size_bytes != null &&
      t("{size} in all replicas", { size: formatByteSum(summary.size_bytes, summary.size_complete) }),
    summary.cleanup_policy && t("cleanup policy: {policy}", { policy: summary.cleanup_policy }),
  ];
  return (
    <>
      <PageHeader
        parent={[t("Topics"), "topics"]}
        title={topic}
        badges={summary && <PartitionHealth of={summary} />}
        description={facts?.filter(Boolean).join(" · ") ?? "\u00a0"}
      >
        {can("admin") && (
          <Button
            kind="danger"
            icon="trash"
            onClick={() => deleteTopics([topic], () => navigate(pageHref(["topics"])))}
          >
            {t("Delete topic")}
          </Button>
        )}
        {can("produce") && (
          <Button kind="primary" icon="send" onClick={() => openDialog(<Produce topic={topic} />)}>
            {t("Produce record")}
          </Button>
        )}
      </PageHeader>
      <Tabs
        path={["topics", topic]}
        current={tab}
        tabs={[
          can("read") && {
            name: "records",
            title: t("Records"),
            content: <RecordsTab topic={topic} partitions={partitions} />,
          },
          { name: "partitions", title: t("Partitions"), content: <PartitionsTab topic={topic} query={query} /> },
          { name: "brokers", title: t("Brokers"), content: <BrokersTab query={query} /> },
          { name: "groups", title: t("Consumer groups"), content: <GroupsTab topic={topic} /> },
          { name: "config", title: t("Configuration"), content: <ConfigTab topic={topic} /> },
        ]}
      />
    </>
  );
}

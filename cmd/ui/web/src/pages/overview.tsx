import { useQuery } from "../api/query";
import type { Schema } from "../api/types";
import { Meter, Stat, Stats, Status } from "../components/display";
import { Findings } from "../components/findings";
import { BrokerName, BrokerState, formatLag, TopicLink } from "../components/kafka";
import { PageHeader } from "../components/page";
import { Empty, Loaded, Panel } from "../components/panel";
import { Table } from "../components/table";
import { t } from "../i18n";
import { formatByteRate, formatByteSum, formatCompact, formatCount, NONE } from "../lib/format";
import { groupColumns } from "./groups/columns";
import { NoGroups } from "./groups/empty";
import { ThroughputCharts, useThroughput } from "./throughput";

const ROWS_MAX = 5;

function Health({ status: { problems, warnings } }: { status: Schema<"Status"> }) {
  if (problems.length)
    return <Status tone="bad">{t("{count} {count|problem|problems}", { count: problems.length })}</Status>;
  if (warnings.length)
    return <Status tone="warn">{t("{count} {count|warning|warnings}", { count: warnings.length })}</Status>;
  return <Status tone="good">{t("Healthy")}</Status>;
}

function BusiestTopics({ topics }: { topics: Schema<"Throughput">["topics"] }) {
  const busy = topics.filter((topic) => topic.records_per_second > 0).slice(0, ROWS_MAX);
  const max = Math.max(...busy.map((topic) => topic.records_per_second));
  return (
    <Table
      label={t("Busiest topics")}
      rows={busy}
      rowKey={(row) => row.topic}
      empty={<Empty icon="topic" title={t("No traffic")} text={t("No records are being produced right now.")} />}
      columns={[
        { title: t("Topic"), class: "fill", cell: (row) => <TopicLink name={row.topic} /> },
        {
          title: t("Share"),
          hideTitle: true,
          secondary: true,
          cell: (row) => <Meter label={row.topic} value={row.records_per_second} max={max} />,
        },
        { title: t("Records/s"), number: (row) => row.records_per_second, format: formatCompact },
        { title: t("Bytes/s"), number: (row) => row.bytes_per_second, format: formatByteRate },
      ]}
    />
  );
}

export function OverviewPage() {
  const summary = useQuery("", {});
  const status = useQuery("/status", {});
  const throughput = useThroughput();
  const sample = throughput.data?.at(-1);
  const cluster = summary.failure ? undefined : summary.data;
  const health = status.failure ? undefined : status.data;
  const findings: Schema<"Finding">[] = [
    ...(health?.problems ?? []).map((entry) => ({ ...entry, finding: entry.problem })),
    ...(health?.warnings ?? []).map((entry) => ({ ...entry, finding: entry.warning })),
  ];
  const down = health?.brokers.filter((broker) => broker.state === "down").length;
  return (
    <>
      <PageHeader title={t("Overview")} badges={health && <Health status={health} />}>
        {cluster?.cluster_id && (
          <span class="muted">
            {t("Cluster ID")} <code>{cluster.cluster_id}</code>
          </span>
        )}
      </PageHeader>
      <Stats>
        <Stat label={t("Brokers")} note={down ? t("{count} down", { count: down }) : undefined}>
          {formatCount(cluster?.brokers.length)}
        </Stat>
        <Stat label={t("Topics")} scope={t("Includes Kafka's internal topics.")}>
          {formatCount(cluster?.topics)}
        </Stat>
        <Stat label={t("Partitions")} scope={t("Includes internal topics. Each partition counts once.")}>
          {formatCount(cluster?.partitions)}
        </Stat>
        <Stat label={t("Under-replicated")} tone={cluster?.under_replicated ? "warn" : undefined}>
          {formatCount(cluster?.under_replicated)}
        </Stat>
        <Stat label={t("Offline")} tone={cluster?.offline ? "bad" : undefined}>
          {formatCount(cluster?.offline)}
        </Stat>
        <Stat label={t("Data")} scope={t("One copy of each partition. Excludes internal topics.")}>
          {throughput.failure ? NONE : formatByteSum(sample?.size_bytes, sample?.size_complete)}
        </Stat>
      </Stats>
      {findings.length > 0 && (
        <Panel title={t("Needs attention")}>
          <Findings findings={findings} />
        </Panel>
      )}
      <ThroughputCharts query={throughput} />
      <div class="columns">
        <Panel title={t("Busiest topics")}>
          <Loaded query={throughput}>{(samples) => <BusiestTopics topics={samples.at(-1)?.topics ?? []} />}</Loaded>
        </Panel>
        <Panel title={t("Groups with the most lag")}>
          <Loaded query={status}>
            {({ groups }) => (
              <Table
                label={t("Groups with the most lag")}
                rows={groups.slice(0, ROWS_MAX)}
                rowKey={(row) => row.group}
                empty={<NoGroups title={t("No consumer groups")} />}
                columns={[
                  groupColumns().group,
                  groupColumns().state,
                  { title: t("Lag"), class: "numeric", cell: formatLag },
                ]}
              />
            )}
          </Loaded>
        </Panel>
      </div>
      <Panel title={t("Brokers")}>
        <Loaded query={status}>
          {({ brokers }) => (
            <Table
              label={t("Brokers")}
              rows={brokers}
              rowKey={(row) => String(row.broker)}
              columns={[
                { title: t("Broker"), cell: (row) => <BrokerName broker={row} /> },
                { title: t("State"), cell: (row) => <BrokerState broker={row} /> },
                { title: t("Address"), text: (row) => row.address, secondary: true },
                { title: t("Leaders"), number: (row) => row.leaders },
                { title: t("Replicas"), number: (row) => row.replicas, secondary: true },
              ]}
            />
          )}
        </Loaded>
      </Panel>
    </>
  );
}

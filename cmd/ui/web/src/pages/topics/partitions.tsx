import type { Query } from "../../api/query";
import { can } from "../../api/session";
import type { Schema } from "../../api/types";
import { Button, IconButton } from "../../components/button";
import { openDialog } from "../../components/dialog";
import { Badge } from "../../components/display";
import { BrokerLink, formatOffset, ReplicaLegend, replicaRole, replicaRoleNames } from "../../components/kafka";
import { Loaded, Panel } from "../../components/panel";
import { Table } from "../../components/table";
import { t } from "../../i18n";
import { formatBytes } from "../../lib/format";
import { ThroughputCharts, useThroughput } from "../throughput";
import { AddPartitions, DeleteRecords, MovePartition } from "./dialogs";

type Partition = Schema<"Partition">;

const sizeOn = (partition: Partition, broker: number | null) =>
  partition.sizes.find((size) => size.broker === broker)?.size_bytes;

function Replicas({ partition }: { partition: Partition }) {
  return (
    <span class="replicas">
      {partition.replicas.map((id) => {
        const role = replicaRole(partition, id);
        const label = `${t("Broker {id}", { id })} · ${replicaRoleNames()[role]} · ${formatBytes(sizeOn(partition, id))}`;
        return (
          <span class={`replica ${role}`} role="img" aria-label={label} title={label}>
            {id}
          </span>
        );
      })}
      {partition.adding.length + partition.removing.length > 0 && <Badge tone="accent">{t("Reassigning")}</Badge>}
    </span>
  );
}

export function BrokersTab({ query }: { query: Query<Schema<"TopicDetail">> }) {
  const partitions = query.data?.partitions ?? [];
  const brokers = [...new Set(partitions.flatMap((row) => row.replicas))].sort((a, b) => a - b);
  const storedOn = (id: number) => partitions.filter((row) => row.replicas.includes(id));
  const listed = (id: number, leading: boolean) =>
    storedOn(id)
      .filter((row) => (row.leader === id) === leading)
      .map((row) => row.partition)
      .join(", ");
  function totalSize(id: number) {
    const sizes = storedOn(id).flatMap((row) => sizeOn(row, id) ?? []);
    return sizes.length ? sizes.reduce((sum, size) => sum + size) : undefined;
  }
  return (
    <Panel>
      <Loaded query={query}>
        {() => (
          <Table
            label={t("Brokers")}
            rows={brokers}
            rowKey={String}
            columns={[
              { title: t("Broker"), sort: (id) => id, cell: (id) => <BrokerLink id={id} /> },
              { title: t("Leader of partitions"), class: "wrap-text", text: (id) => listed(id, true) },
              { title: t("Follower of partitions"), class: "wrap-text", text: (id) => listed(id, false) },
              { title: t("Size"), number: totalSize, format: formatBytes },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  );
}

export function PartitionsTab({ topic, query }: { topic: string; query: Query<Schema<"TopicDetail">> }) {
  const current = query.data?.partitions.length;
  return (
    <>
      <ThroughputCharts query={useThroughput(topic)} />
      <Panel
        title={t("Partitions")}
        tools={
          <>
            <ReplicaLegend />
            {can("admin") && current && (
              <Button icon="plus" onClick={() => openDialog(<AddPartitions topic={topic} current={current} />)}>
                {t("Add partitions")}
              </Button>
            )}
          </>
        }
      >
        <Loaded query={query}>
          {({ partitions }) => (
            <Table
              label={t("Partitions")}
              rows={partitions}
              rowKey={(row) => String(row.partition)}
              columns={[
                { title: t("Partition"), sort: (row) => row.partition, cell: (row) => row.partition },
                {
                  title: t("Leader"),
                  sort: (row) => row.leader,
                  cell: (row) =>
                    row.leader === null ? <Badge tone="bad">{t("No leader")}</Badge> : <BrokerLink id={row.leader} />,
                },
                { title: t("Replicas"), cell: (row) => <Replicas partition={row} /> },
                { title: t("Start offset"), number: (row) => row.start_offset, format: formatOffset },
                { title: t("End offset"), number: (row) => row.end_offset, format: formatOffset },
                { title: t("Size (leader)"), number: (row) => sizeOn(row, row.leader), format: formatBytes },
                can("admin") && {
                  actions: (row) => (
                    <>
                      <IconButton
                        icon="move"
                        label={t("Reassign partition {partition}", { partition: row.partition })}
                        onClick={() => openDialog(<MovePartition partition={row} />)}
                      />
                      <IconButton
                        icon="trash"
                        label={t("Delete records of partition {partition}", { partition: row.partition })}
                        onClick={() => openDialog(<DeleteRecords partition={row} />)}
                      />
                    </>
                  ),
                },
              ]}
            />
          )}
        </Loaded>
      </Panel>
    </>
  );
}

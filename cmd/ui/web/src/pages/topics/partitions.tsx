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
  partition.sizes.find((size) => size.broker === broker)?.size;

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
                { title: t("Size"), number: (row) => sizeOn(row, row.leader), format: formatBytes },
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

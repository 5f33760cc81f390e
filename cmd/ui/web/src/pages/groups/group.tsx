import { useMemo } from "preact/hooks";
import { useQuery } from "../../api/query";
import { can } from "../../api/session";
import type { Schema } from "../../api/types";
import { Button } from "../../components/button";
import { Chart, toPoints } from "../../components/chart";
import { openDialog } from "../../components/dialog";
import { Meter, Notice, Stat, Stats } from "../../components/display";
import { Icon } from "../../components/icon";
import { formatLag, formatOffset, State, TopicLink } from "../../components/kafka";
import { PageHeader } from "../../components/page";
import { Empty, Loaded, Panel } from "../../components/panel";
import { Table } from "../../components/table";
import { t } from "../../i18n";
import { formatCompact, formatCount, formatDuration, NONE } from "../../lib/format";
import { navigate, pageHref } from "../../lib/router";
import { recordHref } from "../records/position";
import { deleteGroups, DeleteOffsets, ResetOffsets } from "./dialogs";

const skipRecord = ({ group, topic, partition }: Schema<"PartitionLag">, offset: number | bigint) =>
  openDialog(<ResetOffsets group={group} topics={[topic]} skip={{ topic, partition, offset }} />);

function OpenTransactions({ partitions }: { partitions: Schema<"PartitionLag">[] }) {
  const blocked = partitions.filter((row) => row.open_transaction_offset !== null);
  const [first] = blocked;
  if (!first) return null;
  return (
    <Notice tone="warn">
      {t(
        "An open transaction blocks {count} {count|partition|partitions}, such as {partition} at offset {offset}. Consumers with read_committed wait until it ends.",
        {
          count: blocked.length,
          partition: `${first.topic}-${first.partition}`,
          offset: String(first.open_transaction_offset),
        },
      )}{" "}
      <a href={pageHref(["transactions"])}>{t("Transactions")}</a>
    </Notice>
  );
}

function Offsets({ partitions, resettable }: { partitions: Schema<"PartitionLag">[]; resettable: boolean }) {
  const max = partitions.reduce((most, row) => Math.max(most, Number(row.lag)), 0);
  return (
    <Table
      label={t("Offsets")}
      rows={partitions}
      rowKey={(row) => `${row.topic}-${row.partition}`}
      empty={<Empty title={t("No committed offsets")} />}
      columns={[
        {
          title: t("Topic"),
          class: "fill third",
          sort: (row) => row.topic,
          cell: (row) => <TopicLink name={row.topic} />,
        },
        { title: t("Partition"), number: (row) => row.partition, format: formatOffset },
        { title: t("Committed offset"), number: (row) => row.current_offset, format: formatOffset, secondary: true },
        { title: t("End offset"), number: (row) => row.log_end_offset, format: formatOffset, secondary: true },
        { title: t("Lag"), class: "numeric", sort: (row) => row.lag, cell: formatLag },
        {
          title: t("Share"),
          hideTitle: true,
          class: "optional",
          cell: (row) => <Meter label={t("Lag")} value={Number(row.lag)} max={max} />,
        },
        { title: t("Time lag"), number: (row) => row.lag_ms, format: formatDuration, secondary: true },
        { title: t("Client"), text: (row) => row.client_id, class: "optional" },
        can("read") && {
          actions: (row) =>
            row.next_record_offset !== null && (
              <>
                <a
                  class="button small"
                  aria-label={t("Next record")}
                  href={recordHref(row.topic, row.partition, row.next_record_offset)}
                >
                  <span class="secondary">{t("Next record")}</span>
                  <Icon name="right" />
                </a>
                {resettable && (
                  <Button small onClick={() => skipRecord(row, row.next_record_offset!)}>
                    {t("Skip")}
                  </Button>
                )}
              </>
            ),
        },
      ]}
    />
  );
}

const describeAssignment = (assignment: Schema<"Member">["target_assignment"]) =>
  Object.entries(assignment ?? {})
    .map(([topic, partitions]) => `${topic} (${partitions.join(", ")})`)
    .join(", ");

function LagHistory({ group }: { group: string }) {
  const query = useQuery("/lag-history", { group }, { refreshMs: 3000 });
  const points = useMemo(
    () => toPoints(query.data ?? [], ({ lag }) => (lag === null ? null : Number(lag))),
    [query.data],
  );
  return (
    <Panel title={t("Lag history")}>
      <Loaded query={query}>
        {() =>
          points.some(({ value }) => value !== null) ? (
            <Chart label={t("Lag history")} points={points} format={formatCompact} series={0} />
          ) : (
            <p class="padded muted">{t("The lag of this group has not been sampled yet.")}</p>
          )
        }
      </Loaded>
    </Panel>
  );
}

export function GroupPage({ group }: { group: string }) {
  const query = useQuery("/group", { group }, { refreshMs: 3000 });
  const detail = query.failure ? undefined : query.data;
  const otherType = query.data?.consumer_group === false;
  const topics = [...new Set(detail?.partitions.map((row) => row.topic))];
  return (
    <>
      <PageHeader
        parent={[t("Consumer groups"), "groups"]}
        title={group}
        badges={detail && <State state={detail.state} />}
      >
        {can("admin") && detail?.consumer_group && (
          <>
            <Button
              kind="danger"
              icon="trash"
              onClick={() => deleteGroups([group], () => navigate(pageHref(["groups"])))}
            >
              {t("Delete group")}
            </Button>
            <Button
              disabled={!topics.length}
              onClick={() => openDialog(<DeleteOffsets group={group} topics={topics} />)}
            >
              {t("Delete offsets")}
            </Button>
            <Button icon="undo" onClick={() => openDialog(<ResetOffsets group={group} topics={topics} />)}>
              {t("Reset offsets")}
            </Button>
          </>
        )}
      </PageHeader>
      <Stats>
        <Stat label={t("Lag")}>{formatLag(detail ?? {})}</Stat>
        <Stat label={t("Time lag")}>{formatDuration(detail?.lag_ms)}</Stat>
        <Stat label={t("Members")}>{formatCount(otherType ? null : detail?.members.length)}</Stat>
        <Stat label={t("Coordinator")}>
          {detail && detail.coordinator_id >= 0 ? t("Broker {id}", { id: detail.coordinator_id }) : NONE}
        </Stat>
        <Stat label={t("Type")}>{detail?.type ?? NONE}</Stat>
        <Stat label={t("Assignor")}>{detail?.assignment_strategy || NONE}</Stat>
      </Stats>
      {detail && <OpenTransactions partitions={detail.partitions} />}
      {otherType && (
        <Notice>{t("This is not a consumer group. The console does not list its members or change it.")}</Notice>
      )}
      {!otherType && (query.data || query.failure) && query.failure?.code !== "not_found" && (
        <LagHistory group={group} />
      )}
      {(!otherType || !detail || topics.length > 0) && (
        <Panel title={t("Offsets")}>
          <Loaded query={query}>
            {({ partitions }) => <Offsets partitions={partitions} resettable={can("admin") && !otherType} />}
          </Loaded>
        </Panel>
      )}
      {detail?.consumer_group && (
        <Panel title={t("Members")}>
          <Table
            label={t("Members")}
            rows={detail.members}
            rowKey={(row) => row.consumer_id}
            empty={<Empty icon="group" title={t("No members")} text={t("No consumer of this group is running.")} />}
            columns={[
              { title: t("Client"), text: (row) => row.client_id, class: "phone-wrap" },
              {
                title: t("Member ID"),
                text: (row) => row.group_instance_id ?? row.consumer_id,
                class: "fill",
                secondary: true,
              },
              { title: t("Host"), text: (row) => row.host },
              { title: t("Assignment"), text: (row) => describeAssignment(row.assignment), class: "wrap-text" },
              detail.type === "Consumer" && {
                title: t("Target assignment"),
                secondary: true,
                text: (row) => describeAssignment(row.target_assignment),
                class: "wrap-text",
              },
            ]}
          />
        </Panel>
      )}
    </>
  );
}

import { useState } from "preact/hooks";
import { change } from "../api/client";
import { useList } from "../api/list";
import { useQuery } from "../api/query";
import { can } from "../api/session";
import type { Schema } from "../api/types";
import { Button } from "../components/button";
import { confirmChange } from "../components/change";
import { Facts, Notice } from "../components/display";
import { SearchBox, Select } from "../components/form";
import { BrokerLink, formatOffset, State, TopicLink } from "../components/kafka";
import { PageHeader } from "../components/page";
import { Empty, EmptyList, Loaded, Panel } from "../components/panel";
import { Table } from "../components/table";
import { t } from "../i18n";
import { formatDuration, formatTime, NONE } from "../lib/format";

function TransactionDetail({ id }: { id: string }) {
  return (
    <Loaded query={useQuery("/transaction", { id })}>
      {(detail) => (
        <Facts
          items={[
            [t("Producer epoch"), detail.producer_epoch],
            [t("Started"), formatTime(detail.start_time_ms)],
            [t("Open for"), formatDuration(detail.duration_ms)],
            [t("Timeout"), formatDuration(detail.timeout_ms)],
            [t("Partitions"), detail.partitions.join(", ") || NONE],
          ]}
        />
      )}
    </Loaded>
  );
}

const abort = ({ topic, partition, transaction_start_offset: start_offset }: Schema<"HangingTransaction">) =>
  confirmChange(t("Abort transaction"), change("/abort-transaction", {}, { topic, partition, start_offset }), {
    destructive: true,
  });

function HangingTransactions() {
  const [minutes, setMinutes] = useState("15");
  const query = useQuery("/hanging-transactions", { minutes: Number(minutes) }, { refreshMs: 0 });
  const options = [0, 1, 15, 60].map((count) => [String(count), t("Idle for {count} min or more", { count })] as const);
  const unchecked = query.data?.filter((row) => "error" in row) ?? [];
  return (
    <Panel
      title={t("Hanging transactions")}
      tools={<Select label={t("Idle time")} value={minutes} onChange={setMinutes} options={options} />}
    >
      {unchecked[0] && (
        <Notice tone="warn">
          {t("{count} {count|partition|partitions} could not be checked, such as {partition}: {reason}", {
            count: unchecked.length,
            partition: `${unchecked[0].topic}-${unchecked[0].partition}`,
            reason: unchecked[0].error.message,
          })}
        </Notice>
      )}
      <Loaded query={query}>
        {(rows) => (
          <Table
            label={t("Hanging transactions")}
            rows={rows.filter((row) => "producer_id" in row)}
            rowKey={(row) => `${row.topic} ${row.partition} ${row.producer_id}`}
            empty={
              <Empty
                icon={unchecked.length ? "transaction" : "ok"}
                tone={unchecked.length ? "warn" : "good"}
                title={
                  unchecked.length ? t("No hanging transactions in the other partitions") : t("No hanging transactions")
                }
                text={t(
                  "A transaction hangs if it is open in a partition, but no coordinator will commit or abort it. Consumers with read_committed cannot read past it.",
                )}
              />
            }
            columns={[
              { title: t("Topic"), class: "fill", cell: (row) => <TopicLink name={row.topic} /> },
              { title: t("Partition"), number: (row) => row.partition, format: formatOffset },
              { title: t("Producer ID"), number: (row) => row.producer_id, format: formatOffset },
              { title: t("Start offset"), number: (row) => row.transaction_start_offset, format: formatOffset },
              { title: t("Idle time"), number: (row) => row.minutes * 60_000, format: formatDuration },
              can("admin") && {
                actions: (row) => (
                  <Button small kind="danger" onClick={() => abort(row)}>
                    {t("Abort transaction")}
                  </Button>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  );
}

export function TransactionsPage() {
  const { search, filter, paging, parameters } = useList();
  const query = useQuery("/transactions", parameters, { keepPrevious: true });
  return (
    <>
      <PageHeader title={t("Transactions")} />
      <Panel tools={<SearchBox label={t("Filter transactional IDs")} {...search} />}>
        {query.data?.incomplete && (
          <Notice tone="warn">{t("Transactions may be missing, because a transaction coordinator is offline.")}</Notice>
        )}
        <Loaded query={query}>
          {({ total, items }) => (
            <Table
              label={t("Transactions")}
              rows={items}
              rowKey={(row) => row.transactional_id}
              remote={{ total, paging }}
              detail={(row) => <TransactionDetail id={row.transactional_id} />}
              empty={
                <EmptyList
                  filter={filter}
                  icon="transaction"
                  title={query.data?.incomplete ? t("No known transactions") : t("No transactions")}
                  text={t("Producers that set transactional.id appear here.")}
                />
              }
              columns={[
                { title: t("Transactional ID"), text: (row) => row.transactional_id, class: "fill" },
                { title: t("State"), sort: (row) => row.state, cell: (row) => <State state={row.state} /> },
                {
                  title: t("Coordinator"),
                  sort: (row) => row.coordinator_id,
                  cell: (row) => <BrokerLink id={row.coordinator_id} />,
                },
                { title: t("Producer ID"), number: (row) => row.producer_id, format: formatOffset },
              ]}
            />
          )}
        </Loaded>
      </Panel>
      {query.failure?.code !== "unsupported" && <HangingTransactions />}
    </>
  );
}

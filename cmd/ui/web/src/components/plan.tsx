// The preview of a rebalance or a decommission.
import type { Schema } from "../api/types";
import { t } from "../i18n";
import { formatBytes, formatCount } from "../lib/format";
import { pageHref } from "../lib/router";
import { Badge, Notice } from "./display";
import { Panel } from "./panel";
import { Table } from "./table";

type Plan = Schema<"RebalancePlan">;
type Broker = Plan["brokers"][number];

const Transition = ({ before, after }: { before: string; after: string }) =>
  before === after ? (
    <>{before}</>
  ) : (
    <>
      <del>{before}</del> → <ins>{after}</ins>
    </>
  );

const loadColumn = (title: string, key: keyof Broker["before"], format = formatCount) => ({
  title,
  class: "wrap-text",
  cell: (row: Broker) => <Transition before={format(row.before[key])} after={format(row.after[key])} />,
});

export const PlanPreview = ({ plan }: { plan: Plan }) => (
  <>
    <Notice tone={plan.moves.length ? "accent" : "good"}>
      {plan.moves.length
        ? t("This changes {count} {count|partition|partitions} and copies {size}.", {
            count: formatCount(plan.moves.length),
            size: formatBytes(plan.bytes_to_copy),
          })
        : t("There is nothing to move.")}
    </Notice>
    {plan.leaders_to_elect > 0 && (
      <Notice tone="warn">
        {t(
          "The preferred replica does not lead {count} {count|partition|partitions}, and this plan does not change that.",
          { count: formatCount(plan.leaders_to_elect) },
        )}{" "}
        <a href={pageHref(["replicas"])}>{t("Elect preferred leaders")}</a>
      </Notice>
    )}
    <Panel>
      <Table
        label={t("Brokers before and after")}
        rows={plan.brokers}
        rowKey={(row) => String(row.broker)}
        pageSize={8}
        columns={[
          {
            title: t("Broker"),
            cell: (row) => (
              <span class="row">
                {row.broker}
                {row.rack && <Badge>{row.rack}</Badge>}
                {!row.registered && <Badge tone="bad">{t("Down")}</Badge>}
              </span>
            ),
          },
          loadColumn(t("Replicas"), "replicas"),
          loadColumn(t("Leaders"), "leaders"),
          loadColumn(t("Size"), "size_bytes", formatBytes),
        ]}
      />
    </Panel>
    {plan.moves.length > 0 && (
      <Panel>
        <Table
          label={t("Moves")}
          rows={plan.moves}
          rowKey={(row) => `${row.topic}-${row.partition}`}
          pageSize={5}
          columns={[
            { title: t("Partition"), class: "wrap-text", text: (row) => `${row.topic}-${row.partition}` },
            {
              title: t("Brokers"),
              cell: (row) => <Transition before={row.replicas.join()} after={row.proposed.join()} />,
            },
            { title: t("To copy"), number: (row) => row.bytes_to_copy, format: formatBytes },
          ]}
        />
      </Panel>
    )}
  </>
);

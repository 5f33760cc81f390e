import { useState } from "preact/hooks";
import { useList } from "../../api/list";
import { useQuery } from "../../api/query";
import { can } from "../../api/session";
import { Button } from "../../components/button";
import { Badge, Notice } from "../../components/display";
import { SearchBox, Segmented } from "../../components/form";
import { PageHeader } from "../../components/page";
import { FailureNotice, Loaded, Panel } from "../../components/panel";
import { Table } from "../../components/table";
import { t } from "../../i18n";
import { formatCount, formatDuration } from "../../lib/format";
import { useParameter } from "../../lib/router";
import { groupColumns } from "./columns";
import { deleteGroups } from "./dialogs";
import { NoGroups } from "./empty";

export function GroupsPage() {
  const [state, setState] = useParameter("state");
  const [selected, setSelected] = useState<string[]>([]);
  const { search, filter, paging, parameters } = useList(state);
  const sort = (["name", "lag"] as const).find((name) => name === paging.order?.column);
  const page = { ...parameters, state, sort, descending: sort && paging.order?.descending };
  // The names come first, and the lag follows.
  const query = useQuery("/groups", page, { keepPrevious: true });
  const details = useQuery("/groups", { ...page, details: true }, { enabled: !query.loading, keepPrevious: true });
  const detailed = new Map(details.data?.items.map((item) => [item.group, item]));
  const detailsFailure = details.failure ?? details.data?.items.find((item) => item.error)?.error;
  const columns = groupColumns();
  return (
    <>
      <PageHeader title={t("Consumer groups")} badges={query.data && <Badge>{formatCount(query.data.total)}</Badge>} />
      <Panel
        tools={
          <>
            <SearchBox label={t("Filter groups")} {...search} />
            <Segmented
              label={t("State")}
              value={state}
              onChange={setState}
              options={[
                ["", t("All")],
                ["Stable", t("Stable")],
                ["Empty", t("Empty")],
              ]}
            />
            <span class="grow" />
            {selected.length > 0 && (
              <Button kind="danger" icon="trash" onClick={() => deleteGroups(selected, () => setSelected([]))}>
                {t("Delete {count} {count|group|groups}", { count: selected.length })}
              </Button>
            )}
          </>
        }
      >
        {!query.failure && detailsFailure && <FailureNotice failure={detailsFailure} />}
        {query.data?.incomplete && (
          <Notice tone="warn">
            {t("Groups may be missing, because a partition of __consumer_offsets is offline.")}
          </Notice>
        )}
        <Loaded query={query}>
          {({ total, items }) => (
            <Table
              label={t("Consumer groups")}
              rows={items.map((item) => ({ ...detailed.get(item.group), ...item }))}
              rowKey={(row) => row.group}
              remote={{ total, paging }}
              selection={can("admin") ? { keys: selected, onChange: setSelected } : undefined}
              empty={<NoGroups title={t("No consumer groups")} filter={filter} />}
              columns={[
                { ...columns.group, remoteSort: "name" },
                columns.state,
                { title: t("Type"), text: (row) => row.type, class: "optional" },
                { title: t("Topics"), number: (row) => row.topics },
                columns.members,
                { ...columns.lag, remoteSort: "lag" },
                { title: t("Time lag"), number: (row) => row.lag_ms, format: formatDuration },
              ]}
            />
          )}
        </Loaded>
      </Panel>
    </>
  );
}

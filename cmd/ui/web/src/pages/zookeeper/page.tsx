import { useQuery } from "../../api/query";
import type { Schema } from "../../api/types";
import { Status } from "../../components/display";
import { PageHeader } from "../../components/page";
import { Loaded, Panel } from "../../components/panel";
import { Table } from "../../components/table";
import { t } from "../../i18n";
import { route } from "../../lib/router";
import { ZnodePanel } from "./node";
import { Tree } from "./tree";

function Mode({ server: { mode, error } }: { server: Schema<"Ensemble">["servers"][number] }) {
  const names: Record<string, string> = {
    leader: t("Leader"),
    follower: t("Follower"),
    observer: t("Observer"),
    standalone: t("Standalone"),
  };
  const name = mode && names[mode];
  if (name) return <Status tone={mode === "leader" ? "accent" : "good"}>{name}</Status>;
  return (
    <>
      <Status tone="bad">{mode ? t("No quorum") : t("Unknown")}</Status> <span class="muted">{error}</span>
    </>
  );
}

export function ZooKeeperPage() {
  const ensemble = useQuery("/zookeeper", {});
  const path = route.use().query.get("path") ?? "/";
  return (
    <>
      <PageHeader title="ZooKeeper">
        <code class="muted truncate">{ensemble.data?.connect}</code>
      </PageHeader>
      <Panel>
        <Loaded query={ensemble}>
          {({ servers }) => (
            <Table
              label={t("Ensemble")}
              rows={servers}
              rowKey={(row) => row.address}
              columns={[
                { title: t("Server"), text: (row) => row.address },
                { title: t("Role"), class: "wrap-text", cell: (row) => <Mode server={row} /> },
                {
                  title: t("Version"),
                  text: (row) => row.statistics["Zookeeper version"]?.split(",")[0],
                  class: "fill third",
                },
                { title: "Zxid", text: (row) => row.statistics["Zxid"], class: "numeric" },
                { title: t("Znodes"), text: (row) => row.statistics["Node count"], class: "numeric" },
                { title: t("Connections"), text: (row) => row.statistics["Connections"], class: "numeric" },
                {
                  title: t("Latency min/avg/max"),
                  text: (row) => row.statistics["Latency min/avg/max"],
                  class: "numeric",
                },
              ]}
            />
          )}
        </Loaded>
      </Panel>
      {ensemble.data && (
        <div class="znodes">
          <Panel title={t("Znodes")}>
            <Tree selected={path} />
          </Panel>
          <ZnodePanel key={path} path={path} />
        </div>
      )}
    </>
  );
}

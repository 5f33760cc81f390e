import { useEffect, useRef } from "preact/hooks";
import { isUnreachable } from "../api/client";
import { useQuery } from "../api/query";
import type { Schema } from "../api/types";
import { Notice } from "../components/display";
import { PageHeader } from "../components/page";
import { Empty, Panel } from "../components/panel";
import { t } from "../i18n";
import { route } from "../lib/router";
import { ClustersPage } from "../pages/clusters";
import { usePaletteShortcut } from "./palette";
import { sections } from "./sections";
import { Sidebar } from "./sidebar";

function ConnectionNotice() {
  const { failure } = useQuery("", {});
  if (!failure || !isUnreachable(failure)) return null;
  return (
    <Notice tone="bad">
      <strong>
        {failure.code === "console_unreachable"
          ? t("The connection to kz ui is lost.")
          : t("The cluster did not respond in time.")}
      </strong>{" "}
      {t("This page recovers by itself when the connection is back.")}
    </Notice>
  );
}

const NotFound = () => (
  <>
    <PageHeader title={t("Not found")} />
    <Panel>
      <Empty
        icon="search"
        title={t("This page does not exist")}
        text={t("Check the address, or choose a page in the sidebar.")}
      />
    </Panel>
  </>
);

export function Layout({ clusters }: { clusters: Schema<"ClusterEntry">[] }) {
  const [name, requested = "overview", item, tab] = route.use().path;
  const cluster = clusters.find((entry) => entry.name === name);
  // The overview shows only Kafka.
  const sectionPath = requested === "overview" && !cluster?.bootstrap_server ? "zookeeper" : requested;
  const section = cluster && sections().find(({ path }) => path === sectionPath);
  const linked = cluster ?? clusters.find((entry) => entry.default) ?? clusters[0];
  const main = useRef<HTMLElement>(null);
  usePaletteShortcut(cluster !== undefined);
  useEffect(() => {
    scrollTo(0, 0);
    // The link that led here may be gone, and the keyboard focus with it.
    if (item) main.current?.focus({ preventScroll: true });
  }, [sectionPath, item]);

  return (
    <div class="shell">
      <Sidebar
        clusters={clusters}
        cluster={linked?.name ?? ""}
        active={section?.path}
        onSkip={() => main.current?.focus()}
      />
      <main ref={main} tabIndex={-1}>
        {cluster?.bootstrap_server && <ConnectionNotice />}
        {section ? section.render(item, tab) : name ? <NotFound /> : <ClustersPage clusters={clusters} />}
      </main>
    </div>
  );
}

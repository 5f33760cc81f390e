import { useQuery } from "../api/query";
import { Button } from "../components/button";
import { Stat, Stats } from "../components/display";
import { Findings } from "../components/findings";
import { PageHeader } from "../components/page";
import { Empty, Loaded, Panel } from "../components/panel";
import { t } from "../i18n";
import { formatCount } from "../lib/format";

export function DoctorPage() {
  const query = useQuery("/doctor", {}, { refreshMs: 0 });
  const count = (level: string) => query.data?.filter((finding) => finding.level === level).length;
  return (
    <>
      <PageHeader
        title={t("Doctor")}
        description={t("Checks the configuration and the state of the cluster, like kz doctor.")}
      >
        <Button icon="refresh" busy={query.loading} onClick={query.reload}>
          {t("Check again")}
        </Button>
      </PageHeader>
      <Stats>
        <Stat label={t("Problems")} tone={count("problem") ? "bad" : undefined}>
          {formatCount(count("problem"))}
        </Stat>
        <Stat label={t("Warnings")} tone={count("warning") ? "warn" : undefined}>
          {formatCount(count("warning"))}
        </Stat>
        <Stat label={t("Notes")}>{formatCount(count("note"))}</Stat>
      </Stats>
      <Panel title={t("Findings")}>
        <Loaded query={query}>
          {(findings) =>
            findings.length ? (
              <Findings findings={findings} />
            ) : (
              <Empty icon="ok" tone="good" title={t("All checks passed")} />
            )
          }
        </Loaded>
      </Panel>
    </>
  );
}

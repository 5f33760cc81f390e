import { useMemo, useState } from "preact/hooks";
import { isUnreachable, urlOf } from "../api/client";
import { useQuery, type Query } from "../api/query";
import { useStream } from "../api/stream";
import type { Schema } from "../api/types";
import { Chart, toPoints } from "../components/chart";
import { Status } from "../components/display";
import { Loaded, Panel } from "../components/panel";
import { t } from "../i18n";
import { formatByteRate, formatCompact } from "../lib/format";

type Sample = Schema<"Throughput">;
type Rates = Schema<"Rates">;
type Throughput = Query<Sample[]> & { history?: Rates[] };

const WINDOW_MS = 5 * 60_000;
const GAP_MS = 15_000;

/** The live samples since the last interruption, and the server's history, for the cluster or for one topic. */
export function useThroughput(topic?: string): Throughput {
  const url = urlOf("/throughput", { topic });
  const history = useQuery("/throughput-history", { topic }, { refreshMs: 15_000 }).data;
  const [live, setLive] = useState({ url: "", samples: [] as Sample[] });
  const failure = useStream(url, () => url, {
    sample: (sample: Sample) =>
      setLive((old) => {
        const pause = sample.time_ms - (old.samples.at(-1)?.time_ms ?? 0);
        const kept = old.url === url && pause > 0 && pause <= GAP_MS ? old.samples : [];
        return { url, samples: [...kept.filter(({ time_ms }) => time_ms > sample.time_ms - WINDOW_MS), sample] };
      }),
  });
  return { data: live.url === url ? live.samples : undefined, failure, history };
}

/** The history, continued by the live samples. While the cluster is unreachable, it ends in a gap. */
function chartSamples({ data, failure, history = [] }: Throughput): Query<Rates[]> {
  const last = history.at(-1);
  if (!last || !history.some((sample) => sample.records_per_second !== null)) return { data, failure };
  if (failure && !isUnreachable(failure)) return { failure };
  if (failure)
    return { data: [...history, { time_ms: last.time_ms + 1, records_per_second: null, bytes_per_second: null }] };
  return { data: [...history.filter(({ time_ms }) => time_ms < (data?.[0]?.time_ms ?? Infinity)), ...(data ?? [])] };
}

function RatePanel({
  query,
  title,
  rate,
}: {
  query: Throughput;
  title: string;
  rate: Exclude<keyof Rates, "time_ms">;
}) {
  const points = useMemo(() => {
    const { data, failure } = chartSamples(query);
    return { data: data && toPoints(data, (sample) => sample[rate]), failure };
  }, [query.data, query.failure, query.history]);
  const live = query.data && !query.failure && (
    <Status tone="good" live>
      {t("Live")}
    </Status>
  );
  const records = rate === "records_per_second";
  return (
    <Panel title={title} tools={live}>
      <Loaded query={points}>
        {(shown) => (
          <Chart
            label={title}
            points={shown}
            format={records ? formatCompact : formatByteRate}
            series={records ? 0 : 1}
          />
        )}
      </Loaded>
    </Panel>
  );
}

export const ThroughputCharts = ({ query }: { query: Throughput }) => (
  <div class="columns">
    <RatePanel query={query} title={t("Records per second")} rate="records_per_second" />
    <RatePanel query={query} title={t("Bytes per second")} rate="bytes_per_second" />
  </div>
);

import { useMemo, useState } from "preact/hooks";
import { urlOf } from "../api/client";
import type { Query } from "../api/query";
import { useStream } from "../api/stream";
import type { Schema } from "../api/types";
import { Chart } from "../components/chart";
import { Status } from "../components/display";
import { Loaded, Panel } from "../components/panel";
import { t } from "../i18n";
import { formatByteRate, formatCompact } from "../lib/format";

type Sample = Schema<"Throughput">;

const WINDOW_MS = 5 * 60_000;
const GAP_MS = 15_000;

// The charts continue where they were when the user comes back to the same page.
let recent = { url: "", samples: [] as Sample[] };

/** The samples of the last minutes, for the cluster or for one topic. */
export function useThroughput(topic?: string): Query<Sample[]> {
  const url = urlOf("/throughput", { topic });
  const [samples, setSamples] = useState(recent.url === url ? recent.samples : undefined);
  const failure = useStream(url, () => url, {
    sample(sample: Sample) {
      const kept =
        recent.url === url
          ? recent.samples.filter(({ time_ms }) => time_ms > sample.time_ms - WINDOW_MS && time_ms < sample.time_ms)
          : [];
      recent = { url, samples: [...kept, sample] };
      setSamples(recent.samples);
    },
  });
  return { data: samples, failure };
}

function RateChart({
  samples,
  label,
  rate,
  format,
}: {
  samples: Sample[];
  label: string;
  rate: "records_per_second" | "bytes_per_second";
  format: typeof formatCompact;
}) {
  // No line is drawn across a time in which nothing was measured.
  const points = useMemo(
    () =>
      samples.flatMap((sample, i) => {
        const point = { time: sample.time_ms / 1000, value: sample[rate] };
        return sample.time_ms - (samples[i - 1] ?? sample).time_ms > GAP_MS
          ? [{ time: point.time - 1, value: null }, point]
          : [point];
      }),
    [samples],
  );
  return <Chart label={label} points={points} format={format} series={rate === "records_per_second" ? 0 : 1} />;
}

export function ThroughputCharts({ query }: { query: Query<Sample[]> }) {
  const live = query.data && !query.failure && (
    <Status tone="good" live>
      {t("Live")}
    </Status>
  );
  return (
    <div class="columns">
      <Panel title={t("Records per second")} tools={live}>
        <Loaded query={query}>
          {(samples) => (
            <RateChart
              samples={samples}
              label={t("Records per second")}
              rate="records_per_second"
              format={formatCompact}
            />
          )}
        </Loaded>
      </Panel>
      <Panel title={t("Bytes per second")} tools={live}>
        <Loaded query={query}>
          {(samples) => (
            <RateChart
              samples={samples}
              label={t("Bytes per second")}
              rate="bytes_per_second"
              format={formatByteRate}
            />
          )}
        </Loaded>
      </Panel>
    </div>
  );
}

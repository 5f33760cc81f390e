import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { t } from "../i18n";
import { formatClock } from "../lib/format";
import { resolveColor, theme } from "../lib/theme";

interface Props {
  label: string;
  /** Times are in seconds since the epoch. A null value is a gap. */
  points: { time: number; value: number | null }[];
  /** Selects the color. */
  series: 0 | 1;
  format: (value: number | null | undefined) => string;
}

const SPAN_MIN_S = 30;
/** Longer than the server's longest pause between samples. */
const GAP_MS = 180_000;

/** The points of a chart. No line is drawn across a time without samples, as when the console's host was suspended. */
export const toPoints = <T extends { time_ms: number }>(samples: T[], value: (sample: T) => number | null) =>
  samples.flatMap((sample, i) => {
    const point = { time: sample.time_ms / 1000, value: value(sample) };
    const afterGap = sample.time_ms - (samples[i - 1] ?? sample).time_ms > GAP_MS;
    return afterGap ? [{ time: point.time - 1, value: null }, point] : [point];
  });

/** An area chart over time. It shows the latest value, or the one under the pointer. */
export function Chart({ label, points, series, format }: Props) {
  const element = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [hovered, setHovered] = useState<number | null>();
  const currentTheme = theme.use();
  const data: uPlot.AlignedData = [points.map(({ time }) => time), points.map(({ value }) => value)];
  const peak = Math.max(...points.map(({ value }) => value ?? 0));
  const shown = points.at(hovered ?? -1);

  useEffect(() => {
    const parent = element.current!;
    const size = () => ({ width: parent.clientWidth, height: parent.clientHeight });
    const axis = {
      stroke: resolveColor("--muted"),
      font: `11px ${getComputedStyle(parent).fontFamily}`,
      ticks: { show: false },
    };
    const stroke = resolveColor(`--series-${series}`);
    function fill({ ctx }: uPlot) {
      const gradient = ctx.createLinearGradient(0, 0, 0, ctx.canvas.height);
      gradient.addColorStop(0, stroke.replace(")", ", 0.28)"));
      gradient.addColorStop(0.9, stroke.replace(")", ", 0)"));
      return gradient;
    }
    const options: uPlot.Options = {
      ...size(),
      legend: { show: false },
      padding: [8, 6, 0, 0],
      cursor: { y: false, drag: { x: false, y: false } },
      scales: {
        // With a single point, uPlot would pass a range of years.
        x: {
          range: ({ data: [times] }) => [
            Math.min(times[0]!, times[times.length - 1]! - SPAN_MIN_S),
            times[times.length - 1]!,
          ],
        },
        y: { range: (_, __, max) => [0, Math.max(max * 1.15, 1)] },
      },
      axes: [
        {
          ...axis,
          size: 26,
          space: 90,
          grid: { show: false },
          values: (_, ticks) => ticks.map((s) => formatClock(s * 1000)),
        },
        {
          ...axis,
          size: series ? 72 : 50,
          space: 28,
          grid: { stroke: resolveColor("--border"), width: 1 },
          values: (_, ticks) => ticks.map(format),
        },
      ],
      series: [
        {},
        {
          stroke,
          fill,
          width: 1.75,
          // A value between two gaps has no line.
          points: {
            show: true,
            fill: stroke,
            filter: ({ data: [, values = []] }) =>
              [...values].flatMap((value, i) => (value != null && (values[i - 1] ?? values[i + 1]) == null ? [i] : [])),
          },
          paths: uPlot.paths.spline?.(),
        },
      ],
      hooks: { setCursor: [({ cursor }) => setHovered(cursor.idx)] },
    };
    const chart = (plot.current = new uPlot(options, data, parent));
    const observer = new ResizeObserver(() => chart.setSize(size()));
    observer.observe(parent);
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, [currentTheme]);

  useEffect(() => plot.current?.setData(data), [points]);

  return (
    <>
      <p class="chart-value">
        <strong>{format(shown?.value)}</strong>
        <span class="muted">
          {shown && hovered != null
            ? formatClock(shown.time * 1000)
            : peak > 0 && t("Peak {value}", { value: format(peak) })}
        </span>
      </p>
      <div ref={element} class="chart" role="img" aria-label={label} />
    </>
  );
}

import { useState } from "preact/hooks";
import { Select } from "../../components/form";
import { Panel } from "../../components/panel";
import { viewOptions } from "../../components/payload";
import { t } from "../../i18n";
import type { View } from "../../lib/payload";
import { route } from "../../lib/router";
import { RecordPages } from "./pages";
import { readPosition } from "./position";
import { RecordSearch } from "./search";
import { RecordTail } from "./tail";
import { PositionBar, SearchBar } from "./toolbar";

export function RecordsTab({ topic, partitions }: { topic: string; partitions: number }) {
  const position = readPosition(route.use().query);
  const [view, setView] = useState<View | "">("");
  const [repeats, setRepeats] = useState(0);
  const Reader = position.live ? RecordTail : position.search ? RecordSearch : RecordPages;
  return (
    <Panel>
      <SearchBar topic={topic} position={position} onRepeat={() => setRepeats(repeats + 1)} />
      <PositionBar position={position} partitions={partitions}>
        <Select
          label={t("Show values as")}
          value={view}
          onChange={setView}
          options={[["", t("Detect format")], ...viewOptions()]}
        />
      </PositionBar>
      <Reader
        key={JSON.stringify({ ...position, cursor: "", repeats })}
        topic={topic}
        position={position}
        view={view || undefined}
      />
    </Panel>
  );
}

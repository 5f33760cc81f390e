import { useState } from "preact/hooks";
import { Select } from "../../components/form";
import { Panel } from "../../components/panel";
import { viewOptions } from "../../components/payload";
import { t } from "../../i18n";
import type { View } from "../../lib/payload";
import { route, setParameters } from "../../lib/router";
import { RecordPages } from "./pages";
import { readPosition } from "./position";
import { RecordSearch } from "./search";
import { RecordTail } from "./tail";
import { ColumnsBox, PositionBar, SearchBar } from "./toolbar";

export function RecordsTab({ topic, partitions }: { topic: string; partitions: number }) {
  const position = readPosition(route.use().query);
  const [view, setView] = useState<View | "">("");
  const [repeats, setRepeats] = useState(0);
  function choose(choice: View | "protobuf" | "") {
    setView(choice === "protobuf" ? "" : choice);
    setParameters({ decode: choice === "protobuf" ? choice : "" }, "replace");
  }
  const Reader = position.live ? RecordTail : position.search ? RecordSearch : RecordPages;
  return (
    <Panel>
      <SearchBar topic={topic} position={position} onRepeat={() => setRepeats(repeats + 1)} />
      <PositionBar position={position} partitions={partitions}>
        <ColumnsBox key={position.columns} columns={position.columns} />
        <Select
          label={t("Show values as")}
          value={position.decode === "protobuf" ? "protobuf" : view}
          onChange={choose}
          options={[["", t("Detect format")], ...viewOptions(), ["protobuf", "Protobuf"]]}
        />
      </PositionBar>
      <Reader
        key={JSON.stringify({ ...position, cursor: "", page: 1, repeats })}
        topic={topic}
        position={position}
        view={view || undefined}
      />
    </Panel>
  );
}

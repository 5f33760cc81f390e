import { useState } from "preact/hooks";
import { fetchJson, toFailure, urlOf } from "../../api/client";
import type { Schema } from "../../api/types";
import { Icon } from "../../components/icon";
import { showToast } from "../../components/toast";
import { t } from "../../i18n";
import { downloadUrl } from "../../lib/browser";
import { scanParameters, type Position } from "./position";
import { heldText } from "./table";

/** The browser streams the file to the disk, but hides a failure from the page. A check therefore comes first. */
export function DownloadLink({ topic, position }: { topic: string; position: Position }) {
  const [busy, setBusy] = useState(false);
  const parameters = scanParameters(topic, position);
  const url = urlOf("/topics/{topic}/download", parameters);
  async function start(event: Event) {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    try {
      const checkUrl = urlOf("/topics/{topic}/download", { ...parameters, check: true });
      const { offsets_held } = await fetchJson<Schema<"Progress">>(checkUrl);
      downloadUrl(`${topic}.jsonl`, url);
      if (offsets_held > 0) showToast(heldText(offsets_held), "warn");
    } catch (error) {
      showToast(t("Failed: {change}. {reason}", { change: t("Download"), reason: toFailure(error).message }), "bad");
    }
    setBusy(false);
  }
  return (
    <a class="button" title={t("All records that match, as JSON Lines")} href={url} onClick={start}>
      {busy ? <span class="spinner" /> : <Icon name="download" />}
      {t("Download")}
    </a>
  );
}

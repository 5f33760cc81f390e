// The dialog behind Ctrl-K, which leads to a page, a topic or a group by name.
import { useEffect, useState } from "preact/hooks";
import { useDebounced, useQuery } from "../api/query";
import { Dialog, openDialog } from "../components/dialog";
import { Icon, type IconName } from "../components/icon";
import { Empty } from "../components/panel";
import { t } from "../i18n";
import { matches } from "../lib/format";
import { navigate, pageHref } from "../lib/router";
import { sections } from "./sections";

interface Destination {
  title: string;
  icon: IconName;
  kind?: string;
  path: string[];
}

function Palette() {
  const [text, setText] = useState("");
  const [index, setIndex] = useState(0);
  const filter = useDebounced(text.trim());
  const options = { refreshMs: 0, enabled: filter !== "", keepPrevious: true };
  const topics = useQuery("/topics", { filter, limit: 6 }, options).data?.items ?? [];
  const groups = useQuery("/groups", { filter, limit: 4 }, options).data?.items ?? [];
  const all: Destination[] = [
    ...sections().map(({ title, icon, path }) => ({ title, icon, path: [path] })),
    ...topics.map(({ topic }): Destination => ({
      title: topic,
      icon: "topic",
      kind: t("Topic"),
      path: ["topics", topic],
    })),
    ...groups.map(({ group }): Destination => ({
      title: group,
      icon: "group",
      kind: t("Group"),
      path: ["groups", group],
    })),
  ];
  const isExact = ({ title }: Destination) => Number(title.toLowerCase() === text.trim().toLowerCase());
  const found = all.filter(({ title }) => matches(text, title)).sort((a, b) => isExact(b) - isExact(a));
  const selected = Math.min(index, found.length - 1);

  function onKeyDown(event: KeyboardEvent) {
    if (event.isComposing || !found[selected]) return;
    if (event.key === "Enter") navigate(pageHref(found[selected].path));
    else if (event.key === "ArrowDown") setIndex((selected + 1) % found.length);
    else if (event.key === "ArrowUp") setIndex((selected || found.length) - 1);
    else return;
    event.preventDefault();
  }

  return (
    <Dialog label={t("Go to…")} class="palette">
      <input
        role="combobox"
        aria-label={t("Go to…")}
        aria-expanded={found.length > 0}
        aria-controls="destinations"
        aria-activedescendant={found.length ? `destination-${selected}` : undefined}
        placeholder={t("Name of a page, a topic or a group")}
        spellcheck={false}
        value={text}
        onKeyDown={onKeyDown}
        onInput={(event) => {
          setText(event.currentTarget.value);
          setIndex(0);
        }}
      />
      <ul id="destinations" role="listbox" aria-label={t("Go to…")} hidden={!found.length}>
        {found.map(({ title, icon, kind, path }, i) => (
          <li
            id={`destination-${i}`}
            class="nav-item"
            role="option"
            aria-selected={i === selected}
            onClick={() => navigate(pageHref(path))}
          >
            <Icon name={icon} />
            <span class="grow truncate">{title}</span>
            <span class="muted">{kind}</span>
          </li>
        ))}
      </ul>
      {!found.length && <Empty icon="search" title={t("No matches")} />}
    </Dialog>
  );
}

export const openPalette = () => openDialog(<Palette />);

export function usePaletteShortcut(enabled: boolean) {
  useEffect(() => {
    function onKeyDown(event: KeyboardEvent) {
      if (!enabled || event.key !== "k" || !(event.ctrlKey || event.metaKey) || document.querySelector("dialog"))
        return;
      event.preventDefault();
      openPalette();
    }
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [enabled]);
}

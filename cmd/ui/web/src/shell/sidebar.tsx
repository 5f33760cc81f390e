import { useEffect, useState } from "preact/hooks";
import { logOut, session } from "../api/session";
import type { Schema } from "../api/types";
import { IconButton } from "../components/button";
import { Badge } from "../components/display";
import { Select } from "../components/form";
import { Icon, Logo } from "../components/icon";
import { showToast } from "../components/toast";
import { t } from "../i18n";
import { href, navigate, route } from "../lib/router";
import { openPalette } from "./palette";
import { Preferences } from "./preferences";
import { sections } from "./sections";

interface Props {
  clusters: Schema<"ClusterEntry">[];
  /** The cluster that the links lead to. */
  cluster: string;
  /** The path of the current section; undefined on the list of clusters. */
  active?: string;
  onSkip: () => void;
}

export function Sidebar({ clusters, cluster, active, onSkip }: Props) {
  const { user, read_only, dev, version, login_required } = session.value!;
  // On a phone, only the first row is shown until the menu is opened.
  const [open, setOpen] = useState(false);
  useEffect(() => setOpen(false), [route.use()]);
  return (
    <aside class={`sidebar ${open ? "open" : ""}`}>
      <button type="button" class="button skip" onClick={onSkip}>
        {t("Skip to content")}
      </button>
      <div class="brand">
        <Logo />
        <span class="grow" title={version}>
          {t("Console")}
        </span>
        {read_only ? <Badge tone="warn">{t("Read-only")}</Badge> : dev && <Badge tone="accent">dev</Badge>}
        <button type="button" class="button menu" aria-expanded={open} onClick={() => setOpen(!open)}>
          {t("Menu")}
        </button>
      </div>
      <Select
        label={t("Cluster")}
        value={cluster}
        options={clusters.map(({ name }) => name)}
        onChange={(name) => navigate(href([name, active ?? "overview"]))}
      />
      <nav aria-label={t("Pages")}>
        {active && (
          <button type="button" class="nav-item" onClick={openPalette}>
            <Icon name="search" />
            <span class="grow">{t("Go to…")}</span>
            <kbd>{navigator.userAgent.includes("Mac") ? "⌘ K" : "Ctrl K"}</kbd>
          </button>
        )}
        {sections().map(({ path, title, icon, heading }) => (
          <>
            {heading && <p>{heading}</p>}
            <a class="nav-item" href={href([cluster, path])} aria-current={path === active ? "page" : undefined}>
              <Icon name={icon} />
              {title}
            </a>
          </>
        ))}
      </nav>
      <a class="nav-item" href="#/" aria-current={active ? undefined : "page"}>
        <Icon name="clusters" />
        {t("All clusters")}
      </a>
      <footer>
        {user && (
          <div class="row account">
            <Icon name="user" />
            <span class="grow truncate">{user}</span>
            {login_required && (
              <IconButton
                icon="logout"
                label={t("Log out")}
                onClick={() => logOut().catch((error: Error) => showToast(error.message, "bad"))}
              />
            )}
          </div>
        )}
        <Preferences />
      </footer>
    </aside>
  );
}

import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { t } from "../i18n";
import { currentCluster, pageHref } from "../lib/router";

interface HeaderProps {
  title: string;
  description?: ComponentChildren;
  /** The title and the path of the list that this page belongs to. */
  parent?: [string, string];
  badges?: ComponentChildren;
  /** The actions of the page. */
  children?: ComponentChildren;
}

export function PageHeader({ title, description, parent, badges, children }: HeaderProps) {
  const tabTitle = [title, currentCluster(), "kz"].filter(Boolean).join(" · ");
  useEffect(() => {
    document.title = tabTitle;
  }, [tabTitle]);
  return (
    <header class="page-header">
      <div class="grow">
        <div class="row">
          {parent && (
            <>
              <a class="parent" href={pageHref([parent[1]])}>
                {parent[0]}
              </a>
              <span class="parent" aria-hidden="true">
                /
              </span>
            </>
          )}
          <h1>{title}</h1>
          {badges}
        </div>
        {description && <p>{description}</p>}
      </div>
      {children}
    </header>
  );
}

interface Tab {
  name: string;
  title: string;
  content: ComponentChildren;
}

/** Links to `path` followed by each tab's name, and the content of the current tab, by default the first. */
export function Tabs({ path, current, ...props }: { path: string[]; current?: string; tabs: (Tab | false)[] }) {
  const tabs = props.tabs.filter((tab) => tab !== false);
  const active = tabs.find((tab) => tab.name === current) ?? tabs[0];
  return (
    <>
      <nav class="tabs" aria-label={t("Sections")}>
        {tabs.map((tab) => (
          <a href={pageHref([...path, tab.name])} aria-current={tab === active ? "page" : undefined}>
            {tab.title}
          </a>
        ))}
      </nav>
      {active?.content}
    </>
  );
}

import { useEffect, useState } from "preact/hooks";
import { usePaging } from "../../api/list";
import { useDebounced, useQuery } from "../../api/query";
import { IconButton } from "../../components/button";
import { Badge } from "../../components/display";
import { SearchBox } from "../../components/form";
import { FailureNotice } from "../../components/panel";
import { Pager } from "../../components/table";
import { t } from "../../i18n";
import { formatCount } from "../../lib/format";
import { baseName, childPath, znodeHref } from "./paths";

const CHILDREN_PER_PAGE = 100;

function Children({ path, selected }: { path: string; selected: string }) {
  const [text, setText] = useState("");
  const filter = useDebounced(text);
  const { page, setPage } = usePaging(filter);
  const { data, failure } = useQuery(
    "/zookeeper/children",
    { path, filter, offset: page * CHILDREN_PER_PAGE, limit: CHILDREN_PER_PAGE },
    { refreshMs: 15_000, keepPrevious: true },
  );
  if (failure) return <FailureNotice failure={failure} />;
  if (!data)
    return (
      <p class="muted" aria-busy="true">
        {t("Loading")}
      </p>
    );
  return (
    <ul>
      {(data.total > CHILDREN_PER_PAGE || text || filter) && (
        <li>
          <SearchBox label={t("Filter children")} value={text} onChange={setText} />
        </li>
      )}
      {data.items.map((stat) => (
        <Branch key={stat.path} path={stat.path} childCount={stat.num_children} selected={selected} />
      ))}
      {data.unreadable.map((child) => (
        <li key={child} class="branch leaf">
          <a class="grow truncate" href={znodeHref(child)} title={child}>
            {baseName(child)}
          </a>
          <Badge tone="warn">{t("No access")}</Badge>
        </li>
      ))}
      <li>
        <Pager page={page} pageSize={CHILDREN_PER_PAGE} total={data.total} setPage={setPage} />
      </li>
    </ul>
  );
}

function Branch({ path, childCount, selected }: { path: string; childCount?: number; selected: string }) {
  const leadsToSelected = selected === path || selected.startsWith(childPath(path, ""));
  const [open, setOpen] = useState(leadsToSelected);
  useEffect(() => {
    if (leadsToSelected) setOpen(true);
  }, [selected]);
  const name = baseName(path);
  return (
    <li>
      <div class={`branch ${childCount === 0 ? "leaf" : ""}`}>
        {childCount !== 0 && (
          <IconButton
            icon={open ? "down" : "right"}
            label={open ? t("Collapse {name}", { name }) : t("Expand {name}", { name })}
            onClick={() => setOpen(!open)}
          />
        )}
        <a class="grow truncate" href={znodeHref(path)} title={path} aria-current={path === selected || undefined}>
          {name}
        </a>
        {Boolean(childCount) && <span class="muted">{formatCount(childCount)}</span>}
      </div>
      {open && childCount !== 0 && <Children path={path} selected={selected} />}
    </li>
  );
}

/** Loads the children of a znode when it is expanded. */
export const Tree = ({ selected }: { selected: string }) => (
  <ul class="tree">
    <Branch path="/" selected={selected} />
  </ul>
);

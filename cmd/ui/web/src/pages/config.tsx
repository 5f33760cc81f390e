// The configuration of a topic or a broker.
import { useState } from "preact/hooks";
import type { ChangeRequest } from "../api/client";
import type { Query } from "../api/query";
import { can } from "../api/session";
import type { Schema } from "../api/types";
import { Button, IconButton } from "../components/button";
import { ChangeDialog, confirmChange } from "../components/change";
import { openDialog } from "../components/dialog";
import { Badge } from "../components/display";
import { Checkbox, SearchBox, TextField, useForm } from "../components/form";
import { EmptyList, Loaded, Panel } from "../components/panel";
import { Table } from "../components/table";
import { t } from "../i18n";
import { formatBytes, formatDuration, matches, NONE } from "../lib/format";
import { useParameter } from "../lib/router";

type Config = Schema<"Config">;
type Alter = (body: Schema<"ConfigChange">) => ChangeRequest;

function sourceName(source: string): string {
  const names: Record<string, string> = {
    DYNAMIC_TOPIC_CONFIG: t("Topic"),
    DYNAMIC_BROKER_CONFIG: t("Broker"),
    DYNAMIC_DEFAULT_BROKER_CONFIG: t("Cluster"),
    STATIC_BROKER_CONFIG: t("Configuration file"),
    DEFAULT_CONFIG: t("Default"),
  };
  return names[source] ?? source;
}

/** A duration or a size in a readable unit. The largest values mean "no limit" and are left alone. */
function readable({ key, value }: Config): string | undefined {
  if (!value || !/^\d{4,15}$/.test(value)) return undefined;
  return key.endsWith(".ms")
    ? formatDuration(Number(value))
    : key.endsWith(".bytes")
      ? formatBytes(Number(value))
      : undefined;
}

function EditConfig({ config, alter }: { config?: Config; alter: Alter }) {
  const [{ key, value }, bind] = useForm({ key: config?.key ?? "", value: config?.value ?? "" });
  return (
    <ChangeDialog
      title={config ? t("Edit {name}", { name: key }) : t("Add override")}
      request={() => alter({ set: { [key.trim()]: value } })}
    >
      {config?.documentation && <p class="muted">{config.documentation}</p>}
      {!config && <TextField label={t("Name")} required {...bind("key")} />}
      <TextField
        label={t("Value")}
        type={config?.sensitive ? "password" : undefined}
        hint={config?.allowed ?? undefined}
        {...bind("value")}
      />
    </ChangeDialog>
  );
}

export function ConfigPanel({ query, alter }: { query: Query<Config[]>; alter: Alter }) {
  const [filter, setFilter] = useParameter("filter");
  const [changedOnly, setChangedOnly] = useState(false);
  const rank = (config: Config) => (config.overridden ? 0 : config.source === "DEFAULT_CONFIG" ? 2 : 1);
  const shown = (config: Config) => matches(filter, config.key, config.value) && !(changedOnly && rank(config) === 2);
  return (
    <Panel
      tools={
        <>
          <SearchBox label={t("Filter configuration")} value={filter} onChange={setFilter} />
          <Checkbox label={t("Hide defaults")} value={changedOnly} onChange={setChangedOnly} />
          <span class="grow" />
          {can("admin") && (
            <Button icon="plus" onClick={() => openDialog(<EditConfig alter={alter} />)}>
              {t("Add override")}
            </Button>
          )}
        </>
      }
    >
      <Loaded query={query}>
        {(configs) => (
          <Table
            label={t("Configuration")}
            rows={configs.filter(shown).sort((a, b) => rank(a) - rank(b) || a.key.localeCompare(b.key))}
            rowKey={(row) => row.key}
            empty={<EmptyList filter={filter} title={t("Everything has its default value")} />}
            columns={[
              {
                title: t("Name"),
                class: "fill",
                sort: (row) => row.key,
                cell: (row) => <code title={row.documentation ?? row.key}>{row.key}</code>,
              },
              {
                title: t("Value"),
                class: "wrap-text",
                cell: (row) =>
                  row.sensitive ? (
                    <Badge>{t("Secret")}</Badge>
                  ) : (
                    <>
                      <code>{row.value || NONE}</code> <span class="muted aside">{readable(row)}</span>
                    </>
                  ),
              },
              {
                title: t("Source"),
                class: "narrow",
                cell: (row) =>
                  rank(row) === 2 ? (
                    <span class="muted">{t("Default")}</span>
                  ) : (
                    <Badge tone={row.overridden ? "accent" : "neutral"}>{sourceName(row.source)}</Badge>
                  ),
              },
              can("admin") && {
                actions: (row) => (
                  <>
                    {row.overridden && (
                      <IconButton
                        icon="undo"
                        label={t("Reset {name}", { name: row.key })}
                        onClick={() =>
                          confirmChange(t("Reset {name}", { name: row.key }), alter({ delete: [row.key] }))
                        }
                      />
                    )}
                    {!row.read_only && (
                      <IconButton
                        icon="edit"
                        label={t("Edit {name}", { name: row.key })}
                        onClick={() => openDialog(<EditConfig config={row} alter={alter} />)}
                      />
                    )}
                  </>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  );
}

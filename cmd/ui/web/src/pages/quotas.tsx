import { change } from "../api/client";
import { useList } from "../api/list";
import { useQuery } from "../api/query";
import { can } from "../api/session";
import type { Schema } from "../api/types";
import { Button, IconButton } from "../components/button";
import { ChangeDialog, confirmChange } from "../components/change";
import { openDialog } from "../components/dialog";
import { SearchBox, SelectField, TextField, useForm } from "../components/form";
import { PageHeader } from "../components/page";
import { EmptyList, Loaded, Panel } from "../components/panel";
import { Table } from "../components/table";
import { t } from "../i18n";
import { formatByteRate, formatCount } from "../lib/format";

type Quota = Schema<"Quota">;

const IP_QUOTA = "connection_creation_rate";
const QUOTAS = ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", IP_QUOTA];

const entityOf = ({ user, client_id, ip }: Quota) => ({ user, client_id, ip });

const entityName = ({ user, client_id, ip }: Quota) =>
  [
    user && t("user {name}", { name: user }),
    client_id && t("client {name}", { name: client_id }),
    ip && t("IP address {name}", { name: ip }),
  ]
    .filter(Boolean)
    .join(", ");

function unitOf(key: string) {
  if (key === "request_percentage") return t("Percent of one thread's time");
  if (key === "controller_mutation_rate") return t("Partitions created or deleted per second");
  return key === IP_QUOTA ? t("Connections per second") : t("Bytes per second");
}

function SetQuota({ existing }: { existing?: Quota }) {
  const [form, bind] = useForm({
    key: existing?.key ?? "producer_byte_rate",
    value: String(existing?.value ?? ""),
    user: "",
    client: "",
    ip: "",
  });
  const byAddress = form.key === IP_QUOTA;
  const entity = existing
    ? entityOf(existing)
    : byAddress
      ? { ip: form.ip }
      : { user: form.user || null, client_id: form.client || null };
  return (
    <ChangeDialog
      title={existing ? t("Edit the quota of {name}", { name: entityName(existing) }) : t("Set quota")}
      request={() => change("/quotas", {}, { ...entity, set: { [form.key]: Number(form.value) } })}
    >
      <div class="columns">
        <SelectField label={t("Quota")} options={existing ? [existing.key] : QUOTAS} {...bind("key")} />
        <TextField label={t("Limit")} hint={unitOf(form.key)} required pattern="\d+(\.\d+)?" {...bind("value")} />
      </div>
      {!existing && (
        <>
          <div class="columns">
            {byAddress && <TextField label={t("IP address")} required {...bind("ip")} />}
            {!byAddress && <TextField label={t("User")} required={!form.client} {...bind("user")} />}
            {!byAddress && <TextField label={t("Client ID")} {...bind("client")} />}
          </div>
          <p class="muted">
            {t("Enter <default> as the name to limit every user, client or IP address that has no quota of its own.")}
          </p>
        </>
      )}
    </ChangeDialog>
  );
}

const deleteQuota = (quota: Quota) =>
  confirmChange(
    t("Delete the quota of {name}", { name: entityName(quota) }),
    change("/quotas", {}, { ...entityOf(quota), delete: [quota.key] }),
    {
      destructive: true,
    },
  );

export function QuotasPage() {
  const { search, filter, paging, parameters } = useList();
  const query = useQuery("/quotas", parameters, { keepPrevious: true });
  return (
    <>
      <PageHeader title={t("Quotas")} description={t("Limits per broker for users, clients and IP addresses.")}>
        {can("admin") && (
          <Button kind="primary" icon="plus" onClick={() => openDialog(<SetQuota />)}>
            {t("Set quota")}
          </Button>
        )}
      </PageHeader>
      <Panel tools={<SearchBox label={t("Filter quotas")} {...search} />}>
        <Loaded query={query}>
          {({ total, items }) => (
            <Table
              label={t("Quotas")}
              rows={items}
              rowKey={(row) => JSON.stringify([entityOf(row), row.key])}
              remote={{ total, paging }}
              empty={
                <EmptyList filter={filter} icon="gauge" title={t("No quotas")} text={t("No client is throttled.")} />
              }
              columns={[
                { title: t("User"), text: (row) => row.user, class: "wrap-text" },
                { title: t("Client ID"), text: (row) => row.client_id, class: "wrap-text" },
                { title: t("IP address"), text: (row) => row.ip },
                { title: t("Quota"), sort: (row) => row.key, cell: (row) => <code>{row.key}</code> },
                {
                  title: t("Limit"),
                  class: "numeric",
                  sort: (row) => row.value,
                  cell: (row) => (
                    <span title={String(row.value)}>
                      {(row.key.endsWith("byte_rate") ? formatByteRate : formatCount)(row.value)}
                    </span>
                  ),
                },
                can("admin") && {
                  actions: (row) => (
                    <>
                      <IconButton
                        icon="edit"
                        label={t("Edit quota")}
                        onClick={() => openDialog(<SetQuota existing={row} />)}
                      />
                      <IconButton icon="trash" label={t("Delete quota")} onClick={() => deleteQuota(row)} />
                    </>
                  ),
                },
              ]}
            />
          )}
        </Loaded>
      </Panel>
    </>
  );
}

import { change } from "../api/client";
import { useList } from "../api/list";
import { useQuery } from "../api/query";
import { can } from "../api/session";
import type { PostBody, Schema } from "../api/types";
import { Button, IconButton } from "../components/button";
import { ChangeDialog, confirmChange } from "../components/change";
import { openDialog } from "../components/dialog";
import { DIGITS, optionalNumber, SearchBox, SelectField, TextField, useForm } from "../components/form";
import { PageHeader } from "../components/page";
import { EmptyList, Loaded, Panel } from "../components/panel";
import { Table } from "../components/table";
import { t } from "../i18n";

type Credential = Schema<"ScramCredential">;
type Mechanism = PostBody<"/users">["mechanism"];

const iterationsOf = ({ value }: Credential) => value.replace("iterations=", "");

function SetPassword({ existing }: { existing?: Credential }) {
  const [form, bind] = useForm({
    user: existing?.user ?? "",
    mechanism: (existing?.key ?? "SCRAM-SHA-512") as Mechanism,
    password: "",
    iterations: existing ? iterationsOf(existing) : "",
  });
  return (
    <ChangeDialog
      title={existing ? t("Change the password of {name}", { name: existing.user }) : t("Create user")}
      request={() => change("/users", {}, { ...form, create: !existing, iterations: optionalNumber(form.iterations) })}
    >
      {!existing && <TextField label={t("User")} required {...bind("user")} />}
      <TextField label={t("Password")} required type="password" autocomplete="new-password" {...bind("password")} />
      <div class="columns">
        <SelectField label={t("Mechanism")} options={["SCRAM-SHA-256", "SCRAM-SHA-512"]} {...bind("mechanism")} />
        <TextField label={t("Iterations")} pattern={DIGITS} placeholder="4096" {...bind("iterations")} />
      </div>
    </ChangeDialog>
  );
}

const deleteUser = ({ user }: Credential) =>
  confirmChange(t("Delete {name}", { name: user }), change("/delete-user", {}, { user }), { destructive: true });

export function UsersPage() {
  const { search, filter, paging, parameters } = useList();
  const query = useQuery("/users", parameters, { keepPrevious: true });
  return (
    <>
      <PageHeader
        title={t("SCRAM users")}
        description={t("Credentials with which clients authenticate to the brokers.")}
      >
        {can("admin") && (
          <Button kind="primary" icon="plus" onClick={() => openDialog(<SetPassword />)}>
            {t("Create user")}
          </Button>
        )}
      </PageHeader>
      <Panel tools={<SearchBox label={t("Filter users")} {...search} />}>
        <Loaded query={query}>
          {({ total, items }) => (
            <Table
              label={t("SCRAM users")}
              rows={items}
              rowKey={(row) => `${row.key} ${row.user}`}
              remote={{ total, paging }}
              empty={
                <EmptyList
                  filter={filter}
                  icon="user"
                  title={t("No SCRAM users")}
                  text={t("Users can log in on a listener that has a SCRAM mechanism enabled.")}
                />
              }
              columns={[
                { title: t("User"), text: (row) => row.user, class: "fill" },
                { title: t("Mechanism"), text: (row) => row.key },
                { title: t("Iterations"), number: (row) => Number(iterationsOf(row)) },
                can("admin") && {
                  actions: (row) => (
                    <>
                      <IconButton
                        icon="edit"
                        label={t("Change the password of {name}", { name: row.user })}
                        onClick={() => openDialog(<SetPassword existing={row} />)}
                      />
                      <IconButton
                        icon="trash"
                        label={t("Delete {name}", { name: row.user })}
                        onClick={() => deleteUser(row)}
                      />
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

import { useState } from "preact/hooks";
import { change } from "../../api/client";
import { useQuery } from "../../api/query";
import { can } from "../../api/session";
import type { Schema } from "../../api/types";
import { Button } from "../../components/button";
import { ChangeDialog, confirmChange } from "../../components/change";
import { openDialog } from "../../components/dialog";
import { Badge, Facts, Notice } from "../../components/display";
import { TextField, useForm } from "../../components/form";
import { Empty, Loaded, Panel } from "../../components/panel";
import { fromDraft, PayloadField, PayloadViewer, toDraft, type Draft } from "../../components/payload";
import { t } from "../../i18n";
import { formatCount, formatTime, NONE } from "../../lib/format";
import { fromBase64, fromText, printableText, toBase64 } from "../../lib/payload";
import { navigate } from "../../lib/router";
import { baseName, childPath, parentPath, znodeHref } from "./paths";

type Znode = Schema<"Znode">;

const dataOf = ({ data, encoding }: Znode) =>
  data === null ? null : encoding === "base64" ? fromBase64(data) : fromText(data);

function encode(draft: Draft): Pick<Znode, "encoding"> & { data: string } {
  const bytes = fromDraft(draft) ?? fromText("");
  const text = printableText(bytes);
  return text === undefined ? { data: toBase64(bytes), encoding: "base64" } : { data: text, encoding: "utf-8" };
}

function CreateZnode({ parent }: { parent: string }) {
  const [{ name, data }, bind] = useForm({ name: "", data: toDraft(fromText("")) });
  const path = childPath(parent, name);
  return (
    <ChangeDialog
      title={t("Create znode")}
      request={() => change("/zookeeper/create", {}, { path, ...encode(data) })}
      onApplied={() => navigate(znodeHref(path))}
    >
      <TextField label={t("Name")} hint={path} required {...bind("name")} />
      <PayloadField label={t("Data")} rows={6} {...bind("data")} />
    </ChangeDialog>
  );
}

function EditZnode({ node }: { node: Znode }) {
  // The change fails unless the znode is still the one that the user has seen.
  const [{ path, version, mzxid }, setSeen] = useState(node.stat);
  const [{ data }, bind] = useForm({ data: toDraft(dataOf(node) ?? fromText("")) });
  const current = useQuery("/zookeeper/node", { path }).data;
  return (
    <ChangeDialog
      title={t("Edit {name}", { name: path })}
      request={() => change("/zookeeper/set", {}, { path, version, mzxid, ...encode(data) })}
    >
      {current && current.stat.mzxid !== node.stat.mzxid && (
        <PayloadViewer title={t("Data written by someone else")} bytes={dataOf(current)} fileName={baseName(path)} />
      )}
      {current && current.stat.mzxid !== mzxid && (
        <Button icon="refresh" onClick={() => setSeen(current.stat)}>
          {t("Reload and keep my draft")}
        </Button>
      )}
      <PayloadField label={t("Data")} rows={12} {...bind("data")} />
    </ChangeDialog>
  );
}

const deleteZnode = ({ path, num_children }: Schema<"Stat">) =>
  confirmChange(
    t("Delete {name}", { name: path }),
    change("/zookeeper/delete", {}, { path, recursive: num_children > 0 }),
    {
      destructive: true,
      onApplied: () => navigate(znodeHref(parentPath(path))),
    },
  );

function ZnodeDetails({ node }: { node: Znode }) {
  const { stat, acl, secret } = node;
  return (
    <div class="padded stack">
      {secret ? (
        <Notice tone="neutral">{t("This znode contains credentials, so its data is not shown.")}</Notice>
      ) : (
        <PayloadViewer title={t("Data")} bytes={dataOf(node)} fileName={baseName(stat.path)} />
      )}
      <Facts
        items={[
          [
            t("Created"),
            <>
              {formatTime(stat.ctime)} <code class="muted aside">{stat.czxid}</code>
            </>,
          ],
          [
            t("Modified"),
            <>
              {formatTime(stat.mtime)} <code class="muted aside">{stat.mzxid}</code>
            </>,
          ],
          [t("Version"), stat.version],
          [t("Children"), formatCount(stat.num_children)],
          [t("Ephemeral owner"), stat.ephemeral_owner ? <code>{stat.ephemeral_owner}</code> : NONE],
          [
            t("ACLs"),
            acl?.map(({ scheme, id, permissions }) => (
              <div>
                <code>
                  {scheme}:{id}
                </code>{" "}
                <Badge>{permissions}</Badge>
              </div>
            )) ?? NONE,
          ],
        ]}
      />
    </div>
  );
}

export function ZnodePanel({ path }: { path: string }) {
  const query = useQuery("/zookeeper/node", { path }, { enabled: can("read") });
  const node = query.failure ? undefined : query.data;
  const tools = node && can("admin") && (
    <>
      {!node.stat.ephemeral_owner && (
        <Button small icon="plus" onClick={() => openDialog(<CreateZnode parent={path} />)}>
          {t("Add child")}
        </Button>
      )}
      {!node.secret && (
        <Button small icon="edit" onClick={() => openDialog(<EditZnode node={node} />)}>
          {t("Edit")}
        </Button>
      )}
      {path !== "/" && (
        <Button small kind="danger" icon="trash" onClick={() => deleteZnode(node.stat)}>
          {t("Delete")}
        </Button>
      )}
    </>
  );
  return (
    <Panel title={path} tools={tools}>
      {can("read") ? (
        <Loaded query={query}>{(loaded) => <ZnodeDetails node={loaded} />}</Loaded>
      ) : (
        <Empty icon="lock" title={t("Your role does not allow reading data")} />
      )}
    </Panel>
  );
}

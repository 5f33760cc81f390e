import { diffLines } from "diff";
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { useList } from "../api/list";
import { useQuery } from "../api/query";
import type { Schema } from "../api/types";
import { CopyButton } from "../components/button";
import { Badge, Code, Facts, Notice } from "../components/display";
import { SearchBox, Select } from "../components/form";
import { PageHeader } from "../components/page";
import { EmptyList, Loaded, Panel } from "../components/panel";
import { SCHEMA_TYPE_NAMES } from "../components/payload";
import { Table } from "../components/table";
import { t } from "../i18n";
import { fromText, renderView } from "../lib/payload";
import { pageHref, useParameter } from "../lib/router";

type Version = Schema<"Subject">;

const DIFF_TIMEOUT_MS = 1000;

const SubjectLink = ({ name, version }: { name: string; version?: number }) => (
  <a class="link" title={name} href={pageHref(["schemas", name], { version: version?.toString() })}>
    {name}
  </a>
);

/** A registry stores JSON on one line. */
const linesOf = ({ schema }: Version) => `${(renderView(fromText(schema), "json") ?? schema).trimEnd()}\n`;

/** References count as a part of the schema, because a version may differ only in them. */
const comparedText = (version: Version) =>
  version.references.map((each) => `// ${each.name}: ${each.subject}@${each.version}\n`).join("") + linesOf(version);

function Differences({ before, after }: { before: Version; after: Version }) {
  const parts = useMemo(
    () => diffLines(comparedText(before), comparedText(after), { timeout: DIFF_TIMEOUT_MS }),
    [before, after],
  );
  if (!parts) return <Notice tone="warn">{t("These versions are too different to compare.")}</Notice>;
  return (
    <Code>
      {parts.map(({ value, added, removed }) => {
        const text = value.replace(/.*\n/g, `${added ? "+" : removed ? "-" : " "} $&`);
        return added ? <ins>{text}</ins> : removed ? <del>{text}</del> : text;
      })}
    </Code>
  );
}

export function SubjectPage({ subject: name }: { subject: string }) {
  const [version, setVersion] = useParameter("version");
  const [base, setBase] = useParameter("compare");
  const query = useQuery(
    "/subject",
    { name, version: Number(version) || undefined },
    { refreshMs: 0, keepPrevious: true },
  );
  const compared = useQuery("/subject", { name, version: Number(base) }, { refreshMs: 0, enabled: base !== "" });
  const current = query.data;
  const options = (label: (number: number) => string) =>
    [...(current?.versions ?? [])].reverse().map((number) => [String(number), label(number)] as const);
  return (
    <>
      <PageHeader
        title={name}
        parent={[t("Schemas"), "schemas"]}
        badges={current && <Badge tone="accent">{SCHEMA_TYPE_NAMES[current.type]}</Badge>}
      />
      <Panel
        tools={
          current && (
            <>
              <Select
                label={t("Version")}
                value={String(current.version)}
                onChange={setVersion}
                options={options((number) => t("Version {number}", { number }))}
              />
              <Select
                label={t("Compare with")}
                value={base}
                onChange={setBase}
                options={[
                  ["", t("No comparison")],
                  ...options((number) => t("Changes since version {number}", { number })),
                ]}
              />
              <span class="grow" />
              <CopyButton text={current.schema} />
            </>
          )
        }
      >
        <Loaded query={query}>
          {(shown) => (
            <div class="stack padded schema">
              <Facts
                items={[
                  [t("Schema ID"), shown.id],
                  ...shown.references.map((each): [string, ComponentChildren] => [
                    t("Reference {name}", { name: each.name }),
                    <SubjectLink name={each.subject} version={each.version} />,
                  ]),
                ]}
              />
              {base ? (
                <Loaded query={compared}>{(before) => <Differences before={before} after={shown} />}</Loaded>
              ) : (
                <Code>{linesOf(shown)}</Code>
              )}
            </div>
          )}
        </Loaded>
      </Panel>
    </>
  );
}

export function SchemasPage() {
  const { search, filter, paging, parameters } = useList();
  const query = useQuery("/subjects", parameters, { refreshMs: 0, keepPrevious: true });
  return (
    <>
      <PageHeader
        title={t("Schemas")}
        description={t("The subjects of the Schema Registry. The console does not change them.")}
      />
      <Panel tools={<SearchBox label={t("Filter subjects")} {...search} />}>
        <Loaded query={query}>
          {({ total, items }) => (
            <Table
              label={t("Subjects")}
              rows={items}
              rowKey={(name) => name}
              remote={{ total, paging }}
              empty={<EmptyList filter={filter} icon="schema" title={t("No subjects")} />}
              columns={[{ title: t("Subject"), class: "fill", cell: (name) => <SubjectLink name={name} /> }]}
            />
          )}
        </Loaded>
      </Panel>
    </>
  );
}

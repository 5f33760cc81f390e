// The pages of a cluster, in the order of the sidebar.
import type { ComponentChildren } from "preact";
import type { IconName } from "../components/icon";
import { t } from "../i18n";
import { AclsPage } from "../pages/acls";
import { BrokerPage, BrokersPage } from "../pages/brokers/pages";
import { DoctorPage } from "../pages/doctor";
import { GroupPage } from "../pages/groups/group";
import { GroupsPage } from "../pages/groups/list";
import { OverviewPage } from "../pages/overview";
import { QuotasPage } from "../pages/quotas";
import { ReassignmentsPage } from "../pages/reassignments";
import { ReplicasPage } from "../pages/replicas/page";
import { SchemasPage, SubjectPage } from "../pages/schemas";
import { TopicsPage } from "../pages/topics/list";
import { TopicPage } from "../pages/topics/topic";
import { TransactionsPage } from "../pages/transactions";
import { UsersPage } from "../pages/users";
import { ZooKeeperPage } from "../pages/zookeeper/page";

export interface Section {
  path: string;
  title: string;
  icon: IconName;
  /** Starts a new group in the sidebar. */
  heading?: string;
  /** Receives the rest of the path. */
  render: (name?: string, tab?: string) => ComponentChildren;
}

export const sections = (): Section[] => [
  { path: "overview", title: t("Overview"), icon: "overview", render: () => <OverviewPage /> },
  {
    path: "topics",
    title: t("Topics"),
    icon: "topic",
    render: (name, tab) => (name ? <TopicPage key={name} topic={name} tab={tab} /> : <TopicsPage />),
  },
  {
    path: "groups",
    title: t("Consumer groups"),
    icon: "group",
    render: (name) => (name ? <GroupPage key={name} group={name} /> : <GroupsPage />),
  },
  {
    path: "schemas",
    title: t("Schemas"),
    icon: "schema",
    render: (name) => (name ? <SubjectPage key={name} subject={name} /> : <SchemasPage />),
  },
  { path: "transactions", title: t("Transactions"), icon: "transaction", render: () => <TransactionsPage /> },
  {
    path: "brokers",
    title: t("Brokers"),
    icon: "broker",
    heading: t("Operations"),
    render: (id) => (id ? <BrokerPage key={id} id={id} /> : <BrokersPage />),
  },
  { path: "replicas", title: t("Replicas"), icon: "replicas", render: () => <ReplicasPage /> },
  { path: "reassignments", title: t("Reassignments"), icon: "move", render: () => <ReassignmentsPage /> },
  { path: "zookeeper", title: "ZooKeeper", icon: "tree", render: () => <ZooKeeperPage /> },
  { path: "doctor", title: t("Doctor"), icon: "pulse", render: () => <DoctorPage /> },
  { path: "acls", title: t("ACLs"), icon: "shield", heading: t("Access"), render: () => <AclsPage /> },
  { path: "users", title: t("SCRAM users"), icon: "user", render: () => <UsersPage /> },
  { path: "quotas", title: t("Quotas"), icon: "gauge", render: () => <QuotasPage /> },
];

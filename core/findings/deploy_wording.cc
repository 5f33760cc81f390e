// The wording of the findings of `kz deploy`. See wording.h for the notation.
#include "core/findings/wording.h"

namespace kz {
namespace {

constexpr Wording kDeployWording[] = {
    // Changes to an installed cluster
    {"broker_unlisted", "it is registered at {address}, but no host in cluster.toml has this broker-id",
     "add its host to the file; to take it out of the cluster, then run `$ kz deploy remove HOST`"},
    {"down_broker_unlisted", "it has replicas, but it is down and no host in cluster.toml has this broker-id",
     "give a host this id, or move the replicas with `$ kz decommission {broker}`"},
    {"voters_change_at_once", "changing the voters from {before} to {after} in one step could elect two leaders",
     "add one ZooKeeper server at a time, with `$ kz deploy apply` after each; an id cannot be changed"},
    {"voter_removed", "the release has the voter {voter}, which was removed from the cluster",
     "add that server to cluster.toml and run `$ kz deploy apply`"},
    {"peer_port_changes",
     "{ports} cannot change in a rolling restart, because servers with the old and the new ports may not form a quorum",
     "stop the whole ensemble with `$ kz deploy stop --role zookeeper --accept-outage`, and then run `apply` or "
     "`rollback` again; the brokers keep running, but cannot change leaders in between"},
    {"broker_id_changes", "broker-id cannot change from {before} to {after}",
     "set broker-id = {before}; for another id, then run `$ kz deploy remove {host}` and add the host again"},
    {"log_dir_removed", "the log directory {path} cannot be removed, because the broker would lose its replicas",
     "keep it in log-dirs, or run `$ kz deploy remove {host}` and add the host again"},
    {"chroot_changes",
     "zookeeper-chroot cannot change from \"{before}\" to \"{after}\", because the cluster's metadata is stored there",
     "restore the old value"},
    {"zookeeper_dir_changes", "{key} cannot change from {before} to {after}, because the server would lose its data",
     "restore the old value, or run `$ kz deploy remove {host}` and add the host again"},
    {"rollback_changes_port", "a rollback cannot change {keys}",
     "restore the old port in cluster.toml, stop the server, and run `$ kz deploy apply`"},
    {"port_changes", "{keys} cannot change while the server is running",
     "change one host at a time, and run `$ kz deploy stop --host {host} --role {role}` before `$ kz deploy apply`; or "
     "stop the whole cluster"},
    {"address_changes_without_host",
     "no client address can change while {host} is unreachable, because its broker may be running and know no other",
     "bring the host back. If it is lost, give ZooKeeper on {moving} its installed address and port in cluster.toml, "
     "run `$ kz deploy remove {host}`, and make the change after that"},
    {"brokers_stranded",
     "no address that the running broker on {hosts} knows would work again, so acknowledged records could be lost",
     "{leaving?with the new ZooKeeper server in cluster.toml, run `$ kz deploy apply --accept-outage`, and then `$ kz "
     "deploy remove {leaving} --accept-outage`|run `$ kz deploy stop`, and then this command again. In an ensemble of "
     "several servers, you can instead change one at a time, with `$ kz deploy apply` after each}"},
    {"other_cluster_id", "the brokers belong to cluster {found}, but cluster.toml has cluster-id = \"{expected}\"",
     "check that this is the right file, and that its hosts are the right machines"},
    {"role_unlisted", "the server is installed, but the host has no {role}-id in cluster.toml",
     "restore the key; to remove the server, then run `$ kz deploy remove {host} --role {role}`"},
    {"host_unlisted", "the host belongs to the cluster, but is missing from cluster.toml",
     "restore its table; to remove the host, then run `$ kz deploy remove {host}`"},
    {"server_id_differs", "the server has the id {found}, but cluster.toml has {expected}", "set {role}-id = {found}"},
    {"installed_under_other_name", "the server in {path} was installed under another cluster or host name",
     "restore the old name, or give another cluster its own install-dir"},
    {"@not_bindable", "{address} {ips?resolves to {ips} on|is not an address of} the host"},
    {"address_not_bindable", "its servers cannot bind only its address, because {@not_bindable}",
     "correct address or /etc/hosts, or set all-interfaces = true"},
    {"all_interfaces_kept", "its servers bind all interfaces, like those that are installed",
     "to bind only the address, set all-interfaces = false"},
    {"all_interfaces_needed",
     "its servers bind all interfaces, because {bindable?{address} resolves differently on other "
     "hosts|{@not_bindable}}",
     "to bind only one, set address to its IP address"},
    {"host_returned", "the host was removed from the cluster, but still has its earlier installation",
     "run `$ kz deploy apply`, which uninstalls it and then adds the host as a new one"},
    {"@use_latest_file", "use the latest cluster.toml; to go back on purpose, add --accept-older-file"},
    {"file_outdated",
     "this file is outdated: it is {versions#one version|{versions} versions} behind the last one that {host} has seen",
     "{@use_latest_file}"},
    {"removed_host_listed",
     "{same_name?the host was removed from the cluster, and this file would install it again|it has the id of "
     "{removed}, which was removed while it was down and may return}",
     "{@use_latest_file}"},
    {"security_weakened", "the change of {keys} weakens the cluster's security",
     "restore the setting; to lose this protection on purpose, add --accept-insecure"},
    {"data_missing", "the server has run here, but its data in {path} is missing",
     "mount the disk. If the disk is new, run `$ kz deploy apply --new-disk {host}`, or add that option to `restore`; "
     "partitions without another replica then start empty"},
    {"file_edited", "{path} was edited by hand{edits? ({edits})}",
     "copy what you want to keep into cluster.toml, then add --overwrite-edits"},
    {"unit_edited", "{path} was edited by hand", "copy what you want to keep, then add --overwrite-edits to delete it"},
    {"server_unchecked", "could not check the server: its host is unreachable"},
    {"step_running", "an earlier run is still starting or stopping the server, so this plan may change"},
    {"dynamic_setting_overrides",
     "the dynamic setting {setting} of {of_all?all brokers|{inherited?an earlier broker with this id|this broker}} "
     "overrides {hidden?{hidden} in }cluster.toml{ineffective?, so the change would have no effect}",
     "{exposed?without it, the broker uses {exposed} until it restarts. So give {key} the same value in both places, "
     "run `$ kz deploy apply`, and only then }{adopt?put its value into cluster.toml, or }delete it with `$ "
     "{deletion}`"},
    {"dynamic_settings_unlisted", "it also uses dynamic settings that are not in cluster.toml: {keys}",
     "`$ kz configs --bootstrap-server {servers} --describe --all --broker {broker}` shows their values"},

    // Security
    {"secure_key_set", "{key} cannot be set, because secure = true determines it", "remove the key from cluster.toml"},
    {"metrics_unprotected", "the metrics endpoint of {key} has neither TLS nor authentication",
     "restrict it with a firewall, or set {address_key} = \"127.0.0.1\""},
    {"@stop_and_apply", "run `$ kz deploy stop` and then `$ kz deploy apply`; clients need new settings too"},
    {"rollback_changes_secure", "a rollback cannot change `secure`",
     "set secure = {secure?false|true} in cluster.toml, {@stop_and_apply}"},
    {"secure_changes", "secure cannot change to {secure?true|false} while servers are running", "{@stop_and_apply}"},
    {"secure_removed", "without secure = true, anyone who can reach the cluster has full access"},
    {"extra_listeners_invalid", "{error}",
     "list only the additional listeners, such as listeners = \"EXTERNAL://:9094\""},
    {"listener_insecure", "the listener {listener} uses {protocol}, but secure = true requires SASL_SSL",
     "change it in listener.security.protocol.map"},
    {"pinned_ca_missing", "no reachable host has the CA in ca-sha256",
     "use the latest cluster.toml; for a new CA, which no client trusts yet, delete that key"},
    {"ca_unlisted", "{host} trusts the CA \"{ca}\", which is not in ca-sha256",
     "use the latest cluster.toml. If this is the latest, the host has missed a rotation or is compromised; `$ kz "
     "deploy certs renew` restores its trust store"},
    {"cas_differ", "{first} and {second} trust different CAs",
     "set ca-sha256 in cluster.toml to the SHA-256 fingerprint of the CA that your clients trust"},
    {"ca_key_ambiguous", "{hosts} each claim to have the key of the CA",
     "run `$ kz deploy certs rotate-ca --host HOST` with a host that you trust"},
    {"issuing_ca_missing", "no host has the CA that issued the certificates",
     "delete INSTALL-DIR/tls on the hosts whose files are outdated, then run `$ kz deploy apply`"},
    {"no_ca", "the cluster has no CA yet", "run `$ kz deploy apply`"},
    {"ca_host_not_installed", "{host} cannot keep the new CA because it is not installed",
     "choose another host with --host"},
    {"ca_key_missing", "no reachable host has the key of the CA, so no certificate can be issued",
     "if the CA's host is lost, run `$ kz deploy certs rotate-ca` with --except HOST"},
    {"ca_expires", "the CA {expired?has expired|expires in {days} {days#day|days}}",
     "run `$ kz deploy certs rotate-ca`"},
    {"rotation_unfinished", "a rotation of the CA is not finished, so the old CA is still trusted",
     "run `$ kz deploy certs rotate-ca`"},
    {"renewal_due", "the certificate must be renewed: {reason}", "run `$ kz deploy certs renew`"},
    {"secure_address_changes", "in a secure cluster, address cannot change while the host's servers are running",
     "restore the old address, or run `$ kz deploy stop` and then `$ kz deploy apply`"},

    // Hosts
    {"port_shared",
     "{key} {port} is also the {other_key} of {other_host}{same_host?|, which is the same machine or has the same "
     "address}",
     "give each host its own address, or each server its own ports"},
    {"directories_overlap", "{key} {path} overlaps {other_key} {other_path} of {other_host}",
     "use separate directories, so that removing one server cannot delete another's files"},
    {"@become_root", "{local?run kz deploy as root|log in as root or allow sudo without a password}"},
    {"cannot_switch_user", "{agent_user} cannot run the servers as {user}",
     "{@become_root}, or set user = \"{agent_user}\""},
    {"no_systemd", "service is \"systemd\", but systemd does not run on the host", "set service = \"none\""},
    {"cannot_install_units", "{agent_user} cannot install systemd units", "{@become_root}, or set service = \"none\""},
    {"install_dir_unwritable", "{agent_user} cannot write to {path}",
     "{root?choose another install-dir|{@become_root}, or choose another install-dir}"},
    {"no_supervision",
     "the servers will not restart after a crash or a reboot, because {systemd?{agent_user} cannot install systemd "
     "units|the host has no systemd}",
     "set service = \"none\" to accept this"},
    {"install_disk_full", "the disk of {path} has {free_mib} MiB of free space, and kz needs {needed_mib} MiB",
     "free some space, or choose another install-dir"},
    {"few_open_files", "the broker can open only {limit} files and connections",
     "raise the hard nofile limit to 100000 or more in /etc/security/limits.conf"},
    {"cluster_locked", "another operator is changing the cluster: {owner}", "wait until that command has finished"},
    {"port_in_use", "port {port} is in use by {pid=0?another process|{process} (pid {pid})}",
     "stop that process or set another {key}"},
    {"data_dir_unwritable", "{path} is not writable by {user?{user}|the server's user}",
     "change its owner with `$ chown -R {user?{user}|USER} {path}`, or set another {key}"},
    {"data_dir_unchecked", "could not check {property} for {path}: {error}",
     "repair the directory or its disk, or set another {key}"},
    {"data_dir_temporary",
     "{path} {temporary?is a temporary directory, so the system may delete the data|is on tmpfs, so a reboot deletes "
     "the data}",
     "set {key} to a directory on a disk, outside /tmp"},
    {"data_dir_on_nfs", "{path} is on NFS, which does not reliably sync, rename and delete open files",
     "use a local disk"},
    {"data_disk_full", "{path} has only {free_mib} MiB of free space", "free some space on that disk"},
    {"fsync_slow", "{path} needs {fsync_ms} ms for an fsync, and ZooKeeper waits for one with every write",
     "use a faster disk, or one that no broker uses"},
    {"stored_id_differs",
     "{path} has the id {found} in {role=broker?meta.properties|myid}, but {role}-id is {expected}",
     "set {role}-id = {found}, or move the old data away"},
    {"zookeeper_data_stale", "{path} has old ZooKeeper data, but a new member of an ensemble must start empty",
     "move the old data away, or set another zookeeper-dir"},
    {"zookeeper_data_reused", "{path} has ZooKeeper data, which the server will use",
     "for an empty cluster, move the old data away"},
    {"zookeeper_empty", "cluster.toml has cluster-id = \"{cluster}\", but no ZooKeeper server has any data",
     "check zookeeper-dir and the hosts; to create a new cluster, delete the cluster-id line"},
    {"data_of_unknown_cluster", "{path} has data of cluster {found}, but the file has no cluster-id",
     "check the hosts and directories in the file, or move the old data away. Only if the file describes that cluster, "
     "set its cluster-id"},
    {"data_of_other_cluster",
     "{path} has data of cluster {found}, but {zookeeper_empty?no ZooKeeper server has any data|this cluster is "
     "{expected}}",
     "move the old data away, or set another log-dirs"},
    {"empty_quorum",
     "{empty} have no data and are a quorum{unreachable? with the unreachable {unreachable}}, so they could replace "
     "the cluster's metadata with an empty tree",
     "mount their disks, or copy the version-2 directories from {survivor?{survivor}|a host that has them} to them"},

    // The network
    {"same_machine", "it is the same machine as {other_host}",
     "if that is not intended, correct the name in cluster.toml, ~/.ssh/config or /etc/hosts"},
    {"same_machine_id", "it has the same machine id as {other_host}, and may get the same address by DHCP",
     "on a cloned machine, run `$ rm /etc/machine-id && systemd-machine-id-setup`"},
    {"own_name_is_loopback",
     "{address} resolves to a loopback address on the host itself, so ZooKeeper would listen only there",
     "remove quorumListenOnAllIPs = false, or correct the name's line in /etc/hosts"},
    {"@correct_dns", "correct DNS or /etc/hosts there, or set address in [hosts.{host}]"},
    {"name_unresolved", "its address {address} does not resolve on {on}", "{@correct_dns}"},
    {"name_is_loopback_elsewhere", "its address {address} is a loopback address on {on}", "{@correct_dns}"},
    {"name_of_other_host", "its address {address} is {resolved}, which belongs to {other_host}", "{@correct_dns}"},
    {"name_ambiguous", "its address {address} does not resolve alike on all hosts: it is {resolved}", "{@correct_dns}"},
    {"clock_skew", "its clock is {seconds} s ahead of the clock of {other_host}",
     "synchronize the clocks, for example with `$ timedatectl set-ntp true` on each host"},
    {"cannot_listen", "cannot listen on port {port}: {error}",
     "{in_use?try again a minute after that socket has closed; to keep outgoing connections off the port, add it to "
     "the sysctl net.ipv4.ip_local_reserved_ports|set another port in cluster.toml; a port below 1024 requires root}"},
    {"cannot_connect", "{sources} cannot connect to {endpoint}: {error}",
     "if {address} is the address of {host}, open the port in the firewalls between the hosts (`$ ufw allow "
     "{port}/tcp`, or `$ firewall-cmd --permanent --add-port={port}/tcp && firewall-cmd --reload`)"},
    {"interfaces_unchecked",
     "could not check which addresses belong to the host: its network interfaces cannot be listed",
     "make `$ ip address` work in an ssh session there"},

    // Operations
    {"sandbox_blocks_path",
     "the sandbox of the server's unit keeps it from {write?writing|reading} {path}{real_path?, which leads to "
     "{real_path}}",
     "{inaccessible?the server runs as root without root's privileges; on the host, run `$ {is_parent?chmod o+x|chown "
     "-R root} {inaccessible}`|{drop_in?on the host, run `mkdir -p {drop_in} && printf '%s\\n' '[Service]'{directives} "
     ">> {drop_in}/paths.conf && systemctl daemon-reload`|remove the link, or give the directory a name of only "
     "letters, digits and punctuation such as _}}"},
    {"backup_without_leader", "no reachable server leads, so the backup may lack the latest changes"},
    {"rendered_for_all_interfaces", "with these files, the servers bind all interfaces",
     "if each host has its address, set all-interfaces = false in [defaults]"},
    {"rendered_without_certificates", "the files need tls/host.pem and tls/trust.pem, which only `apply` creates"},
    {"voters_change_in_steps", "the voters change one at a time, each with a rolling restart of the ensemble"},
    {"host_left_out", "{error}", "`apply` leaves this host out"},
    {"no_quorum_without_host", "the running servers are no quorum without {host}",
     "run `$ kz deploy start --role zookeeper --host {stopped}` first, or remove a broken server first"},
    {"stopped_voter_outdated", "a stopped server keeps the old ensemble in its configuration",
     "start it with `$ kz deploy apply` after the removal"},
    {"removed_host_unreachable", "{error}", "its servers cannot be uninstalled; if the host returns, stop them"},
    {"down_broker_unidentified", "it is down and has replicas, but no host in cluster.toml has this broker-id",
     "if it ran on {host}, set broker-id = {broker} there; otherwise run `$ kz decommission {broker}`"},
    {"dynamic_settings_unchecked", "could not check the dynamic settings of its id: {error}", "{remedy}"},
    {"owner_file_missing",
     "{path} lacks the file {file}, so {needed?the unit does not use it after a reboot|another cluster can take it "
     "over}",
     "run `$ kz deploy apply`"},
    {"removed_host_running", "the host was removed from the cluster, but it is back and its servers are running",
     "stop them permanently; with systemd, run this there: `$ systemctl disable --now kz-{cluster}-{host}-broker "
     "kz-{cluster}-{host}-zookeeper`"},

    // Restores
    {"restore_logs_lost", "no broker has the records of {partitions}",
     "they start empty. If the brokers' disks still exist, mount them first"},
    {"restore_replicas_lost", "some replicas of {partitions} have no log",
     "the best remaining log leads, and lacks records if it was not in sync. If the disks still exist, mount them "
     "first"},
    {"restore_older", "the backup is older than {partitions}",
     "they keep their records, but set the configuration and the ACLs of a newer topic again"},
    {"restore_replicas_moved", "the brokers of {partitions} have changed since the backup",
     "the brokers that have a log become the replicas; check their number afterward"},
    {"restore_retention_lost", "the latest retention settings may be lost with ZooKeeper's data",
     "the brokers keep the records that only the backup's settings would delete, and `$ kz status` then names the "
     "command that puts the later settings back"},
    {"restore_retention_kept", "the retention and cleanup settings of {topics} stay as they are now",
     "those of the backup could delete records; change them afterward with `$ kz configs set`"},
    {"restore_unclean_disabled", "{key} becomes false for {topics}", "set it again when the replicas are in sync"},
    {"restore_unclean_enabled", "with {key}=true, the first broker to start leads, whatever records it lacks",
     "set it to false in the file for the restore"},
    {"restore_brokers_missing", "the backup has replicas on broker {brokers}, which the file lacks",
     "the other brokers take its place. If it has not been removed or lost, add its host to the file first"},

    // Restarts
    {"sandbox_unchecked", "could not check the sandbox of the server's unit: {message}", "{remedy}"},
    {"cluster_unchecked", "could not check its id and its dynamic settings: no running broker responds",
     "see `$ kz deploy status` and `$ kz deploy logs`"},
    {"restart_loses_quorum", "ZooKeeper has no quorum while this server restarts",
     "an ensemble needs three running voters to restart without an outage"},
    {"restart_interrupts", "its restart interrupts {count} {count#partition|partitions}:{details}",
     "`$ kz rebalance` can raise their replication factor"},
    {"certificate_not_served", "{error}", "check `$ kz deploy logs --host {host}`"},

    // cluster.toml
    {"id_shared", "{role}-id {id} is also the id of {other_host}", "give each server its own id"},
    {"no_voter", "the cluster has no voting ZooKeeper server", "set zookeeper-id on one, three or five hosts"},
    {"rack_missing", "other brokers have a rack and this one has none, so Kafka cannot assign replicas to new topics",
     "set rack on all brokers or on none"},
    {"factor_too_large",
     "{key} is {factor}, but the cluster has only {count} {count#broker|brokers}, so "
     "{key=default.replication.factor?topics cannot be created|{key=offsets.topic.replication.factor?consumer "
     "groups|transactions} cannot work}",
     "set \"{key}\" = {factor} in [kafka], or add brokers"},
    {"min_isr_too_large",
     "{key} is {min_isr} and {factor_key} is {factor}, so writes with acks=all {never?fail|{above?get fewer copies "
     "than that|fail whenever one broker is down}}",
     "keep {key} below the replication factor"},
    {"broker_config_rejected", "the broker rejects its configuration: {error}", "correct the settings in [kafka]"},
    {"zookeeper_config_rejected", "ZooKeeper rejects its configuration: {error}",
     "correct the settings in [zookeeper]"},
};

}  // namespace

std::span<const Wording> deploy_wording() { return kDeployWording; }

}  // namespace kz

// The Simplified Chinese of core/findings/cluster_wording.cc: the message and the remedy, by code. core/findings/wording.h
// explains the notation. Chinese needs no plural forms, and `$` stands for the next of the finding's commands.
export const findingsZh: Record<string, [message: string, remedy?: string]> = {
  // Phrases
  "@reported_by": ["{reported_by?Broker {reported_by}：}"],
  "@brokers": ["Broker {brokers}"],
  "@count_are": ["{count} 个分区"],
  "@partitions": ["{partitions}{truncated?, ...}"],
  "@restore_isr": [
    "{brokers?启动 {@brokers}{movable?，或用 `$` 迁走其上的副本}|查看 Follower 的日志，找出同步跟不上的原因}",
  ],
  "@restore_replicas": [
    "{brokers?启动 {@brokers}{unusable?，并}}{unusable?修复 Broker {unusable}（副本不可用，原因见 Broker 日志）}",
  ],
  "@restore_quorum": ["必须有过半节点在运行且网络互通；在 ZooKeeper 主机上执行 `$` 可检查这一点"],
  "@subject": [
    "{subject=controller?控制器 Broker {broker}}{subject=log_dirs?Broker {broker} 的日志目录}{subject=groups?消费组}{subject=lag?消费积压}{subject=min_isr?min.insync.replicas}{subject=stalled_groups?消费组是否停滞}{subject=throttles?是否有遗留的限流}{subject=status?主题、磁盘和消费组}",
  ],
  "@future_timestamp": ["{partition} 中起始偏移量为 {offset} 的日志段有消息使用了未来的时间戳 {timestamp}"],
  "@reject_future": ["设置 message.timestamp.after.max.ms 可拒绝此类消息"],
  "@fill_gap": ["确认有保存着这些消息的副本可以接任 Leader，再重启此 Broker；如果没有这样的副本"],

  // ZooKeeper
  "zookeeper_unresponsive": ["ZooKeeper（{addresses}）无响应", "执行 `$` 可测试连通性"],
  "zookeeper_no_quorum": ["ZooKeeper（{addresses}）的可用节点未过半", "{@restore_quorum}"],
  "zookeeper_foreign": [
    "Broker 使用的 ZooKeeper 地址是 {connect}，但从本机访问该地址得到的 ZooKeeper 没有它们的集群 ID {cluster_id}，因此已忽略",
    "在 Broker 主机上执行 `$` 可检查它们的 ZooKeeper；Web 控制台可通过 --zookeeper 或上下文指定其地址",
  ],
  "zookeepers_unrelated": [
    "zookeeper.connect 中的节点不属于同一个集群，数据各不相同：{servers}",
    "在各节点的 zoo.cfg 中写入相同的 server.N 配置并创建 myid 文件，或在 zookeeper.connect 中只保留一个节点",
  ],

  // Brokers
  "controller_failing": ["控制器无法执行变更：{error}", "详见 Broker {broker} 的日志"],
  "no_controller": ["集群当前没有控制器", "检查 ZooKeeper 是否已选出 Leader：`$`"],
  "brokers_down": ["{@brokers} 已宕机", "{@restore_isr}；如果 Broker 正在运行，请在它的主机上执行 `$` 查看原因"],
  "broker_misdirected": [
    "Broker {broker} 对外公布的地址是 {address}，但在该地址响应的是{other_cluster?集群 {other_cluster} 的 Broker| Broker {other_broker}}",
    "把 Broker {broker} 的 advertised.listeners 改为它自己的地址，然后重启",
  ],
  "no_metadata": [
    "{brokers?{@brokers}|此 Broker} 收不到控制器下发的元数据",
    "控制器必须能连通该 Broker 的 advertised.listeners，并拥有 ClusterAction 权限（super.users）；在该 Broker 的主机上执行 `$` 可检查这两项",
  ],
  "follower_not_in_sync": [
    "Broker {follower} 正在运行，但与 Broker {leader} 的所有分区都不同步",
    "如果迟迟不恢复，可在 Broker {follower} 的主机上执行 `$`，测试它到 Broker {leader} 的连通性",
  ],

  // Partitions
  "offline_lost_log": [
    "{@count_are}离线（日志丢失）：{@partitions}",
    "{@restore_replicas}{brokers?，或|{unusable?，或}}挂载 Broker {lost} 的磁盘并重启，或接受消息丢失：`$`（--dry-run 会列出这些分区）",
  ],
  "offline_no_replica": [
    "{@count_are}离线（没有 Leader）：{@partitions}",
    "{@restore_replicas}；当前没有可用的副本。如果数据已无法找回，请删除这些主题",
  ],
  "offline_no_in_sync_replica": [
    "{@count_are}离线（没有 Leader）：{@partitions}",
    "{@restore_replicas}；如果可以接受数据丢失，也可执行 `$`（加 --dry-run 可预览损失）",
  ],
  "offline_waiting": [
    "{@count_are}离线（没有 Leader）：{@partitions}",
    "{@restore_replicas}，或等待 {wait_seconds} 秒，控制器会从运行中的副本里选出数据最新的一个。之后才恢复的副本如有更新的消息，这些消息会被另存",
  ],
  "offline_electing": [
    "{@count_are}离线（没有 Leader）：{@partitions}",
    "控制器尚未从已注册的副本中选出 Leader；如果迟迟不恢复，请查看控制器的日志",
  ],
  "too_few_replicas": [
    "{@count_are}的副本数小于 min.insync.replicas：{@partitions}；acks=all 的写入达不到该副本数；如果 inter.broker.protocol.version 低于 3.7，写入会被拒绝",
    "用 `$` 调低该配置{factor?；如果要保留该配置，随后用 `$` 增加副本，再把它调回}",
  ],
  "under_min_isr": [
    "{@count_are}的同步副本数小于 min.insync.replicas：{@partitions}；acks=all 的写入会被拒绝，其他新消息对消费者也不可见",
    "{@restore_isr}",
  ],
  "under_replicated": ["{@count_are}副本不足：{@partitions}", "{@restore_isr}"],
  "leaders_not_preferred": [
    "{@count_are}的 Leader 不是首选副本，而首选副本已同步：{@partitions}",
    "重启后通常如此；可用 `$` 将 Leader 切回首选副本",
  ],
  "throttle_left": [
    "{@brokers} 仍设有复制限流，但没有正在进行的重分配{topic_count=0?|；这会拖慢 {topic_count} 个主题的副本恢复}",
    "如果没有正在运行的副本均衡，请用 `$` 清除限流",
  ],
  "deletion_blocked": [
    "主题 {topic} 的删除正在等待 {@brokers}",
    "持有副本的每个 Broker 都必须在运行，且日志目录在线；如果 Broker 已无法恢复，可用 ID 相同的空 Broker 代替",
  ],
  "more_deletions_blocked": ["还有 {count} 个主题在等待删除", "这些主题列在 znode /admin/delete_topics 下"],

  // Consumer groups
  "coordinators_offline": [
    "__consumer_offsets 的 {total} 个分区中有 {count} 个没有组协调器：相应的消费组无法提交偏移量，也不会显示",
    "{brokers?{@brokers} 已宕机，请将其启动|执行 `$` 可查看这些分区离线的原因}",
  ],
  "offsets_unreplicated": [
    "集群有 {count} 个 Broker，但 __consumer_offsets 只有一个副本：任一 Broker 停止后，由它协调的消费组都将不可用",
    "用 `$` 增加副本；offsets.topic.replication.factor 只在创建该主题时生效",
  ],
  "group_stalled": [
    "消费组 {group} 在 {topic}-{partition}（{offset?停在偏移量 {offset}|尚未提交偏移量}）{more=0?|和另外 {more} 个分区}上已超过 {seconds} 秒没有进展",
    "查看成员 {member} 的日志{offset?|；如果它从最新偏移量开始消费，首次提交后此警告即消失}",
  ],
  "group_rebalancing": [
    "消费组 {group} 反复重平衡：{seconds} 秒内有成员离开 {count} 次，最近一次是 {member}",
    "查看该成员的日志：它可能在崩溃，或两次 poll 的间隔超过了 max.poll.interval.ms",
  ],
  "group_waits_for_transaction": [
    "消费组 {group} 在 {topic}-{partition} 上等待{transactional_id?事务 {transactional_id}|{producer_id?生产者 {producer_id} 的|一个}事务}，该事务从偏移量 {offset} 开始，至今未结束",
    "问题不在消费组：请让生产者结束该事务，或用 `$` 将其中止",
  ],

  // Disks and logs
  "log_dir_offline": ["Broker {broker} 的日志目录 {path} 已离线", "原因见 Broker 日志；修复后请重启 Broker"],
  "disk_full": [
    "Broker {broker} 的日志目录 {path} 所在磁盘已使用 {percent}%",
    "调低最大几个主题的 retention.ms 或 retention.bytes；执行 `$` 可查看各主题的大小。如果磁盘已满且这样仍无法释放空间，请删除一个主题或其他文件",
  ],
  "disk_stalled": [
    "日志目录 {path} 卡住了：一次文件操作已持续 {seconds} 秒",
    "检查磁盘和内核日志（dmesg）；磁盘恢复响应之前，该目录下的分区会一直阻塞",
  ],
  "retention_stalled": [
    "过期清理已停滞：{@future_timestamp}",
    "{next_offset?用 `$` 删除偏移量 {next_offset} 之前的消息，或设置 retention.bytes|调低该主题的 segment.bytes，待日志段滚动后用 `$` 将其删除}；{@reject_future}",
  ],
  "compaction_stalled": [
    "压缩清理已停滞：{@future_timestamp}",
    "{active?调低该主题的 segment.bytes，直到日志段滚动|把该主题的 min.compaction.lag.ms 设为 0}；{@reject_future}",
  ],
  "compaction_failed": ["{partition} 的压缩清理已停滞：{error}", "在 Broker 日志中查找原因；重启后清理线程会重试"],
  "retention_outdated": [
    "ZooKeeper 中主题 {topic} 的保留配置退回到了旧值（例如从备份恢复之后）；只有按旧值才会删除的消息，Broker 会继续保留",
    "用 `$` 写回较新的配置；之后可以再调低。如果备份中没有该主题，先按原来的副本分配重新创建它",
  ],
  "more_work_stalled": [
    "{path} 下还有 {count} 个{work=retention?过期清理|{work=compaction?压缩清理|后台}}任务已停滞",
    "在 Broker 日志中搜索 `Stalled background work`",
  ],
  "records_set_aside": [
    "{partition} 缺少一些可能已确认写入的消息，这些消息另存在 {path}",
    "在该 Broker 的主机上用 `$` 列出这些消息，再{internal?|用 `--replay` 重新写入，或}用 `--dismiss` 确认放弃",
  ],
  "more_records_set_aside": [
    "{path} 下还有 {count} 个目录含有另存的消息",
    "在该 Broker 的主机上执行 `$` 可列出这些目录",
  ],
  "segment_missing": [
    "{partition} 丢失了日志段，缺少偏移量 {first} 到 {last} 的消息，读取这一段会失败",
    "{@fill_gap}，可确认放弃这些消息：停止此 Broker，执行 `$`，再启动它",
  ],
  "log_gap": [
    "{partition} 缺少偏移量 {first} 到 {last} 的消息；该副本担任 Leader 期间，消费者会跳过这一段",
    "{@fill_gap}，用 `$` 删除偏移量 {next_offset} 之前的消息，或等待其过期",
  ],
  "more_log_gaps": [
    "{path} 下还有 {count} 个分区日志存在空洞或无法读取的日志段",
    "在 Broker 日志中搜索 `has a gap` 以及错误信息",
  ],
  "topic_id_mismatch": [
    "{path} 中分区日志的主题 ID 是 {log_topic_id}，但该主题的 ID 是 {topic_id}",
    "停止该 Broker。如果 Leader 是一个没有此问题的副本，或者主题曾被删除后重建，请把该目录移出 log.dirs。否则是 ZooKeeper 丢失了主题 ID，请把该目录下 partition.metadata 中的 topic_id 改为 {topic_id}，以保留消息。然后启动 Broker",
  ],
  "more_topic_id_mismatches": [
    "{path} 下还有 {count} 个分区日志的主题 ID 不一致",
    "在 Broker 日志中搜索 `has topic id`",
  ],
  "logs_unassigned": [
    "{path} 下有不再分配给此 Broker 的分区日志：{@partitions}",
    "这些日志不对外提供服务，其中可能有其他副本缺少的消息。如果某个分区已没有任何副本，请把它重新分配给此 Broker，再执行 unclean 选举。如需释放空间，请停止该 Broker，把这些目录移出 log.dirs，然后重新启动",
  ],

  // Failed queries and missing permissions
  "query_failed": ["查询失败（{@subject}）：{error}", "执行 `$` 可测试各 Broker 的地址"],
  "query_unsupported": ["Broker 不提供此信息：{@subject}"],
  "check_skipped": ["未能检查（{@subject}）：{error}"],
  "coordinators_unchecked": ["未能检查各组协调器是否在线：当前用户没有 __consumer_offsets 的 Describe 权限"],
  "describe_denied": [
    "当前用户没有{cluster?集群{topics?、|{groups?、}}}{topics?主题{groups?、}}{groups?消费组}的 Describe 权限，显示的内容可能不完整",
    "管理员可以用 `$` 授权",
  ],

  // Addresses
  "@open_port": ["在 {host} 的防火墙中开放该端口；如果使用 firewalld，请依次执行 `$` 和 `$`"],
  "@connect_error": [
    "{cause=unresolved?本机无法解析主机名 {host}}{cause=refused?连接被拒绝：主机在线，但端口 {port} 上没有程序在监听}{cause=no_route?没有到达该主机的路由}{cause=timeout?连接超时}",
  ],
  "@connect_remedy": [
    "{cause=unresolved?检查拼写，或把该主机名加入 DNS 或 /etc/hosts|{cause=refused?{other_listeners?{other_listeners}|如果{expected=ZooKeeper? ZooKeeper |服务}正在运行，在 {host} 上执行 `$` 可查看它监听的地址}|如果 `$` 有响应，请{@open_port}}}",
  ],
  "address_unreachable": ["{@connect_error}", "{@connect_remedy}"],
  "port_blocked": ["主机在线，但防火墙拦截了端口 {port}", "{@open_port}"],
  "server_without_quorum": [
    "此 ZooKeeper 节点所在集群的可用节点未过半，无法为客户端提供服务",
    "{voters_reachable?可连通的选举端口已足够；如果迟迟不恢复，请查看各节点的日志。各节点需要相同的 server.N 配置、互不相同的 myid 文件，并开放集群通信端口|{@restore_quorum}}",
  ],
  "port_uses_tls": [
    "此端口使用 TLS",
    "{port=2181?改用明文端口，或为此客户端设置 zookeeper.client.secure=true 和 zookeeper.ssl.*|在客户端配置中设置 security.protocol=SSL（或 SASL_SSL），或改用 PLAINTEXT 监听器的地址}",
  ],
  "wrong_service": [
    "这是 {service} 服务，不是 {expected=Kafka or ZooKeeper?Kafka 或 ZooKeeper|{expected}}",
    "检查端口",
  ],
  "kafka_found": ["这是 Kafka Broker"],
  "zookeeper_found": [
    "这是 ZooKeeper 节点；Kafka 客户端需要的是 Broker 的地址",
    "{clusters=0?在根路径及其下两级中没有找到 Kafka 集群|{clusters?{bootstrap_options?{bootstrap_options}|此 Kafka 集群没有正在运行的 Broker，请启动一个}}}",
  ],
  "service_unidentified": [
    "该端口接受连接，但对 Kafka 和 ZooKeeper 的请求都没有响应",
    "在 {host} 上执行 `$` 可查看对应的进程",
  ],

  // Listeners and settings
  "@advertises": ["它对外公布的地址是 {address}（advertised.listeners）"],
  "@fix_advertised": ["把其 server.properties 中的 advertised.listeners 改为客户端能访问的地址，然后重启该 Broker"],
  "advertised_loopback": ["{@advertises}，这是回环地址，远程客户端无法使用", "{@fix_advertised}"],
  "advertised_unreachable": [
    "{@advertises}，但从这里无法访问：{@connect_error}",
    "{@connect_remedy}；如果地址有误，请{@fix_advertised}",
  ],
  "advertised_other_service": ["{@advertises}，但该地址上的服务不是 Kafka Broker", "{@fix_advertised}"],
  "quota_too_low": ["配额 {key}={value} 过低，客户端几乎无法工作", "调高该配额，或用 `$` 将其删除"],
  "offsets_factor_one": [
    "集群有 {count} 个 Broker，但 offsets.topic.replication.factor=1：__consumer_offsets 将只有一个副本，组协调器停止后消费组会不可用",
    "在第一个消费者启动之前，在所有 Broker 上把它设为 {factor}",
  ],
  "min_isr_above_factor": [
    "min.insync.replicas={min_isr} 大于 default.replication.factor={factor}：使用默认副本数的主题无法满足该配置",
    "调高 default.replication.factor，或调低 min.insync.replicas",
  ],
  "too_few_brokers": [
    "{key}={factor}，但只有 {live} 个 Broker 在线：{key=default.replication.factor?无法创建未指定副本数的主题|{key=offsets.topic.replication.factor?消费组|事务生产者}无法启动}",
    "{brokers?启动 {@brokers}|启动更多 Broker；如果集群的 Broker 本就少于 {factor} 个，请调低该配置}",
  ],
  "ensemble_even": ["{count} 个 ZooKeeper 节点能容忍的故障数并不比 {fewer} 个多", "使用奇数个节点"],
  "reassignment_running": ["正在重新分配分区", "执行 `$` 可查看"],
  "single_broker": [
    "Broker {broker} 是唯一的 Broker，主题无法拥有多个副本",
    "如果应当有更多 Broker，请在它们的主机上执行 `$`，查看未加入的原因",
  ],
};

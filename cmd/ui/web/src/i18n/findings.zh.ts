// Patterns for findings.ts, and their Simplified Chinese. The first pattern that matches the whole text applies.
//   {name} is any text, {#name} is a number or a list of numbers, and {*name} is text that is translated in turn.
//   [is|are] matches either form.
// tests/style/test_console_findings.py compares the patterns with the C++ sources.
export const findingsZh: Record<string, string> = {
  // Sentences that contain other findings. They come first, because a pattern below could match their end.
  "broker {#id}: {*problem}": "Broker {#id}：{*problem}",
  "could not query {*subject}: {error}": "查询失败（{*subject}）：{error}",
  "could not check for stalled groups: {error}": "未能检查消费组是否停滞：{error}",
  "could not check min.insync.replicas: {error}": "未能检查 min.insync.replicas：{error}",
  "{*remedy}; no replica is available. If the data is gone, delete the topics":
    "{*remedy}；当前没有可用的副本。如果数据已无法找回，请删除这些主题",
  "{*remedy}; for a broker that is running, see `{command}` on its host":
    "{*remedy}；如果 Broker 正在运行，请在它的主机上执行 `{command}` 查看原因",
  "{*remedy}; to keep it, then add replicas with `{command}` and raise it again":
    "{*remedy}；如果要保留该配置，随后用 `{command}` 增加副本，再把它调回",
  "start [broker|brokers] {#down}, or {*remedy}": "启动 Broker {#down}，或{*remedy}",
  "mount the disk of [broker|brokers] {#ids} and restart it, or accept the loss of the records: `{command}` (--dry-run lists the partitions)":
    "挂载 Broker {#ids} 的磁盘并重启，或接受消息丢失：`{command}`（--dry-run 会列出这些分区）",
  "{*remedy}, or accept data loss: `{command}` (--dry-run previews the loss)":
    "{*remedy}；如果可以接受数据丢失，也可执行 `{command}`（加 --dry-run 可预览损失）",
  "{*remedy}, or wait {#seconds} s: the controller then elects the best running replica. Newer records of a replica that returns later are set aside":
    "{*remedy}，或等待 {#seconds} 秒，控制器会从运行中的副本里选出数据最新的一个。之后才恢复的副本如有更新的消息，这些消息会被另存",
  "{*remedy}; message.timestamp.after.max.ms rejects such records":
    "{*remedy}；设置 message.timestamp.after.max.ms 可拒绝此类消息",

  // ZooKeeper
  "ZooKeeper at {addresses} does not respond": "ZooKeeper（{addresses}）无响应",
  "`{command}` tests the connection": "执行 `{command}` 可测试连通性",
  "ZooKeeper at {addresses} has no quorum": "ZooKeeper（{addresses}）的可用节点未过半",
  "a majority of the ensemble must be running and able to reach each other; `{command}` on a ZooKeeper host tests that":
    "必须有过半节点在运行且网络互通；在 ZooKeeper 主机上执行 `{command}` 可检查这一点",
  "the servers in zookeeper.connect are not one ensemble, so each has different data: {servers}":
    "zookeeper.connect 中的节点不属于同一个集群，数据各不相同：{servers}",
  "give all of them the same server.N lines in zoo.cfg and a myid file, or list only one of them in zookeeper.connect":
    "在各节点的 zoo.cfg 中写入相同的 server.N 配置并创建 myid 文件，或在 zookeeper.connect 中只保留一个节点",
  "ZooKeeper no longer has any data for this Kafka cluster: {*cause}; {*remedy}":
    "ZooKeeper 中已没有此 Kafka 集群的数据：{*cause}；{*remedy}",
  "ZooKeeper now contains Kafka cluster {other}, but this broker belongs to {own}: {*cause}; {*remedy}":
    "ZooKeeper 中现在是 Kafka 集群 {other}，而此 Broker 属于 {own}：{*cause}；{*remedy}",
  "ZooKeeper has older data than this broker has seen: changes of {path} are missing; {*remedy}":
    "ZooKeeper 的数据比此 Broker 见过的旧：缺少 {path} 的变更；{*remedy}",
  "it has lost its data, or a different server is running at its address":
    "它丢失了数据，或者该地址上运行的是另一个实例",
  "put back ZooKeeper's latest dataDir, and the brokers rejoin automatically. If only an older backup is left, stop all brokers, restore it and only then start them; see `Restore only ZooKeeper` in the documentation. Until then they keep serving their partitions, but topics cannot be created or changed":
    "请放回 ZooKeeper 最新的 dataDir，Broker 会自动重新加入。如果只剩较旧的备份，请先停止所有 Broker，恢复备份后再启动，详见文档中的 `Restore only ZooKeeper`。在此之前，现有分区仍可读写，但无法创建或修改主题",

  // Brokers
  "see the log of broker {#id} for details": "详见 Broker {#id} 的日志",
  "the cluster has no active controller": "集群当前没有控制器",
  "check that ZooKeeper has a leader: `{command}`": "检查 ZooKeeper 是否已选出 Leader：`{command}`",
  "[broker|brokers] {#ids} [is|are] down": "Broker {#ids} 已宕机",
  "[broker|brokers] {#ids} [is down: start it|are down: start them]": "Broker {#ids} 已宕机，请将其启动",
  "start [broker|brokers] {#ids}": "启动 Broker {#ids}",
  "start [broker|brokers] {#ids}, or move [its|their] replicas with `{command}`":
    "启动 Broker {#ids}，或用 `{command}` 迁走其上的副本",
  "start [broker|brokers] {#ids} and {*repair}": "启动 Broker {#ids}，并{*repair}",
  "repair [broker|brokers] {#ids} (a replica is unusable; the broker's log has the reason)":
    "修复 Broker {#ids}（副本不可用，原因见 Broker 日志）",
  "broker {#id} advertises {address}, but broker {#other} responds there":
    "Broker {#id} 对外公布的地址是 {address}，但在该地址响应的是 Broker {#other}",
  "broker {#id} advertises {address}, but a broker of cluster {cluster} responds there":
    "Broker {#id} 对外公布的地址是 {address}，但在该地址响应的是集群 {cluster} 的 Broker",
  "set advertised.listeners of broker {#id} to its own address, and restart it":
    "把 Broker {#id} 的 advertised.listeners 改为它自己的地址，然后重启",
  "[broker|brokers] {#ids} [receives|receive] no metadata from the controller":
    "Broker {#ids} 收不到控制器下发的元数据",
  "the controller must be able to reach the broker's advertised.listeners and must be allowed ClusterAction (super.users); run `{command}` on the broker's host to check both":
    "控制器必须能连通该 Broker 的 advertised.listeners，并拥有 ClusterAction 权限（super.users）；在该 Broker 的主机上执行 `{command}` 可检查这两项",
  "broker {#follower} is running, but is not in sync with any partition of broker {#leader}":
    "Broker {#follower} 正在运行，但与 Broker {#leader} 的所有分区都不同步",
  "if this persists, `{command}` on the host of broker {#follower} tests its connection to broker {#leader}":
    "如果迟迟不恢复，可在 Broker {#follower} 的主机上执行 `{command}`，测试它到 Broker {#leader} 的连通性",

  // Partitions
  "the deletion of topic {topic} waits for [broker|brokers] {#ids}": "主题 {topic} 的删除正在等待 Broker {#ids}",
  "each broker with a replica must be running, with its log directories online; an empty broker with the same id can replace a lost one":
    "持有副本的每个 Broker 都必须在运行，且日志目录在线；如果 Broker 已无法恢复，可用 ID 相同的空 Broker 代替",
  "{#count} more deletions are waiting": "还有 {#count} 个主题在等待删除",
  "the znode /admin/delete_topics lists their topics": "这些主题列在 znode /admin/delete_topics 下",
  "{#count} [partition is|partitions are] offline (no leader): {names}": "{#count} 个分区离线（没有 Leader）：{names}",
  "{#count} [partition is|partitions are] offline (lost log): {names}": "{#count} 个分区离线（日志丢失）：{names}",
  "the controller has not elected one of the registered replicas yet; if this persists, see its log":
    "控制器尚未从已注册的副本中选出 Leader；如果迟迟不恢复，请查看控制器的日志",
  "{#count} [partition is|partitions are] assigned fewer replicas than min.insync.replicas: {names}; writes with acks=all get fewer copies than that, or are rejected if inter.broker.protocol.version is below 3.7":
    "{#count} 个分区的副本数小于 min.insync.replicas：{names}；acks=all 的写入达不到该副本数；如果 inter.broker.protocol.version 低于 3.7，写入会被拒绝",
  "lower the setting with `{command}`": "用 `{command}` 调低该配置",
  "{#count} [partition is|partitions are] under min ISR (min.insync.replicas): {names}; writes with acks=all are rejected, and consumers do not see other new records":
    "{#count} 个分区的同步副本数小于 min.insync.replicas：{names}；acks=all 的写入会被拒绝，其他新消息对消费者也不可见",
  "{#count} [partition is|partitions are] under-replicated: {names}": "{#count} 个分区副本不足：{names}",
  "check the followers' logs for the reason why they are not catching up": "查看 Follower 的日志，找出同步跟不上的原因",

  // Consumer groups
  "no group coordinator for {#count} of {#total} partitions of {topic}: their groups cannot commit and are not shown":
    "{topic} 的 {#total} 个分区中有 {#count} 个没有组协调器：相应的消费组无法提交偏移量，也不会显示",
  "`{command}` shows why these partitions are offline": "执行 `{command}` 可查看这些分区离线的原因",
  "{topic} has one replica in a cluster of {#count} brokers: if a broker stops, the groups that it coordinates become unavailable":
    "集群有 {#count} 个 Broker，但 {topic} 只有一个副本：任一 Broker 停止后，由它协调的消费组都将不可用",
  "add replicas with `{command}`; offsets.topic.replication.factor applies only when the topic is created":
    "用 `{command}` 增加副本；offsets.topic.replication.factor 只在创建该主题时生效",
  "group {group} has not advanced for more than {#seconds} s on {partition} (at offset {#offset})":
    "消费组 {group} 在 {partition} 上已超过 {#seconds} 秒没有进展（停在偏移量 {#offset}）",
  "group {group} has not advanced for more than {#seconds} s on {partition} (at offset {#offset}) and on {#count} more":
    "消费组 {group} 在 {partition}（停在偏移量 {#offset}）和另外 {#count} 个分区上已超过 {#seconds} 秒没有进展",
  "see the log of its member {member}": "查看成员 {member} 的日志",
  "group {group} waits on {partition} for {*transaction}, which has been open since offset {#offset}":
    "消费组 {group} 在 {partition} 上等待{*transaction}，该事务从偏移量 {#offset} 开始，至今未结束",
  "transaction {id}": "事务 {id}",
  "a transaction of producer {#id}": "生产者 {#id} 的事务",
  "a transaction": "一个事务",
  "the group is not at fault: let the producer end the transaction, or abort it with `{command}`":
    "问题不在消费组：请让生产者结束该事务，或用 `{command}` 将其中止",

  // Disks and logs
  "log directory {path} on broker {#id} is offline": "Broker {#id} 的日志目录 {path} 已离线",
  "the broker's log has the reason; restart the broker after the repair": "原因见 Broker 日志；修复后请重启 Broker",
  "the disk of log directory {path} on broker {#id} is {#percent}% full":
    "Broker {#id} 的日志目录 {path} 所在磁盘已使用 {#percent}%",
  "lower retention.ms or retention.bytes of the largest topics; `{command}` shows their sizes. If a full disk frees no space that way, delete a topic or another file":
    "调低最大几个主题的 retention.ms 或 retention.bytes；执行 `{command}` 可查看各主题的大小。如果磁盘已满且这样仍无法释放空间，请删除一个主题或其他文件",
  "log directory {path} is stalled: a file operation has been running for {#seconds} s":
    "日志目录 {path} 卡住了：一次文件操作已持续 {#seconds} 秒",
  "check the disk and the kernel log (dmesg); the partitions in this directory wait until the disk responds":
    "检查磁盘和内核日志（dmesg）；磁盘恢复响应之前，该目录下的分区会一直阻塞",
  "{*work} of {partition} is stalled: the segment at offset {#offset} has a record with the future timestamp {#time}":
    "{partition} 的{*work}已停滞：起始偏移量为 {#offset} 的日志段中有消息使用了未来的时间戳 {#time}",
  "compaction of {partition} is stalled: {error}": "{partition} 的压缩清理已停滞：{error}",
  "{#count} more {*work} tasks in {path} are stalled": "{path} 下还有 {#count} 个{*work}任务已停滞",
  'search the broker\'s log for "Stalled background work"': "在 Broker 日志中搜索 `Stalled background work`",
  "retention": "过期清理",
  "compaction": "压缩清理",
  "lower the topic's segment.bytes until the segment rolls": "调低该主题的 segment.bytes，直到日志段滚动",
  "lower the topic's segment.bytes until the segment rolls, then remove it with `{command}`":
    "调低该主题的 segment.bytes，待日志段滚动后用 `{command}` 将其删除",
  "remove the records before offset {#offset} with `{command}`, or set retention.bytes":
    "用 `{command}` 删除偏移量 {#offset} 之前的消息，或设置 retention.bytes",
  "set the topic's min.compaction.lag.ms to 0": "把该主题的 min.compaction.lag.ms 设为 0",
  "look for the cause in the broker's log; the cleaner tries again after a restart":
    "在 Broker 日志中查找原因；重启后清理线程会重试",
  "{partition} lacks records that may have been acknowledged; they are saved in {path}":
    "{partition} 缺少一些可能已确认写入的消息，这些消息另存在 {path}",
  "on that broker's host, list them with `{command}`, then use `--dismiss` to accept the loss":
    "在该 Broker 的主机上用 `{command}` 列出这些消息，再用 `--dismiss` 确认放弃",
  "on that broker's host, list them with `{command}`, then use `--replay` to produce them again or `--dismiss` to accept the loss":
    "在该 Broker 的主机上用 `{command}` 列出这些消息，再用 `--replay` 重新写入，或用 `--dismiss` 确认放弃",
  "ZooKeeper has returned to older retention settings of the topic {topic}, as after a restore; the broker keeps the records that only those would delete":
    "ZooKeeper 中主题 {topic} 的保留配置退回到了旧值（例如从备份恢复之后）；只有按旧值才会删除的消息，Broker 会继续保留",
  "put the later settings back with `{command}`; you can lower them afterward. If the backup lacks the topic, first create it again with its old assignment":
    "用 `{command}` 写回较新的配置；之后可以再调低。如果备份中没有该主题，先按原来的副本分配重新创建它",
  "{#count} more directories in {path} hold set-aside records": "{path} 下还有 {#count} 个目录含有另存的消息",
  "`{command}` lists them on that broker's host": "在该 Broker 的主机上执行 `{command}` 可列出这些目录",
  "{partition} has a gap from offset {#first} to {#last}, which consumers skip while this replica leads":
    "{partition} 缺少偏移量 {#first} 到 {#last} 的消息；该副本担任 Leader 期间，消费者会跳过这一段",
  "{partition} has a gap from offset {#first} to {#last}, where reads fail because a segment is missing":
    "{partition} 丢失了日志段，缺少偏移量 {#first} 到 {#last} 的消息，读取这一段会失败",
  "restart this broker while a replica that has these records can lead; if none has them, accept the loss: stop this broker, run `{command}`, and start it":
    "确认有保存着这些消息的副本可以接任 Leader，再重启此 Broker；如果没有这样的副本，可确认放弃这些消息：停止此 Broker，执行 `{command}`，再启动它",
  "restart this broker while a replica that has these records can lead; if none has them, remove the records before offset {#offset} with `{command}`, or wait for retention":
    "确认有保存着这些消息的副本可以接任 Leader，再重启此 Broker；如果没有这样的副本，用 `{command}` 删除偏移量 {#offset} 之前的消息，或等待其过期",
  "the log in {path} has topic id {old}, but the topic's id is {id}":
    "{path} 中分区日志的主题 ID 是 {old}，但该主题的 ID 是 {id}",
  "stop the broker. If a replica without this problem leads, or the topic was deleted and created again, move that directory out of log.dirs. Otherwise ZooKeeper has lost the topic's id: keep the records by setting topic_id to {id} in the directory's partition.metadata. Then start the broker":
    "停止该 Broker。如果 Leader 是一个没有此问题的副本，或者主题曾被删除后重建，请把该目录移出 log.dirs。否则是 ZooKeeper 丢失了主题 ID，请把该目录下 partition.metadata 中的 topic_id 改为 {id}，以保留消息。然后启动 Broker",
  "{#count} more logs in {path} have another topic id": "{path} 下还有 {#count} 个分区日志的主题 ID 不一致",
  'search the broker\'s log for "has topic id"': "在 Broker 日志中搜索 `has topic id`",
  "{path} has logs of partitions that are no longer assigned to this broker: {partitions}":
    "{path} 下有不再分配给此 Broker 的分区日志：{partitions}",
  "they are not served, and may have records that the other replicas lack. If such a partition has no replica left, reassign it to this broker and run an unclean election. To free the space, stop the broker, move those directories out of log.dirs, and start it again":
    "这些日志不对外提供服务，其中可能有其他副本缺少的消息。如果某个分区已没有任何副本，请把它重新分配给此 Broker，再执行 unclean 选举。如需释放空间，请停止该 Broker，把这些目录移出 log.dirs，然后重新启动",
  "{#count} more logs in {path} have a gap or an unreadable segment":
    "{path} 下还有 {#count} 个分区日志存在空洞或无法读取的日志段",
  'search the broker\'s log for "has a gap", and for errors': "在 Broker 日志中搜索 `has a gap` 以及错误信息",

  // Failed queries and missing permissions
  "the controller (broker {#id})": "控制器 Broker {#id}",
  "the log directories of broker {#id}": "Broker {#id} 的日志目录",
  "the consumer groups": "消费组",
  "the consumer lag": "消费积压",
  "`{command}` tests the address of each broker": "执行 `{command}` 可测试各 Broker 的地址",
  "this user lacks the Describe permission on {*resources}, so the output may be incomplete":
    "当前用户没有{*resources}的 Describe 权限，显示的内容可能不完整",
  "the cluster, {*others}": "集群、{*others}",
  "the cluster": "集群",
  "topics, groups": "主题、消费组",
  "topics": "主题",
  "groups": "消费组",
  "an administrator can grant it with `{command}`": "管理员可以用 `{command}` 授权",
};

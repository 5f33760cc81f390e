// Loads each partition directory as Apache's broker does at startup, and prints those that fail. Changes their files.
// Each line of the input has a log start offset, a recovery point and a directory.
import java.io.File;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import kafka.log.UnifiedLog;
import kafka.server.BrokerTopicStats;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogOffsetsListener;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;

public class LoadLogs {
  public static void main(String[] args) {
    var config = new LogConfig(Map.of("index.interval.bytes", "200", "segment.index.bytes", "1200"));
    var scheduler = new KafkaScheduler(1);
    scheduler.startup();
    var stats = new BrokerTopicStats(false);
    int day = 86_400_000;
    for (var input = new Scanner(System.in); input.hasNextLong(); ) {
      long logStart = input.nextLong(), recoveryPoint = input.nextLong();
      var directory = new File(input.nextLine().strip());
      boolean clean = new File(directory.getParentFile(), ".kafka_cleanshutdown").exists();
      try {
        UnifiedLog.apply(directory, config, logStart, recoveryPoint, scheduler, stats, Time.SYSTEM, day,
            new ProducerStateManagerConfig(day, false), day, new LogDirFailureChannel(1), clean, scala.Option.empty(),
            true, new ConcurrentHashMap<>(), false, LogOffsetsListener.NO_OP_OFFSETS_LISTENER);
      } catch (Exception e) {
        System.out.println(directory);
      }
    }
    System.exit(0);
  }
}

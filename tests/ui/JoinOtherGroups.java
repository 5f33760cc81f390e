// Creates the share group "shared", and the streams group "streamed", which commits three records.
// Arguments: BOOTSTRAP TOPIC STATE_DIR.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;

public class JoinOtherGroups {
  public static void main(String[] args) throws Exception {
    var unread = new CountDownLatch(3);
    var topology = new StreamsBuilder();
    topology.stream(args[1], Consumed.with(Serdes.String(), Serdes.String())).foreach((key, value) -> unread.countDown());
    Map<String, Object> config = Map.of("bootstrap.servers", args[0], "group.id", "shared");
    try (var admin = Admin.create(config);
        var consumer = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        var streams = new KafkaStreams(topology.build(), new StreamsConfig(Map.of(
            "bootstrap.servers", args[0], "application.id", "streamed", "group.protocol", "streams", "state.dir", args[2])))) {
      streams.start();
      consumer.subscribe(List.of(args[1]));
      while (admin.listGroups().all().get().size() < 2) consumer.poll(Duration.ofMillis(100));
      unread.await();
    }
  }
}

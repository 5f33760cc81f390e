// Produces increasing numbers with Java's idempotent producer until its input ends. Each record is a batch of its own,
// and five in a row go to the same partition, so that several of its batches are in flight.
// Arguments: bootstrap servers, topic, partitions, milliseconds between two bursts.
// Prints "PARTITION OFFSET VALUE" for each acknowledgment, with -1 for an unknown offset, or "failed VALUE ERROR".
import java.io.OutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class PipelinedProducer {
  static final int BURST = 5;

  public static void main(String[] args) throws InterruptedException {
    Map<String, Object> config = new HashMap<>();
    config.put("bootstrap.servers", args[0]);
    config.put("enable.idempotence", true);
    config.put("acks", "all");
    config.put("max.in.flight.requests.per.connection", BURST);
    config.put("batch.size", 0);
    config.put("delivery.timeout.ms", 900000);
    config.put("max.block.ms", 900000);
    config.put("reconnect.backoff.max.ms", 300);
    config.put("metadata.max.age.ms", 1000);
    int partitions = Integer.parseInt(args[2]);
    FutureTask<Long> input = new FutureTask<>(() -> System.in.transferTo(OutputStream.nullOutputStream()));
    new Thread(input).start();
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; !input.isDone(); i++) {
        String value = Integer.toString(i);
        producer.send(new ProducerRecord<>(args[1], i / BURST % partitions, null, value), (record, error) ->
            System.out.println(error == null ? record.partition() + " " + record.offset() + " " + value : "failed " + value + " " + error));
        if (i % BURST == BURST - 1) Thread.sleep(Long.parseLong(args[3]));
      }
    } catch (RuntimeException e) {
      e.printStackTrace();
      System.exit(1); // the other thread would keep the JVM alive
    }
  }
}

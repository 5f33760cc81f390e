// For each client properties file, produces a record and consumes it in a group. Prints the value or the exception's
// class name. Arguments: topic, files.
import java.io.File;
import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Logins {
  static String roundTrip(String topic, File file) throws Exception {
    Properties config = new Properties();
    config.load(new FileReader(file));
    long offset;
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      offset = producer.send(new ProducerRecord<>(topic, file.getName())).get().offset();
    } catch (ExecutionException e) {
      return e.getCause().getClass().getSimpleName();
    }
    config.put("group.id", file.getName());
    config.put("auto.offset.reset", "earliest");
    config.put("fetch.max.wait.ms", "20");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (true) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          if (record.offset() == offset) return record.value();
        }
      }
    }
  }

  public static void main(String[] args) throws Exception {
    for (int i = 1; i < args.length; i++) System.out.println(roundTrip(args[0], new File(args[i])));
  }
}

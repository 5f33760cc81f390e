// Starts an image with one of the Kafka modules of Testcontainers for Java, produces a record and consumes it in a group.
// usage: Main IMAGE apache|confluent|zookeeper|kraft...
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

public class Main {
  static void produceAndConsume(String servers) throws Exception {
    try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", servers), new StringSerializer(),
        new StringSerializer())) {
      producer.send(new ProducerRecord<>("greetings", "hello")).get();
    }
    Map<String, Object> config = Map.of("bootstrap.servers", servers, "group.id", "readers", "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("greetings"));
      ConsumerRecords<String, String> records;
      do {
        records = consumer.poll(Duration.ofSeconds(1));
      } while (records.isEmpty());
      consumer.commitSync();
      System.out.println("consumed " + records.iterator().next().value());
    }
  }

  @SuppressWarnings("deprecation")
  public static void main(String[] args) throws Exception {
    var asApache = DockerImageName.parse(args[0]).asCompatibleSubstituteFor("apache/kafka");
    var asConfluent = DockerImageName.parse(args[0]).asCompatibleSubstituteFor("confluentinc/cp-kafka");
    for (String module : List.of(args).subList(1, args.length)) {
      switch (module) {
        case "apache" -> {
          try (var kafka = new KafkaContainer(asApache)) {
            kafka.start();
            produceAndConsume(kafka.getBootstrapServers());
          }
        }
        case "confluent" -> {
          try (var kafka = new ConfluentKafkaContainer(asConfluent)) {
            kafka.start();
            produceAndConsume(kafka.getBootstrapServers());
          }
        }
        case "zookeeper", "kraft" -> {
          try (var kafka = new org.testcontainers.containers.KafkaContainer(asConfluent)) {
            if (module.equals("kraft")) kafka.withKraft();
            kafka.start();
            produceAndConsume(kafka.getBootstrapServers());
          }
        }
        default -> throw new IllegalArgumentException(module);
      }
    }
  }
}

// Copies records between topics, appending "!" to each and committing offsets in the same transaction. Aborts every
// third transaction. Arguments: bootstrap servers, source, target, count.
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class TransactionalCopier {
  public static void main(String[] args) {
    Map<String, Object> reads = new HashMap<>();
    reads.put("bootstrap.servers", args[0]);
    reads.put("group.id", args[1]);
    reads.put("isolation.level", "read_committed");
    reads.put("enable.auto.commit", false);
    reads.put("auto.offset.reset", "earliest");
    reads.put("max.poll.records", 50);
    Map<String, Object> writes = new HashMap<>();
    writes.put("bootstrap.servers", args[0]);
    writes.put("transactional.id", args[1]);
    long count = Long.parseLong(args[3]);
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(reads, new StringDeserializer(), new StringDeserializer());
        KafkaProducer<String, String> producer = new KafkaProducer<>(writes, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      consumer.subscribe(Collections.singleton(args[1]));
      long copied = 0;
      for (int transaction = 1; copied < count; transaction++) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(10));
        if (records.isEmpty()) throw new IllegalStateException("poll timed out after " + copied + " records");
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        producer.beginTransaction();
        for (ConsumerRecord<String, String> record : records) {
          producer.send(new ProducerRecord<>(args[2], record.value() + "!"));
          offsets.put(new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        if (transaction % 3 == 0) {
          producer.abortTransaction();
          Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(offsets.keySet());
          committed.forEach((partition, offset) -> consumer.seek(partition, offset.offset()));
        } else {
          producer.commitTransaction();
          copied += records.count();
        }
      }
    }
  }
}

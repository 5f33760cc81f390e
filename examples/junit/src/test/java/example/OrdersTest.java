package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a producer against a cluster that fails on command. See README.md. */
class OrdersTest {
  @RegisterExtension final KzCluster kz = new KzCluster("--brokers", "3", "--topic", "orders:1");

  @Test
  void ordersAreStoredOnceDespiteFailures() throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", kz.bootstrapServers());
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      assertEquals(0, placeOrder(producer, "tea"));

      // The broker stores the next order, but the producer gets no response and sends it again.
      var rule = kz.post("faults", Map.of("api", "produce", "topic", "orders", "drop_response", true, "times", 1));
      placeOrder(producer, "milk");
      kz.get("wait-fault?id=" + KzCluster.field(rule, "id"));

      kz.post("servers", Map.of("action", "restart", "server", "leader:orders-0"));
      assertEquals(2, placeOrder(producer, "sugar"));
    }
  }

  /** The code under test. Returns the offset of the order. */
  private static long placeOrder(Producer<String, String> producer, String order) throws Exception {
    return producer.send(new ProducerRecord<>("orders", order)).get().offset();
  }
}

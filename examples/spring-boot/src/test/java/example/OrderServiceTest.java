package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Tests the application against a cluster that fails on command. See README.md. */
@SpringBootTest
class OrderServiceTest {
  @RegisterExtension static final KzCluster kz = new KzCluster("--brokers", "3");

  @DynamicPropertySource
  static void useCluster(DynamicPropertyRegistry properties) {
    properties.add("spring.kafka.bootstrap-servers", kz::bootstrapServers);
  }

  @Autowired KafkaTemplate<String, String> kafka;
  @Autowired ConsumerFactory<String, String> consumers;

  /** The tests share the cluster, so a broker that one of them has killed would stay down for the next. */
  @AfterEach
  void restoreCluster() throws Exception {
    for (var broker : List.of("0", "1", "2")) kz.post("servers", Map.of("action", "start", "server", broker));
    kz.get("wait-stable");
  }

  @Test
  @Timeout(120)
  void eachOrderGetsOneInvoiceDespiteABrokerFailure() throws Exception {
    placeOrder("tea");
    kz.get("wait-group?group=order-service&lag=0");

    kz.post("servers", Map.of("action", "kill", "server", "leader:invoices-0"));
    placeOrder("milk");
    kz.get("wait-group?group=order-service&lag=0");

    assertEquals(List.of("invoice tea", "invoice milk"), readInvoices(2));
  }

  private void placeOrder(String order) {
    kafka.executeInTransaction(transaction -> transaction.send("orders", 0, null, order));
  }

  /** Returns at least this number of committed invoices. */
  private List<String> readInvoices(int count) {
    var invoices = new ArrayList<String>();
    try (var consumer = consumers.createConsumer("test", "-test")) {
      consumer.assign(List.of(new TopicPartition("invoices", 0)));
      while (invoices.size() < count) consumer.poll(Duration.ofMillis(100)).forEach(r -> invoices.add(r.value()));
    }
    return invoices;
  }
}

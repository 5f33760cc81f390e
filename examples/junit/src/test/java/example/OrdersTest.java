package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a producer against a cluster that fails on command. See README.md. */
class OrdersTest {
  private static final String API = System.getenv().getOrDefault("DEV_API_URL", "http://127.0.0.1:9099/api/dev");
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final ObjectMapper JSON = new ObjectMapper();

  @Test
  void ordersAreStoredOnceDespiteFailures() throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", get("status").get("bootstrap_servers").asText());
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      long first = placeOrder(producer, "tea");

      // The broker stores the next order, but the producer gets no response and sends it again.
      var rule = post("faults", Map.of("api", "produce", "topic", "orders", "drop_response", true, "times", 1));
      placeOrder(producer, "milk");
      get("wait-fault?id=" + rule.at("/fault/id"));

      post("servers", Map.of("action", "restart", "server", "leader:orders-0"));
      assertEquals(first + 2, placeOrder(producer, "sugar"));
    }
  }

  @AfterEach
  void removeFaults() throws Exception {
    post("remove-faults", Map.of());
  }

  /** The code under test. Returns the offset of the order. */
  private static long placeOrder(Producer<String, String> producer, String order) throws Exception {
    return producer.send(new ProducerRecord<>("orders", order)).get().offset();
  }

  private static JsonNode get(String operation) throws Exception {
    return send(operation, HttpRequest.newBuilder());
  }

  private static JsonNode post(String operation, Map<String, Object> fields) throws Exception {
    var body = HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(fields));
    return send(operation, HttpRequest.newBuilder().header("Content-Type", "application/json").POST(body));
  }

  private static JsonNode send(String operation, HttpRequest.Builder request) throws Exception {
    request.uri(URI.create(API + "/" + operation));
    var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response.body());
    return JSON.readTree(response.body());
  }
}

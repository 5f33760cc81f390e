import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java producer of kzlib/scenarios/dev_faults.py, which describes the arguments and the commands. */
public class LineProducer {
  public static void main(String[] args) throws Exception {
    var config = new Properties();
    config.put("bootstrap.servers", args[0]);
    config.put("enable.idempotence", !args[1].equals("plain"));
    config.put("max.block.ms", "600000");
    boolean transactional = args[1].equals("transactional");
    if (transactional) {
      config.put("transactional.id", "shop");
      config.put("transaction.timeout.ms", "600000");
      config.put("request.timeout.ms", "3000");
    }
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    if (transactional) producer.initTransactions();
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String line = lines.nextLine();
      switch (line) {
        case "begin" -> producer.beginTransaction();
        case "commit" -> producer.commitTransaction();
        default -> producer.send(new ProducerRecord<>("orders", line)).get();
      }
      System.out.println("done");
    }
  }
}

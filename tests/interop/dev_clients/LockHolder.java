import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;

/** Connects to the servers in its argument. Reads the commands "lock" and "await-loss", and prints "done" after each. */
public class LockHolder {
  public static void main(String[] args) throws Exception {
    var client = CuratorFrameworkFactory.newClient(args[0], new RetryForever(100));
    var lost = new CountDownLatch(1);
    client.getConnectionStateListenable().addListener((source, state) -> {
      if (state == ConnectionState.LOST) lost.countDown();
    });
    client.start();
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      if (lines.nextLine().equals("lock")) {
        new InterProcessMutex(client, "/lock").acquire();
      } else {
        lost.await();
      }
      System.out.println("done");
    }
  }
}

// Runs Curator's recipes against an ensemble. Each step prints "ok NAME", and the first failure ends the run.
// After printing "kill the leader", the program waits for a line on stdin.
// usage: java -cp LIBS CuratorRecipes.java CONNECT-STRING
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.api.transaction.*;
import org.apache.curator.framework.recipes.atomic.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.recipes.nodes.*;
import org.apache.curator.framework.recipes.queue.*;
import org.apache.curator.framework.recipes.shared.*;
import org.apache.curator.framework.recipes.watch.*;
import org.apache.curator.retry.*;
import org.apache.curator.x.discovery.*;
import org.apache.zookeeper.*;

public class CuratorRecipes {
  interface Step { void run() throws Exception; }
  static String connect;
  static List<CuratorFramework> clients = new ArrayList<>();

  static CuratorFramework client() {
    CuratorFramework c = CuratorFrameworkFactory.builder().connectString(connect).sessionTimeoutMs(20000).connectionTimeoutMs(10000)
        .retryPolicy(new RetryForever(50)).build();
    c.start();
    clients.add(c);
    return c;
  }
  static void check(boolean what, String name) { if (!what) throw new AssertionError(name); }
  static void await(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!condition.call()) {
      check(System.nanoTime() < deadline, "timed out after 60 s waiting for: " + what);
      Thread.sleep(5);
    }
  }
  static void step(String name, Step s) throws Exception { s.run(); System.out.println("ok " + name); }
  static byte[] b(String s) { return s.getBytes(); }

  /** Four workers enter a critical section repeatedly. At most `allowed` may be inside at a time. */
  static void exclusive(int allowed, Callable<AutoCloseable> enter) throws Exception {
    AtomicInteger inside = new AtomicInteger(), entered = new AtomicInteger();
    ExecutorService pool = Executors.newFixedThreadPool(4);
    List<Future<?>> all = new ArrayList<>();
    for (int i = 0; i < 4; i++) all.add(pool.submit(() -> {
      for (int n = 0; n < 10; n++) {
        try (AutoCloseable held = enter.call()) {
          check(inside.incrementAndGet() <= allowed, "too many inside");
          entered.incrementAndGet();
          inside.decrementAndGet();
        }
      }
      return null;
    }));
    for (Future<?> f : all) f.get(60, TimeUnit.SECONDS);
    pool.shutdown();
    check(entered.get() == 40, "all entered");
  }

  // A client's server may lag behind the others. It has caught up when it answers a write.
  static void catchUp(CuratorFramework client) throws Exception {
    client.setData().forPath("/", new byte[0]);
  }

  public static void main(String[] args) throws Exception {
    connect = args[0];
    CuratorFramework a = client(), other = client();

    step("containers and ttl", () -> {
      a.create().creatingParentContainersIfNeeded().forPath("/cont/ainer/leaf", b("x"));
      a.create().withTtl(100).withMode(CreateMode.PERSISTENT_WITH_TTL).forPath("/ttl", b("x"));
      a.create().withTtl(100).withMode(CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL).forPath("/ttl-", b("x"));
      a.delete().forPath("/cont/ainer/leaf");
      await("both containers and the TTL znodes to be deleted", () -> a.checkExists().forPath("/cont") == null
          && a.getChildren().forPath("/").stream().noneMatch(n -> n.startsWith("ttl")));
    });
    step("transaction", () -> {
      List<CuratorTransactionResult> done = a.transaction().forOperations(a.transactionOp().create().forPath("/t", b("1")),
          a.transactionOp().setData().withVersion(0).forPath("/t", b("2")), a.transactionOp().check().withVersion(1).forPath("/t"),
          a.transactionOp().create().withMode(CreateMode.PERSISTENT_SEQUENTIAL).forPath("/t/s-"));
      check(done.size() == 4 && done.get(3).getResultPath().equals("/t/s-0000000000"), "results");
      try {
        a.transaction().forOperations(a.transactionOp().delete().forPath("/t/s-0000000000"), a.transactionOp().delete().forPath("/none"));
        check(false, "must fail");
      } catch (KeeperException.NoNodeException e) {
        check(e.getResults().size() == 2, "per-operation results");
      }
      catchUp(other);
      check(other.getChildren().forPath("/t").size() == 1, "the failed transaction changed nothing");
      a.delete().guaranteed().deletingChildrenIfNeeded().forPath("/t");
    });
    step("mutex", () -> exclusive(1, () -> {
      InterProcessMutex m = new InterProcessMutex(ThreadLocalRandom.current().nextBoolean() ? a : other, "/mutex");
      m.acquire();
      return m::release;
    }));
    step("read-write lock", () -> {
      InterProcessReadWriteLock x = new InterProcessReadWriteLock(a, "/rw"), y = new InterProcessReadWriteLock(other, "/rw");
      x.readLock().acquire();
      check(y.readLock().acquire(60, TimeUnit.SECONDS), "two readers");
      check(!new InterProcessReadWriteLock(other, "/rw").writeLock().acquire(50, TimeUnit.MILLISECONDS), "readers exclude a writer");
      x.readLock().release();
      y.readLock().release();
      check(y.writeLock().acquire(60, TimeUnit.SECONDS), "a writer");
      y.writeLock().release();
    });
    step("semaphore", () -> {
      InterProcessSemaphoreV2 s = new InterProcessSemaphoreV2(a, "/sem", 2);
      exclusive(2, () -> { Lease l = s.acquire(); return () -> s.returnLease(l); });
    });
    step("leader latch", () -> {
      List<LeaderLatch> latches = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        latches.add(new LeaderLatch(i == 0 ? a : other, "/latch", "id" + i));
        latches.get(i).start();
      }
      while (!latches.isEmpty()) {
        await("one leads", () -> latches.stream().filter(LeaderLatch::hasLeadership).count() == 1);
        LeaderLatch leader = latches.stream().filter(LeaderLatch::hasLeadership).findFirst().get();
        check(latches.get(0).getLeader().getId().equals(leader.getId()), "leader id");
        latches.remove(leader);
        leader.close();
      }
    });
    step("leader selector", () -> {
      AtomicInteger now = new AtomicInteger(), turns = new AtomicInteger();
      List<LeaderSelector> all = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        all.add(new LeaderSelector(i == 0 ? a : other, "/selector", new LeaderSelectorListenerAdapter() {
          public void takeLeadership(CuratorFramework c) {
            check(now.incrementAndGet() == 1, "one at a time");
            now.decrementAndGet();
            turns.incrementAndGet();
          }
        }));
        all.get(i).autoRequeue();
        all.get(i).start();
      }
      await("turns", () -> turns.get() > 20);
      for (LeaderSelector s : all) s.close();
    });
    step("persistent watcher", () -> {
      Queue<String> seen = new ConcurrentLinkedQueue<>();
      PersistentWatcher w = new PersistentWatcher(a, "/watched", true);
      w.getListenable().addListener(e -> seen.add(e.getType() + " " + e.getPath()));
      CountDownLatch ready = new CountDownLatch(1);
      w.getResetListenable().addListener(ready::countDown);
      w.start();
      check(ready.await(60, TimeUnit.SECONDS), "watcher registered");
      other.create().forPath("/watched", b("1"));
      other.create().forPath("/watched/child", b("1"));
      other.setData().forPath("/watched/child", b("2"));
      other.setData().forPath("/watched/child", b("3"));
      other.delete().deletingChildrenIfNeeded().forPath("/watched");
      List<String> expected = List.of("NodeCreated /watched", "NodeCreated /watched/child", "NodeDataChanged /watched/child",
          "NodeDataChanged /watched/child", "NodeDeleted /watched/child", "NodeDeleted /watched");
      await("all events", () -> seen.size() >= expected.size());
      check(new ArrayList<>(seen).equals(expected), "events: " + seen);
      w.close();
    });
    step("caches", () -> {
      other.create().forPath("/cached", b("0"));
      // Use a separate connection: before 3.9, a server drops a persistent watch when the same client sets a standard
      // watch on that path.
      CuratorCache cache = CuratorCache.build(client(), "/cached");
      TreeCache tree = new TreeCache(a, "/cached");
      PathChildrenCache children = new PathChildrenCache(a, "/cached", true);
      cache.start();
      tree.start();
      children.start(PathChildrenCache.StartMode.BUILD_INITIAL_CACHE);
      for (int i = 0; i < 50; i++) other.create().forPath("/cached/" + i, b("v" + i));
      other.setData().forPath("/cached/7", b("new"));
      for (int i = 20; i < 50; i++) other.delete().forPath("/cached/" + i);
      await("the caches agree", () -> cache.size() == 21 && children.getCurrentData().size() == 20
          && Arrays.equals(cache.get("/cached/7").map(ChildData::getData).orElse(null), b("new"))
          && tree.getCurrentChildren("/cached") != null && tree.getCurrentChildren("/cached").size() == 20);
      cache.close();
      tree.close();
      children.close();
    });
    step("counters", () -> {
      DistributedAtomicLong n = new DistributedAtomicLong(a, "/long", new RetryNTimes(100, 1));
      DistributedAtomicLong m = new DistributedAtomicLong(other, "/long", new RetryNTimes(100, 1));
      Thread t = new Thread(() -> { try { for (int i = 0; i < 100; i++) while (!m.increment().succeeded()) { } } catch (Exception e) { } });
      t.start();
      for (int i = 0; i < 100; i++) while (!n.increment().succeeded()) { }
      t.join();
      await("200", () -> n.get().postValue() == 200);  // the other client's server may be ahead of this one
      SharedCount one = new SharedCount(a, "/shared", 0), two = new SharedCount(other, "/shared", 0);
      one.start();
      two.start();
      one.setCount(5);
      await("the other sees it", () -> two.getCount() == 5);
      one.close();
      two.close();
    });
    step("double barrier", () -> {
      ExecutorService pool = Executors.newFixedThreadPool(3);
      AtomicInteger in = new AtomicInteger();
      List<Future<?>> all = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        DistributedDoubleBarrier barrier = new DistributedDoubleBarrier(i == 0 ? a : other, "/barrier", 3);
        all.add(pool.submit(() -> {
          in.incrementAndGet();
          check(barrier.enter(60, TimeUnit.SECONDS), "entered");
          check(in.get() == 3, "all at once");
          check(barrier.leave(60, TimeUnit.SECONDS), "left");
          return null;
        }));
      }
      for (Future<?> f : all) f.get(60, TimeUnit.SECONDS);
      pool.shutdown();
    });
    step("persistent nodes and members", () -> {
      PersistentNode node = new PersistentNode(a, CreateMode.EPHEMERAL, false, "/persistent", b("here"));
      node.start();
      check(node.waitForInitialCreate(60, TimeUnit.SECONDS), "created");
      other.delete().forPath("/persistent");
      await("the znode to be recreated", () -> other.checkExists().forPath("/persistent") != null);
      node.close();
      PersistentTtlNode ttl = new PersistentTtlNode(a, "/kept", 400, b("x"));
      ttl.start();
      check(ttl.waitForInitialCreate(60, TimeUnit.SECONDS), "created");
      catchUp(other);
      long mzxid = other.checkExists().forPath("/kept").getMzxid();
      await("touched", () -> other.getChildren().forPath("/kept").size() == 1
          && other.checkExists().forPath("/kept/touch") != null && other.checkExists().forPath("/kept/touch").getVersion() > 1);
      ttl.close();
      await("gone", () -> other.checkExists().forPath("/kept") == null);
      GroupMember one = new GroupMember(a, "/group", "one"), two = new GroupMember(other, "/group", "two");
      one.start();
      two.start();
      await("both members to see each other", () -> one.getCurrentMembers().keySet().equals(Set.of("one", "two")) && two.getCurrentMembers().size() == 2);
      one.close();
      await("one is left", () -> two.getCurrentMembers().size() == 1);
      two.close();
    });
    step("service discovery", () -> {
      ServiceDiscovery<Void> d = ServiceDiscoveryBuilder.builder(Void.class).client(a).basePath("/services").build();
      d.start();
      ServiceInstance<Void> me = ServiceInstance.<Void>builder().name("web").address("127.0.0.1").port(80).build();
      d.registerService(me);
      ServiceDiscovery<Void> finder = ServiceDiscoveryBuilder.builder(Void.class).client(other).basePath("/services").build();
      finder.start();
      await("found", () -> finder.queryForInstances("web").size() == 1);
      d.close();
      await("gone", () -> finder.queryForInstances("web").isEmpty());
      finder.close();
    });
    step("lost session", () -> {
      CuratorFramework c = client();
      AtomicReference<Object> state = new AtomicReference<>();
      c.getConnectionStateListenable().addListener((x, s) -> state.set(s));
      c.create().withMode(CreateMode.EPHEMERAL).forPath("/mine");
      ZooKeeper zk = c.getZookeeperClient().getZooKeeper();
      ZooKeeper copy = new ZooKeeper(connect, 20000, e -> { }, zk.getSessionId(), zk.getSessionPasswd());
      await("taken over", () -> copy.getState() == ZooKeeper.States.CONNECTED);
      copy.close();
      await("the ephemeral znode to be deleted", () -> other.checkExists().forPath("/mine") == null);
      c.create().withMode(CreateMode.EPHEMERAL).forPath("/mine");
    });
    step("a lock outlives the leader", () -> {
      InterProcessMutex held = new InterProcessMutex(a, "/held"), wanted = new InterProcessMutex(other, "/held");
      held.acquire();
      String node = a.getChildren().forPath("/held").get(0);
      long session = a.checkExists().forPath("/held/" + node).getEphemeralOwner();
      System.out.println("kill the leader");
      System.in.read();
      check(!wanted.acquire(500, TimeUnit.MILLISECONDS), "still held");
      check(a.checkExists().forPath("/held/" + node).getEphemeralOwner() == session, "the same session");
      held.release();
      check(wanted.acquire(60, TimeUnit.SECONDS), "free");
      wanted.release();
    });
    for (CuratorFramework c : clients) c.close();
    System.exit(0);
  }
}

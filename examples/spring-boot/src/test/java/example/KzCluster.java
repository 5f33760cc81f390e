package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;

import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that runs a Kafka cluster, and prints the end of the servers' log if a test fails. It runs $KZ, or
 * else the kz on the PATH. Copy this file into your project; it needs only JUnit 5 or later.
 *
 * <pre>{@code @RegisterExtension final KzCluster kz = new KzCluster("--brokers", "3");}</pre>
 *
 * <p>In an instance field, it gives each test its own cluster. In a static field, the tests share one, which runs
 * until the JVM exits, because Spring keeps an application running and reuses it for other test classes.
 * Without {@code @RegisterExtension}, call {@link #start} and {@link #close}.
 */
@SuppressWarnings("deprecation") // JUnit before 5.13 closes only a CloseableResource.
public final class KzCluster
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AutoCloseable,
        ExtensionContext.Store.CloseableResource {
  private static final int LOG_LINES_SHOWN = 50;
  private static final HttpClient HTTP = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();

  private final List<String> command = new ArrayList<>();
  private final ByteArrayOutputStream logged = new ByteArrayOutputStream();
  private Process process; // null unless the cluster is running
  private String ready;
  private InputStream log;
  private boolean shared;

  /** Takes the options of `kz dev`. */
  public KzCluster(String... options) {
    command.addAll(List.of(System.getenv().getOrDefault("KZ", "kz"), "dev", "--ephemeral"));
    command.addAll(List.of(options));
  }

  /** Starts the cluster unless it is running, and returns when it is ready. */
  public synchronized KzCluster start() {
    if (process != null) return this;

    // kz exits when its standard input closes, even if this JVM is killed.
    var builder = new ProcessBuilder(command);
    builder.environment().keySet().retainAll(List.of("PATH", "TMPDIR"));
    try {
      Process started = builder.start();
      ready = started.inputReader(UTF_8).readLine();
      if (ready == null) {
        throw new IOException("kz did not start: " + new String(started.getErrorStream().readAllBytes(), UTF_8));
      }
      log = new FileInputStream(field(ready, "log_file"));
      logged.reset();
      process = started;
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Ends the cluster and deletes its data. A second call does nothing. */
  @Override
  public synchronized void close() throws IOException, InterruptedException {
    if (process == null) return;

    Process ending = process;
    process = null;
    log.close();
    ending.getOutputStream().close();
    if (!ending.waitFor(10, SECONDS)) ending.destroyForcibly();
  }

  /** Starts the cluster if necessary, so that Spring can call this before JUnit calls the extension. */
  public String bootstrapServers() {
    return field(start().ready, "bootstrap_servers");
  }

  /** Calls the HTTP API, as in {@code get("wait-group?group=billing")}. Returns JSON, or throws if it fails. */
  public String get(String operation) throws IOException, InterruptedException {
    return send(operation, HttpRequest.newBuilder());
  }

  /** Calls the HTTP API, as in {@code post("evict", Map.of("group", "billing"))}. Returns JSON, or throws if it fails. */
  public String post(String operation, Map<String, ?> fields) throws IOException, InterruptedException {
    String json =
        fields.entrySet().stream().map(f -> toJson(f.getKey()) + ":" + toJson(f.getValue())).collect(joining(",", "{", "}"));
    var body = HttpRequest.BodyPublishers.ofString(json);
    return send(operation, HttpRequest.newBuilder().header("Content-Type", "application/json").POST(body));
  }

  /** Returns the first string, number or boolean with this name, at any depth of a response. */
  public static String field(String json, String name) {
    var match = Pattern.compile("\"" + Pattern.quote(name) + "\":(?:\"((?:[^\"\\\\]|\\\\.)*+)\"|([\\w.-]+))").matcher(json);
    if (!match.find()) throw new IllegalArgumentException("There is no field " + name + " in " + json);
    return match.group(1) != null ? match.group(1).replaceAll("\\\\([\"\\\\])", "$1") : match.group(2);
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    shared = true;
    start();
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    start();
    // JUnit closes a store after all callbacks, so the cluster outlives an application that another extension stops.
    if (!shared) context.getStore(ExtensionContext.Namespace.GLOBAL).put(this, this);
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) throws IOException {
    if (process == null || context.getExecutionException().isEmpty()) return;

    log.transferTo(logged);
    logged.write(process.getErrorStream().readNBytes(process.getErrorStream().available()));
    // Keeps warnings, errors, verbs and leader changes.
    List<String> lines =
        logged.toString(UTF_8).lines().filter(line -> !line.contains("] INFO ") || line.endsWith("(kz.dev)")).toList();
    System.err.println("The servers' log ends with:");
    lines.stream().skip(Math.max(0, lines.size() - LOG_LINES_SHOWN)).forEach(System.err::println);
  }

  private String send(String operation, HttpRequest.Builder request) throws IOException, InterruptedException {
    request.uri(URI.create(field(start().ready, "api_url") + "/" + operation));
    request.header("Authorization", "Bearer " + field(ready, "api_token"));
    var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) throw new IOException(operation + " failed: " + response.body());
    return response.body();
  }

  private static String toJson(Object value) {
    if (value instanceof Number || value instanceof Boolean) return value.toString();
    return '"' + value.toString().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}

// Registers itself, discovers a service, follows a key and leads under a lock.
// docs/build/languages.md explains it.
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.sun.net.httpserver.HttpServer;
import org.kiwiproject.consul.Consul;
import org.kiwiproject.consul.ConsulException;
import org.kiwiproject.consul.async.ConsulResponseCallback;
import org.kiwiproject.consul.model.ConsulResponse;
import org.kiwiproject.consul.model.agent.ImmutableRegCheck;
import org.kiwiproject.consul.model.agent.ImmutableRegistration;
import org.kiwiproject.consul.model.health.ServiceHealth;
import org.kiwiproject.consul.model.kv.Value;
import org.kiwiproject.consul.model.session.ImmutableSession;
import org.kiwiproject.consul.option.ImmutablePutOptions;
import org.kiwiproject.consul.option.QueryOptions;

static final String LOCK_KEY = "shop/leader";
// Marks the key as a lock for Consul's other clients.
static final long LOCK_FLAGS = 3304740253564472344L;
static final String TTL = "15s";
// Time to lead after a renewal. It must be shorter than the session's TTL and its lock delay.
static final long LEASE_NANOS = SECONDS.toNanos(10);

final Consul consul = connect();
final Map<String, String> state = new ConcurrentHashMap<>();
final CountDownLatch stopping = new CountDownLatch(1);
final CountDownLatch resigning = new CountDownLatch(1);
volatile long leadUntil = System.nanoTime();
String id;
String session;
boolean registered;

void main(String[] args) throws Exception {
    if (args.length != 1) {
        System.err.println("usage: Shop PORT");
        System.exit(1);
    }
    int port = Integer.parseInt(args[0]);
    id = "shop-" + port;
    var server = HttpServer.create(new InetSocketAddress(port), 0, "/", exchange -> {
        try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(state.getOrDefault("config", "none").getBytes(UTF_8));
        }
    });
    server.start();

    // After a signal, the JVM exits as soon as this hook returns.
    var stopped = new CompletableFuture<Void>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
        stopping.countDown();
        stopped.join();
    }));

    Thread.startVirtualThread(() -> watch(stopping, 60, this::readConfig));
    Thread.startVirtualThread(() -> watch(stopping, 60, this::readPrices));
    var registration = Thread.startVirtualThread(() -> register(port));
    var election = Thread.startVirtualThread(this::campaign);
    try {
        work();
    } finally {
        // The lock is released only after the work has stopped.
        stopping.countDown();
        resigning.countDown();
        registration.join();
        election.join();
        server.stop(0);
        stopped.complete(null);
    }
}

static Consul connect() {
    var address = System.getenv().getOrDefault("CONSUL_HTTP_ADDR", "127.0.0.1:8500");
    var scheme = System.getenv().getOrDefault("CONSUL_HTTP_SSL", "").matches("(?i)true|t|1") ? "https://" : "http://";
    // "http://" does not turn off the TLS that CONSUL_HTTP_SSL asks for.
    var url = address.contains("://") ? address.replaceFirst("(?i)^http://", scheme) : scheme + address;
    // A token from a file may end in a newline, whose error would quote it in the log.
    var token = System.getenv().getOrDefault("CONSUL_HTTP_TOKEN", "").strip();
    return Consul.builder()
            .withUrl(url)
            .withTokenAuth(token)
            .withReadTimeoutMillis(5000)
            .build();
}

/** Stores a value, and prints it if it has changed. */
void update(String name, String text) {
    var value = text.isEmpty() ? "none" : text;
    if (!value.equals(state.put(name, value))) {
        IO.println(id + " " + name + " " + value);
    }
}

BigInteger readConfig(QueryOptions options) {
    var response = readKey("shop/config", options);
    update("config", response.getResponse().flatMap(Value::getValueAsString).orElse(""));
    return response.getIndex();
}

BigInteger readPrices(QueryOptions options) {
    var response = consul.healthClient().getHealthyServiceInstances("prices", options);
    var addresses = response.getResponse().stream().map(this::addressOf).sorted().toList();
    update("prices", String.join(" ", addresses));
    return response.getIndex();
}

String addressOf(ServiceHealth entry) {
    var host = entry.getService().getAddress();
    return (host.isEmpty() ? entry.getNode().getAddress() : host) + ":" + entry.getService().getPort();
}

/** Reads through a callback, because the synchronous methods return no index for a missing key. */
ConsulResponse<Optional<Value>> readKey(String key, QueryOptions options) {
    var result = new CompletableFuture<ConsulResponse<Optional<Value>>>();
    consul.keyValueClient().getValue(key, options, new ConsulResponseCallback<>() {
        @Override
        public void onComplete(ConsulResponse<Optional<Value>> response) {
            result.complete(response);
        }

        @Override
        public void onFailure(Throwable error) {
            result.completeExceptionally(error);
        }
    });
    return result.join();
}

/** Keeps the instance registered and its check passing until it stops. */
void register(int port) {
    var agent = consul.agentClient();
    var check = ImmutableRegCheck.builder().ttl(TTL).deregisterCriticalServiceAfter("10m").build();
    var service = ImmutableRegistration.builder().id(id).name("shop").port(port).check(check).build();
    repeat(stopping, 5000, () -> {
        if (!registered) {
            agent.register(service);
            IO.println(id + " registered");
        }
        // Stays false if pass throws.
        registered = false;
        agent.pass(id);
        registered = true;
    });

    attempt(() -> {
        agent.deregister(id);
        IO.println(id + " deregistered");
    });
}

/** Competes for the lock until it resigns, and extends leadUntil while it holds the lock. */
void campaign() {
    watch(resigning, 3, this::holdLock);
    if (session == null) {
        return;
    }
    attempt(() -> {
        // Without the release, the next leader would wait for the lock delay.
        var release = ImmutablePutOptions.builder().release(session).build();
        consul.keyValueClient().putValue(LOCK_KEY, id, LOCK_FLAGS, release);
        consul.sessionClient().destroySession(session);
    });
}

BigInteger holdLock(QueryOptions options) {
    var sessions = consul.sessionClient();
    if (session == null) {
        var request = ImmutableSession.builder().name(id).ttl(TTL).build();
        session = sessions.createSession(request).getId();
    }

    long deadline = System.nanoTime() + LEASE_NANOS;
    try {
        sessions.renewSession(session);
    } catch (ConsulException error) {
        if (error.getCode() == 404) {
            leadUntil = System.nanoTime();
            session = null;
        }
        throw error;
    }

    var response = readKey(LOCK_KEY, options);
    var holder = response.getResponse().flatMap(Value::getSession).orElse("");
    leadUntil = holder.equals(session) ? deadline : System.nanoTime();
    if (holder.isEmpty()) {
        var acquire = ImmutablePutOptions.builder().acquire(session).build();
        consul.keyValueClient().putValue(LOCK_KEY, id, LOCK_FLAGS, acquire);
    }
    return response.getIndex();
}

/** Does one step per second while this instance leads. A step must take less than 5 seconds. */
void work() {
    while (!await(stopping, 100)) {
        if (leads()) {
            IO.println(id + " leading");
            while (leads()) {
                IO.println(id + " working");
                await(stopping, 1000);
            }
            IO.println(id + " stopped leading");
        }
    }
}

boolean leads() {
    return stopping.getCount() > 0 && leadUntil - System.nanoTime() > 0;
}

/** Repeats a blocking query. Starts over after an error, or if the index goes back. */
void watch(CountDownLatch stop, int waitSeconds, Function<QueryOptions, BigInteger> query) {
    var index = new AtomicReference<>(BigInteger.ZERO);
    repeat(stop, 0, () -> {
        var previous = index.getAndSet(BigInteger.ZERO);
        var latest = query.apply(QueryOptions.blockSeconds(waitSeconds, previous).build());
        index.set(latest.compareTo(previous) >= 0 ? latest : BigInteger.ZERO);
    });
}

/** Calls step until stop opens. After errors, backs off from 1 to 8 seconds. */
void repeat(CountDownLatch stop, long intervalMillis, Step step) {
    long backoffMillis = 0;
    do {
        backoffMillis = attempt(step) ? 0 : Math.clamp(2 * backoffMillis, 1000, 8000);
    } while (!await(stop, backoffMillis > 0 ? backoffMillis : intervalMillis));
}

interface Step {
    void run() throws Exception;
}

/** Runs a step, and returns false after logging its error. */
boolean attempt(Step step) {
    try {
        step.run();
        return true;
    } catch (Exception error) {
        System.err.println(error.getCause() == null ? error : error + ": " + error.getCause());
        return false;
    }
}

/** Waits for the latch, and returns true if it is open or the thread is interrupted. */
boolean await(CountDownLatch latch, long millis) {
    try {
        return latch.await(millis, MILLISECONDS);
    } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        return true;
    }
}

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.io.File;
import java.io.FileOutputStream;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs one story with jetcd, and exits with an error if it fails.
 * Usage: Stories STORY URL,URL,...
 */
public final class Stories {
  private static String[] endpoints;

  public static void main(String[] args) {
    endpoints = args[1].split(",");
    // The library's threads would keep the process alive.
    try {
      Client client = connect();
      switch (args[0]) {
        case "keys" -> keys(client.getKVClient());
        case "busy-watch" -> busyWatch(client);
        case "leases" -> leases(client);
        case "locks" -> locks(client);
        case "snapshot" -> snapshot(client);
        default -> throw new IllegalArgumentException("there is no story " + args[0]);
      }
      System.exit(0);
    } catch (Throwable failure) {
      failure.printStackTrace();
      System.exit(1);
    }
  }

  private static Client connect() throws Exception {
    ClientBuilder builder = Client.builder().endpoints(endpoints);
    String folder = System.getenv("STORY_TLS");
    if (folder != null) {
      builder.authority("localhost").sslContext(tls -> tls
          .trustManager(new File(folder, "ca.crt"))
          .keyManager(new File(folder, "tls.crt"), new File(folder, "tls.key")));
    }
    String user = System.getenv("STORY_USER");
    if (user != null) builder.user(bytes(user)).password(bytes(System.getenv("STORY_PASSWORD")));
    return builder.build();
  }

  private static void keys(KV kv) throws Exception {
    kv.put(bytes("java/a"), bytes("1")).get();
    kv.put(bytes("java/b"), bytes("2")).get();
    Cmp isOne = new Cmp(bytes("java/a"), Cmp.Op.EQUAL, CmpTarget.value(bytes("1")));
    Op replace = Op.put(bytes("java/a"), bytes("3"), PutOption.DEFAULT);
    expect("the first swap", kv.txn().If(isOne).Then(replace).commit().get().isSucceeded(), true);
    expect("the second swap", kv.txn().If(isOne).Then(replace).commit().get().isSucceeded(), false);
    var found = kv.get(bytes("java/"), GetOption.builder().isPrefix(true).build()).get().getKvs();
    expect("values", found.stream().map(pair -> pair.getValue().toString(UTF_8)).toList(), List.of("3", "2"));
    expect("deleted", kv.delete(bytes("java/"), DeleteOption.builder().isPrefix(true).build()).get().getDeleted(), 2L);
  }

  /** Eight clients write at once, and a watch has every revision once, and in order. */
  private static void busyWatch(Client client) throws Exception {
    var events = watch(client, "java-busy/");
    var written = new LinkedBlockingQueue<Long>();
    together(8, () -> {
      KV kv = connect().getKVClient();
      for (int at = 0; at < 25; at++) written.add(kv.put(bytes("java-busy/" + at), bytes("1")).get().getHeader().getRevision());
      return null;
    });
    for (long revision : written.stream().sorted().toList()) {
      expect("the next revision", events.poll(30, SECONDS).getKeyValue().getModRevision(), revision);
    }
  }

  private static void leases(Client client) throws Exception {
    var events = watch(client, "java-lease");
    long lease = client.getLeaseClient().grant(3).get().getID();
    client.getKVClient().put(bytes("java-lease"), bytes("1"), PutOption.builder().withLeaseId(lease).build()).get();
    expect("kept", client.getLeaseClient().keepAliveOnce(lease).get().getTTL(), 3L);
    expect("the first event", events.poll(30, SECONDS).getEventType(), WatchEvent.EventType.PUT);
    expect("the lease's end", events.poll(30, SECONDS).getEventType(), WatchEvent.EventType.DELETE);
  }

  private static void locks(Client client) throws Exception {
    var holders = new AtomicInteger();
    together(8, () -> {
      var held = client.getLockClient().lock(bytes("java-lock"), grant(client)).get();
      expect("holders", holders.incrementAndGet(), 1);
      client.getKVClient().put(bytes("java-locked"), bytes("1")).get();
      holders.decrementAndGet();
      return client.getLockClient().unlock(held.getKey()).get();
    });
    var election = client.getElectionClient();
    var first = election.campaign(bytes("java-chair"), grant(client), bytes("one")).get();
    var second = election.campaign(bytes("java-chair"), grant(client), bytes("two"));
    expect("the leader", election.leader(bytes("java-chair")).get().getKv().getValue(), bytes("one"));
    election.resign(first.getLeader()).get();
    second.get();
    expect("the next leader", election.leader(bytes("java-chair")).get().getKv().getValue(), bytes("two"));
  }

  private static void snapshot(Client client) throws Exception {
    try (var file = new FileOutputStream(System.getenv("STORY_SNAPSHOT"))) {
      client.getMaintenanceClient().snapshot(file).get();
    }
  }

  /** The events below a prefix, from now on. */
  private static BlockingQueue<WatchEvent> watch(Client client, String prefix) throws Exception {
    var events = new LinkedBlockingQueue<WatchEvent>();
    long now = client.getKVClient().get(bytes(prefix)).get().getHeader().getRevision();
    var options = WatchOption.builder().isPrefix(true).withRevision(now + 1).build();
    var listener = Watch.listener(response -> events.addAll(response.getEvents()), Throwable::printStackTrace);
    client.getWatchClient().watch(bytes(prefix), options, listener);
    return events;
  }

  private static long grant(Client client) throws Exception {
    return client.getLeaseClient().grant(60).get().getID();
  }

  private static void together(int count, Callable<Object> work) throws Exception {
    for (var result : Executors.newFixedThreadPool(count).invokeAll(Collections.nCopies(count, work))) result.get();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static void expect(String what, Object got, Object wanted) {
    if (!Objects.equals(got, wanted)) throw new AssertionError(what + ": " + got + ", expected " + wanted);
  }
}

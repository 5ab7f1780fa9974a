package dev.mpp.checkpoints;

import static dev.mpp.checkpoints.HostileServer.repeats;
import static dev.mpp.checkpoints.HostileServer.sends;
import static dev.mpp.checkpoints.HostileServer.silence;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.checkpoints.HostileServer.Behaviour;
import dev.mpp.core.reach.CheckpointSpec;
import dev.mpp.core.reach.Profile;
import dev.mpp.core.reach.Verdict;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers that are no good MySQL servers; the good ones are asked in the node's tests. */
@ExtendWith(NoLeftovers.class)
class MySqlProbeTest {
  private static final byte[] GREETING = greeting();

  /** Protocol 10 of a server that knows mysql_native_password. */
  private static byte[] greeting() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(10);
    out.writeBytes("11.4.5-MariaDB\0".getBytes(US_ASCII));
    out.writeBytes(new byte[] {1, 0, 0, 0});
    out.writeBytes("12345678\0".getBytes(US_ASCII));
    out.writeBytes(new byte[] {(byte) 0xff, (byte) 0xf7, 33, 2, 0, (byte) 0xff, (byte) 0x81, 21});
    out.writeBytes(new byte[10]);
    out.writeBytes("123456789012\0".getBytes(US_ASCII));
    out.writeBytes("mysql_native_password\0".getBytes(US_ASCII));
    return out.toByteArray();
  }

  private static void send(Socket socket, int sequence, byte[] payload) throws IOException {
    ByteBuffer packet = ByteBuffer.allocate(4 + payload.length).order(ByteOrder.LITTLE_ENDIAN);
    socket
        .getOutputStream()
        .write(packet.putInt(sequence << 24 | payload.length).put(payload).array());
  }

  private static byte[] receive(Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    byte[] head = in.readNBytes(4);
    return head.length < 4
        ? new byte[0]
        : in.readNBytes((head[0] & 0xff) | (head[1] & 0xff) << 8 | (head[2] & 0xff) << 16);
  }

  private static byte[] error(int code, String text) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(new byte[] {(byte) 0xff, (byte) code, (byte) (code >> 8)});
    out.writeBytes(text.getBytes(US_ASCII));
    return out.toByteArray();
  }

  private static Verdict greet(Behaviour behaviour) throws Exception {
    return Asking.ask(Asking.PATIENT, "mysql", behaviour);
  }

  private static Verdict login(Behaviour behaviour) throws Exception {
    return login(Asking.PATIENT, behaviour);
  }

  private static Verdict login(Duration timeout, Behaviour behaviour) throws Exception {
    try (HostileServer server = new HostileServer(behaviour)) {
      Optional<Password> password =
          Asking.password(sent -> sent.isEmpty() ? "s3cret-word" : null, _ -> {});
      return Asking.ask(timeout, Probes.platform().of(withUser(timeout, server.port()), password));
    }
  }

  private static CheckpointSpec withUser(Duration timeout, int port) {
    return Asking.spec(
        timeout,
        "mysql",
        "127.0.0.1",
        port,
        p ->
            p.withMySql(new Profile.MySql(Optional.of("ro"), "SELECT 1", false, Optional.empty())));
  }

  @Test
  void theGreetingIsAnAnswerAndTheHandshakeIsCompleted() throws Exception {
    BlockingQueue<byte[]> said = new ArrayBlockingQueue<>(4);
    Behaviour denies =
        socket -> {
          send(socket, 0, GREETING);
          said.add(receive(socket));
          send(socket, 2, error(1045, "#28000Access denied"));
        };
    Verdict verdict = greet(denies);
    assertTrue(verdict.ok());
    assertEquals("server version 11.4.5-MariaDB", verdict.message());
    byte[] response = said.poll(5, TimeUnit.SECONDS);
    assertTrue(response != null && new String(response, US_ASCII).contains("mpp-checkpoint\0\0"));
  }

  @Test
  void anotherPluginIsGivenTheEmptyPassword() throws Exception {
    BlockingQueue<byte[]> said = new ArrayBlockingQueue<>(4);
    Behaviour switches =
        socket -> {
          send(socket, 0, GREETING);
          said.add(receive(socket));
          send(socket, 2, "\u00fecaching_sha2_password\0abc".getBytes(ISO_8859_1));
          said.add(receive(socket));
          send(socket, 4, error(1045, "#28000Access denied"));
        };
    assertTrue(greet(switches).ok());
    assertEquals(2, said.size());
    assertEquals(0, said.toArray(byte[][]::new)[1].length);
  }

  @Test
  void aServerThatStallsAfterItsGreetingHasAnswered() throws Exception {
    Verdict verdict =
        greet(
            socket -> {
              send(socket, 0, GREETING);
              silence().serve(socket);
            });
    assertTrue(verdict.ok(), verdict.message());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anErrorInPlaceOfTheGreetingIsAFailureWithItsText(boolean withUser) throws Exception {
    Behaviour full = socket -> send(socket, 0, error(1040, "Too many connections"));
    Verdict verdict = withUser ? login(full) : greet(full);
    assertFalse(verdict.ok());
    assertTrue(verdict.message().contains("Too many connections"), verdict.message());
    assertTrue(verdict.message().contains("1040"), verdict.message());
    Behaviour blocked =
        socket ->
            send(
                socket,
                0,
                error(1129, "#HY000Host '192.0.2.7' is blocked because of many connection errors"));
    assertEquals(
        "error 1129: Host '192.0.2.7' is blocked because of many connection errors",
        greet(blocked).message());
  }

  /** Every way to stall: each is asked with and without an account. */
  @ParameterizedTest
  @ValueSource(strings = {"silence", "drip", "half a greeting", "drip a greeting"})
  void stallingIsBounded(String how) throws Exception {
    Behaviour behaviour =
        switch (how) {
          case "silence" -> silence();
          case "drip" -> repeats(1000, (byte) 10);
          case "half a greeting" -> sends(new byte[] {60, 0, 0, 0, 10, '5', '.'}).then(silence());
          default -> sends(new byte[] {(byte) 200, 0, 0, 0, 10}).then(repeats(20, (byte) '5'));
        };
    assertEquals(Asking.SILENCE, Asking.ask(Asking.HASTY, "mysql", behaviour).message());
    assertEquals(Asking.SILENCE, login(Asking.HASTY, behaviour).message());
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "huge", "zero", "no version", "old", "pours"})
  void garbageIsAFailure(String what) throws Exception {
    Behaviour behaviour =
        switch (what) {
          case "text" -> sends("HTTP/1.1 400 Bad\r\n\r\n");
          case "huge" -> sends(new byte[] {-1, -1, -1, 0, 10, 10, 10});
          case "zero" -> sends(new byte[8]);
          case "no version" -> socket -> send(socket, 0, new byte[] {10, 0});
          case "old" -> socket -> send(socket, 0, new byte[] {9, '3', '.', '2', 0});
          default -> repeats(0, "\u00ff".repeat(65_536).getBytes(ISO_8859_1));
        };
    Verdict verdict = greet(behaviour);
    assertFalse(verdict.ok());
    assertTrue(verdict.message().startsWith("not a MySQL server"), verdict.message());
    assertFalse(login(behaviour).ok());
  }

  @Test
  void hangingUpIsAFailure() throws Exception {
    assertFalse(greet(Socket::close).ok());
    assertFalse(login(Socket::close).ok());
  }

  @Test
  void aServerThatStallsAfterTheLoginIsBounded() throws Exception {
    Behaviour stalls =
        socket -> {
          send(socket, 0, GREETING);
          receive(socket);
          send(socket, 2, new byte[] {0, 0, 0, 2, 0, 0, 0});
          silence().serve(socket);
        };
    assertEquals(Asking.SILENCE, login(Asking.HASTY, stalls).message());
  }

  @Test
  void aDeniedLoginHasThePasswordReadAnewAndIsSaidWithoutIt() throws Exception {
    Behaviour denies =
        socket -> {
          send(socket, 0, GREETING);
          receive(socket);
          send(socket, 2, error(1045, "#28000Access denied for user 'ro'@'localhost'"));
        };
    BlockingQueue<String> calls = new ArrayBlockingQueue<>(8);
    Optional<Password> password =
        Asking.password(
            sent -> {
              calls.add("next after " + sent.size());
              return sent.size() > 1 ? null : "s3cret-word" + sent.size();
            },
            refused -> calls.add("refused " + refused.substring(11)));
    try (HostileServer server = new HostileServer(denies)) {
      Probe probe = Probes.platform().of(withUser(Asking.PATIENT, server.port()), password);
      Verdict verdict = Asking.ask(Asking.PATIENT, probe);
      assertFalse(verdict.ok());
      assertTrue(verdict.message().startsWith("error 1045: Access denied"), verdict.message());
      assertFalse(verdict.message().contains("s3cret"), verdict.message());
      assertFalse(probe.toString().contains("s3cret"));
    }
    assertEquals(
        "[next after 0, refused 0, next after 1, refused 1, next after 2]", calls.toString());
  }

  @Test
  void aPasswordThatCannotBeHadIsAFailureAndOneThatNeverComesIsBounded() throws Exception {
    try (HostileServer server = new HostileServer(silence())) {
      CheckpointSpec spec = withUser(Asking.HASTY, server.port());
      Probes probes = Probes.platform();
      Consumer<String> never = _ -> fail("nothing was refused");
      Asking.Source missing =
          _ -> {
            throw new IOException("no such file");
          };
      assertEquals(
          "no such file",
          Asking.ask(Asking.HASTY, probes.of(spec, Asking.password(missing, never))).message());
      Asking.Source stuck =
          _ -> {
            try {
              TimeUnit.HOURS.sleep(1);
            } catch (InterruptedException e) {
              throw new IOException(e);
            }
            return "";
          };
      Verdict verdict = Asking.ask(Asking.HASTY, probes.of(spec, Asking.password(stuck, never)));
      assertEquals("no end within 300 ms, connection closed", verdict.message());
      assertThrows(IllegalArgumentException.class, () -> probes.of(spec));
    }
  }
}

package dev.mpp.cli;

import static dev.mpp.Texts.assertContains;
import static dev.mpp.Texts.assertLacks;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.Texts;
import dev.mpp.node.api.FakeControl;
import dev.mpp.node.api.OperatorServer;
import dev.mpp.node.wire.GrpcTransport;
import java.io.IOException;

/** The operators' server on loopback before a node that is played, and commands that ask it. */
public final class OperatorBench implements AutoCloseable {
  public final FakeControl control;
  private final OperatorServer server;
  private final int port;

  /** What a command did. The methods that return it again are assertions. */
  public record Result(int exit, String out, String err) {
    public Result exits(int status) {
      assertEquals(status, exit, this::toString);
      return this;
    }

    /** On standard output. */
    public Result says(String... parts) {
      for (String part : parts) {
        assertTrue(out.contains(part), () -> "\"" + part + "\" is not in the output of " + this);
      }
      return this;
    }

    public Result saysNot(String... parts) {
      assertLacks(out, parts);
      return this;
    }

    /** On standard error. */
    public Result complains(String... parts) {
      assertContains(err, parts);
      return this;
    }

    public Result fits(int columns) {
      assertTrue(out.lines().allMatch(l -> l.length() <= columns), out);
      return this;
    }

    /** Word for word. */
    public void is(int status, String said, String complaint) {
      assertEquals(new Result(status, said, complaint), this);
    }

    /** The same in one line each. */
    public Result flat() {
      return new Result(exit, Texts.flat(out), Texts.flat(err));
    }

    public String all() {
      return out + err;
    }

    public JsonNode json() throws IOException {
      return new ObjectMapper().readTree(out);
    }
  }

  public OperatorBench() {
    this(new FakeControl(), 0);
  }

  /**
   * @param port 0: any
   */
  public OperatorBench(FakeControl control, int port) {
    this.control = control;
    this.server = control.serve(GrpcTransport.plaintext(), port, "test");
    this.port = server.port();
  }

  public int port() {
    return port;
  }

  public String address() {
    return "127.0.0.1:" + port;
  }

  public Shell shell() {
    return Shell.at(address());
  }

  /** See {@link Shell#run}. */
  public Result mpp(String line, Object... values) {
    return shell().run(line, values);
  }

  public Result mpp(String[] words) {
    return typing("", words);
  }

  /** With an operator who types {@code input}. */
  public Result typing(String input, String... words) {
    return shell().typing(input).run("", (Object[]) words);
  }

  @Override
  public void close() {
    server.close();
  }
}

package dev.mpp.node.publish;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.PushConsumerChain;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.util.RedisInputStream;

/**
 * Reads RESP2 replies within the {@link ResponseBudget}. Jedis's own reader allocates whatever
 * length a reply declares. Not thread-safe.
 */
final class BoundedRedisConnection extends Connection {
  BoundedRedisConnection(Socket socket, JedisClientConfig config) {
    super(() -> socket, config);
  }

  @Override
  protected @Nullable Object protocolRead(RedisInputStream in, PushConsumerChain pushConsumers) {
    try {
      return in.peek((byte) '*') ? readArray(in) : readScalar(in);
    } catch (IOException e) {
      throw new JedisConnectionException(e.getMessage(), e);
    }
  }

  private static List<@Nullable Object> readArray(RedisInputStream in) throws IOException {
    int length = Integer.parseInt(readLine(in).substring(1));
    ResponseBudget.reserve((long) length * ResponseBudget.ELEMENT_BYTES);
    List<@Nullable Object> elements = new ArrayList<>();
    for (int i = 0; i < length; i++) {
      elements.add(readScalar(in));
    }
    return elements;
  }

  private static @Nullable Object readScalar(RedisInputStream in) throws IOException {
    return switch (in.readByte()) {
      case '+' -> readLine(in).getBytes(UTF_8);
      case '-' -> throw new JedisDataException(readLine(in));
      case ':' -> Long.parseLong(readLine(in));
      case '$' -> readBulkString(in);
      default ->
          throw new IOException(
              "the reply is nested or of an unknown type; check the kind and address keys in mpp.yml");
    };
  }

  private static byte @Nullable [] readBulkString(RedisInputStream in) throws IOException {
    long length = Long.parseLong(readLine(in));
    if (length == -1) {
      return null;
    }
    ResponseBudget.reserve(length);
    byte[] value = new byte[(int) length];
    new DataInputStream(in).readFully(value);
    var _ = readLine(in);
    return value;
  }

  private static String readLine(RedisInputStream in) throws IOException {
    var line = new ByteArrayOutputStream();
    for (byte next = in.readByte(); next != '\n'; next = in.readByte()) {
      ResponseBudget.reserve(1);
      line.write(next);
    }
    return line.toString(UTF_8).stripTrailing();
  }
}

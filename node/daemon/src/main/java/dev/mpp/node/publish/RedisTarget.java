package dev.mpp.node.publish;

import dev.mpp.node.config.PublishConfig;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future.State;
import java.util.function.Function;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Writes Redis or Valkey with a script that compares the {@link RoutingMark}, sets the keys and
 * announces a new writer in one atomic step. Thread-safe.
 */
final class RedisTarget implements PublishTarget {
  /**
   * KEYS: the mark, then the keys to set. ARGV: the expected mark, the values, the channel and the
   * message. PUBLISH comes last because a replica accepts it but rejects SET.
   */
  private static final String WRITE_SCRIPT =
      """
      if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end
      for i = 2, #KEYS do redis.call('SET', KEYS[i], ARGV[i]) end
      if ARGV[#ARGV] ~= '' then redis.call('PUBLISH', ARGV[#ARGV - 1], ARGV[#ARGV]) end
      return 1
      """;

  /** Like MGET, but returns only the first ARGV[1] bytes of each value. */
  private static final String READ_SCRIPT =
      """
      local values = {}
      for i, key in ipairs(KEYS) do
        values[i] = redis.call('TYPE', key).ok == 'string' and redis.call('GETRANGE', key, 0, ARGV[1] - 1)
      end
      return values
      """;

  private final PublishConfig.Redis settings;
  private final KeyLayout layout;
  private final TargetConnector connector;

  RedisTarget(PublishConfig.Redis settings, TargetConnector connector) {
    this.settings = settings;
    this.connector = connector;
    layout = new KeyLayout(settings.key(), ":");
  }

  @Override
  public State read() throws IOException {
    List<String> keys = layout.keys();
    List<String> maxLength = List.of(Integer.toString(KeyLayout.MAX_VALUE_LENGTH));
    List<?> values = withConnection(redis -> (List<?>) redis.eval(READ_SCRIPT, keys, maxLength));
    Map<String, String> stored = new HashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      if (values.get(i) instanceof String value) {
        stored.put(keys.get(i), KeyLayout.truncate(value));
      }
    }
    return layout.toState(
        stored, changes -> write(stored.getOrDefault(layout.markKey(), ""), changes));
  }

  private boolean write(String expectedMark, Map<String, String> changes) throws IOException {
    List<String> keys = new ArrayList<>(List.of(layout.markKey()));
    List<String> arguments = new ArrayList<>(List.of(expectedMark));
    keys.addAll(changes.keySet());
    arguments.addAll(changes.values());
    arguments.add(settings.channel());
    arguments.add(changes.getOrDefault(layout.key(), ""));
    return withConnection(redis -> redis.eval(WRITE_SCRIPT, keys, arguments)).equals(1L);
  }

  private <T> T withConnection(Function<Jedis, T> command) throws IOException {
    var client =
        DefaultJedisClientConfig.builder()
            .serverDefaultProtocol()
            .database(settings.database())
            .clientSetInfoConfig(ClientSetInfoConfig.DISABLED);
    connector.user().ifPresent(client::user);
    connector.secret().ifPresent(client::password);
    try (Socket plain = connector.connect();
        Socket socket = connector.secure(plain);
        Jedis redis = new Jedis(new BoundedRedisConnection(socket, client.build()))) {
      return command.apply(redis);
    } catch (JedisException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}

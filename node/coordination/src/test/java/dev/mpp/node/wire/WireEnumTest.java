package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.ProtocolMessageEnum;
import dev.mpp.proto.v1.ChangeHistory.Topic;
import dev.mpp.proto.v1.Reach;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WireEnumTest {
  private enum WithExtraConstant {
    GLOBAL,
    WAN,
    LAN,
    NONE,
    ORBIT
  }

  private enum WithoutLan {
    GLOBAL,
    WAN,
    NONE
  }

  private enum Nested {
    OTHER,
    SITE_RESTRICTION,
    PREFERRED_SITE,
    PAUSE
  }

  @Test
  void rejectsConstantOfEitherEnumWithoutPartner() {
    assertThrows(
        IllegalArgumentException.class,
        () -> new WireEnum<>(WithExtraConstant.NONE, Reach.REACH_UNSPECIFIED));
    assertThrows(
        IllegalArgumentException.class,
        () -> new WireEnum<>(WithoutLan.NONE, Reach.REACH_UNSPECIFIED));
  }

  @Test
  void pairsByNameInAnyOrderAndSendsFallbackAsUnspecified() {
    var topics = new WireEnum<>(Nested.OTHER, Topic.TOPIC_UNSPECIFIED);
    assertEquals(Topic.PAUSE, topics.encode(Nested.PAUSE));
    assertEquals(Topic.TOPIC_UNSPECIFIED, topics.encode(Nested.OTHER));
    assertEquals(Nested.OTHER, topics.decode(Topic.UNRECOGNIZED));
    assertThrows(
        IllegalArgumentException.class, () -> topics.decodeKnown(Topic.UNRECOGNIZED, "topic"));
  }

  @ParameterizedTest
  @ValueSource(classes = {ViewCodec.class, TrafficCodec.class, InstanceHeartbeatCodec.class})
  void everyConstantSurvivesEncodingAndKeepsItsReleasedNumber(Class<?> codec) throws Exception {
    List<String> released = Files.readAllLines(Path.of("../../releases/0.2.0/lists/protobuf.txt"));
    int compared = 0;
    for (Field field : codec.getDeclaredFields()) {
      field.setAccessible(true);
      if (field.get(null) instanceof WireEnum<?, ?> table) {
        var domain =
            (Class<?>) ((ParameterizedType) field.getGenericType()).getActualTypeArguments()[0];
        for (Object constant : domain.getEnumConstants()) {
          EnumValueDescriptor value = encodeAndDecode(table, constant);
          String start = value.getFullName() + ": value ";
          for (String line : released.stream().filter(l -> l.startsWith(start)).toList()) {
            assertEquals(line, start + value.getNumber());
            compared++;
          }
        }
      }
    }
    assertTrue(compared > 0);
  }

  @SuppressWarnings("unchecked")
  private static <O extends Enum<O>, W extends Enum<W>> EnumValueDescriptor encodeAndDecode(
      WireEnum<O, W> table, Object constant) {
    W wire = table.encode((O) constant);
    assertEquals(constant, table.decode(wire));
    return ((ProtocolMessageEnum) wire).getValueDescriptor();
  }
}

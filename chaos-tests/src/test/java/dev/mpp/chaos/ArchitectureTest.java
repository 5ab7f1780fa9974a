package dev.mpp.chaos;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import java.io.IOException;
import java.net.Inet6Address;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Who may import whom (docs: architecture). This module sees all the others. */
class ArchitectureTest {
  private static final JavaClasses ALL =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.mpp");

  private static final List<String> ADAPTERS =
      List.of("api", "config", "dns", "http", "ledger", "mysql", "peers", "store", "twin");

  /**
   * Lines that people maintain: main code and what is deployed, without blanks and comments. A
   * total falls, or the commit that raises it says what the rise buys.
   */
  private static final Map<String, Integer> MOST =
      Map.of(
          "core", 19_145,
          "checkpoints", 2_770,
          "dns-responder", 8_300,
          "node", 50_615,
          "deploy", 3_150,
          "chaos-tests", 17_980,
          "lab", 820,
          "testkit", 560);

  private static final Pattern NO_CODE =
      Pattern.compile("\\s*(//.*|/\\*(?!M?!).*|\\*.*|#.*|--.*|<!--.*)?");

  /** What an adapter shows to the loop and to its neighbours. */
  private static final Set<String> CONTRACTS =
      Set.of(
          "dev.mpp.node.http.CounterSource",
          "dev.mpp.node.ledger.Agreement",
          "dev.mpp.node.mysql.MySqlServer");

  private static final DescribedPredicate<JavaClass> OURS = resideInAPackage("dev.mpp..");

  private static final DescribedPredicate<JavaClass> CONTRACT =
      DescribedPredicate.describe(
          "a contract between adapters",
          type -> CONTRACTS.stream().anyMatch(name -> outermost(type).getName().equals(name)));

  private static final DescribedPredicate<JavaClass> SNAPSHOT =
      DescribedPredicate.describe(
          "the snapshot, or what follows from it alone",
          type -> type.getPackageName().equals("dev.mpp.node.snapshot"));

  @Test
  void coreIsJdkAndAnnotationsOnly() {
    classes()
        .that()
        .resideInAPackage("dev.mpp.core..")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage("dev.mpp.core..", "java..", "org.jspecify..")
        .check(ALL);
  }

  @Test
  void coreDoesNoInputOutputAndStartsNoThread() {
    noClasses()
        .that()
        .resideInAPackage("dev.mpp.core..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "java.io",
            "java.nio.file..",
            "java.nio.channels..",
            "java.sql..",
            "java.util.concurrent..")
        .orShould()
        .dependOnClassesThat(
            // Reading an IPv6 literal is pure.
            resideInAPackage("java.net..").and(not(equivalentTo(Inet6Address.class))))
        .orShould()
        .dependOnClassesThat(
            DescribedPredicate.describe("are threads", type -> type.isAssignableTo(Thread.class)))
        .check(ALL);
  }

  @Test
  void coreReadsNoClockAndNoChance() {
    noClasses()
        .that()
        .resideInAPackage("dev.mpp.core..")
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .dependOnClassesThat()
        .haveFullyQualifiedName("java.time.Clock")
        .orShould()
        .callMethod(java.time.Instant.class, "now")
        .orShould()
        .callMethod(Math.class, "random")
        .check(ALL);
  }

  @Test
  void protoImportsNothingOfOurs() {
    noClasses()
        .that()
        .resideInAPackage("dev.mpp.v1..")
        .or()
        .resideInAPackage("dev.mpp.proto..")
        .should()
        .dependOnClassesThat(OURS.and(not(resideInAnyPackage("dev.mpp.v1..", "dev.mpp.proto.."))))
        .allowEmptyShould(true)
        .check(ALL);
  }

  @Test
  void dnsResponderImportsNothingOfOurs() {
    noClasses()
        .that()
        .resideInAPackage("dev.mpp.dns..")
        .should()
        .dependOnClassesThat(OURS.and(not(resideInAPackage("dev.mpp.dns.."))))
        .allowEmptyShould(true)
        .check(ALL);
  }

  /** The libraries are the clients of what is probed: MySQL, DNS, gRPC. */
  @Test
  void checkpointsImportsCoreAndItsClientsOnly() {
    classes()
        .that()
        .resideInAPackage("dev.mpp.checkpoints..")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "dev.mpp.checkpoints..",
            "dev.mpp.core..",
            "java..",
            "javax.net..",
            "org.jspecify..",
            "com.mysql.cj..",
            "org.xbill.DNS..",
            "io.grpc..",
            "io.netty..",
            "com.google.protobuf..")
        .allowEmptyShould(true)
        .check(ALL);
  }

  /** Adapters meet in core types, the contracts and NodeSnapshot; only the loop sees them all. */
  @TestFactory
  List<DynamicTest> adaptersDoNotImportEachOther() {
    return ADAPTERS.stream()
        .map(
            name ->
                DynamicTest.dynamicTest(
                    name,
                    () -> {
                      String own = "dev.mpp.node." + name + "..";
                      noClasses()
                          .that()
                          .resideInAPackage(own)
                          .should()
                          .dependOnClassesThat(
                              resideInAPackage("dev.mpp.node..")
                                  .and(not(resideInAPackage(own)))
                                  .and(not(CONTRACT))
                                  .and(not(resideInAPackage("dev.mpp.node.wire..")))
                                  .and(not(SNAPSHOT)))
                          .allowEmptyShould(true)
                          .check(ALL);
                    }))
        .toList();
  }

  /** Those that log in to servers, ask name servers, or know the files of a node. */
  private static final DescribedPredicate<JavaClass> TOOLS =
      resideInAnyPackage(
          "dev.mpp.cli.config..",
          "dev.mpp.cli.dns..",
          "dev.mpp.cli.drill..",
          "dev.mpp.cli.mysql..",
          "dev.mpp.cli.plan..",
          "dev.mpp.cli.token..");

  @Test
  void cliTalksTheWireOnly() {
    classes()
        .that(resideInAPackage("dev.mpp.cli..").and(not(TOOLS)))
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "dev.mpp.cli..",
            "dev.mpp.v1..",
            "dev.mpp.proto..",
            "dev.mpp.access..",
            "dev.mpp.tls..",
            "dev.mpp.certs..",
            "dev.mpp.core.text..",
            "dev.mpp.json..",
            "java..",
            "javax.net.ssl..",
            "sun.misc..", // a signal says that the terminal has another size
            "io.grpc..",
            "io.netty..",
            "com.google.protobuf..",
            "com.google.common..",
            "picocli..",
            "com.fasterxml.jackson..",
            "org.jspecify..")
        .allowEmptyShould(true)
        .check(ALL);
  }

  /** Shared by the daemon and the command line, so it may know neither. */
  @Test
  void certificatesAreJdkOnlyAndOneLibraryThatSigns() {
    classes()
        .that()
        .resideInAPackage("dev.mpp.tls..")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "dev.mpp.tls..",
            "java..",
            "javax.net.ssl..",
            "javax.security.auth.x500..",
            "org.jspecify..")
        .check(ALL);
    classes()
        .that()
        .resideInAPackage("dev.mpp.certs..")
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "dev.mpp.certs..",
            "dev.mpp.tls..",
            "java..",
            "javax.security.auth.x500..",
            "org.bouncycastle..",
            "org.jspecify..")
        .check(ALL);
  }

  @Test
  void onlyToolsAndChaosTestsImportNode() {
    noClasses()
        .that(
            OURS.and(not(resideInAnyPackage("dev.mpp.node..", "dev.mpp.chaos.."))).and(not(TOOLS)))
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.mpp.node..")
        .orShould()
        .dependOnClassesThat()
        .resideInAPackage("dev.mpp.chaos..")
        .check(ALL);
  }

  @Test
  void nodeDoesNotImportChaosTests() {
    noClasses()
        .that()
        .resideInAPackage("dev.mpp.node..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.mpp.chaos..")
        .check(ALL);
  }

  /** The judge shares no code with the defendant. */
  @Test
  void checkersImportNothingOfOurs() {
    noClasses()
        .that()
        .resideInAPackage("dev.mpp.chaos.check..")
        .should()
        .dependOnClassesThat(OURS.and(not(resideInAPackage("dev.mpp.chaos.check.."))))
        .check(ALL);
  }

  @Test
  void clientsAndScriptsKnowNothingOfMpp() {
    noClasses()
        .that(
            resideInAPackage("dev.mpp.chaos..")
                .and(
                    not(
                        resideInAnyPackage(
                            "dev.mpp.chaos.sim..",
                            "dev.mpp.chaos.bench..",
                            "dev.mpp.chaos.broken.."))))
        .should()
        .dependOnClassesThat(
            OURS.and(not(resideInAnyPackage("dev.mpp.chaos..", "dev.mpp.servers.."))))
        .check(ALL);
  }

  @Test
  void noModuleGrowsUnnoticed() throws IOException {
    Map<String, Long> larger = new TreeMap<>();
    for (Map.Entry<String, Integer> module : MOST.entrySet()) {
      long lines = lines(Path.of("..", module.getKey()));
      if (lines > module.getValue()) {
        larger.put(module.getKey(), lines);
      }
    }
    assertEquals(Map.of(), larger);
  }

  private static long lines(Path module) throws IOException {
    long lines = 0;
    try (Stream<Path> files = Files.walk(module)) {
      for (Path file : files.filter(Files::isRegularFile).filter(maintained(module)).toList()) {
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        lines += text.lines().filter(line -> !NO_CODE.matcher(line).matches()).count();
      }
    }
    return lines;
  }

  private static Predicate<Path> maintained(Path module) {
    boolean all = module.endsWith("deploy");
    return file -> {
      String path = module.relativize(file).toString();
      return !path.startsWith("target") && (all || path.startsWith("src/main"));
    };
  }

  @Test
  void noTwoPackagesNeedEachOther() {
    Map<String, Set<String>> needs = new TreeMap<>();
    for (JavaClass type : ALL) {
      for (Dependency d : type.getDirectDependenciesFromSelf()) {
        String other = d.getTargetClass().getBaseComponentType().getPackageName();
        if (other.startsWith("dev.mpp.") && !other.equals(type.getPackageName())) {
          needs.computeIfAbsent(type.getPackageName(), p -> new TreeSet<>()).add(other);
        }
      }
    }
    // What needs nothing that is left goes, until only circles are there, and who needs them.
    boolean fewer = true;
    while (fewer) {
      needs.values().forEach(others -> others.retainAll(needs.keySet()));
      fewer = needs.values().removeIf(Set::isEmpty);
    }
    assertEquals(Map.of(), needs);
  }

  /** A rule that never fails proves nothing. */
  @Test
  void theRulesBite() {
    ArchRule noInputOutput =
        noClasses()
            .that()
            .resideInAPackage("dev.mpp.chaos.demo..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("java.nio.file..");
    assertThrows(AssertionError.class, () -> noInputOutput.check(ALL));
  }

  private static JavaClass outermost(JavaClass type) {
    return type.getEnclosingClass().map(ArchitectureTest::outermost).orElse(type);
  }
}

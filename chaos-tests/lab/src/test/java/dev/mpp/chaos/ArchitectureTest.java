package dev.mpp.chaos;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.net.Inet6Address;
import java.time.Clock;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Enforces the package dependency rules of docs/architecture.md. The test lives here because this
 * module depends on all the others.
 */
class ArchitectureTest {
  private static final JavaClasses PRODUCTION_CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.mpp");

  /** The types that adapters expose to the event loop and to other adapters. */
  private static final Set<String> CONTRACTS =
      Set.of(
          "dev.mpp.node.config.OpenIdConfig",
          "dev.mpp.node.config.Secret",
          "dev.mpp.node.leasestore.LeaseStore",
          "dev.mpp.node.mysql.MySqlServer",
          "dev.mpp.node.reconcile.Reconciler",
          "dev.mpp.node.mysql.account.PasswordSource");

  /** Needed only for compilation. */
  private static final String RECORD_ANNOTATIONS = "io.soabase.recordbuilder.core";

  private static final DescribedPredicate<JavaClass> MPP_CLASSES = inPackages("dev.mpp..");
  private static final DescribedPredicate<JavaClass> CORE = inPackages("dev.mpp.core..");

  private static final DescribedPredicate<JavaClass> VIEW = inPackages("dev.mpp.view..");

  /** The code that the simulator runs, which must therefore be deterministic. */
  private static final DescribedPredicate<JavaClass> PURE = CORE.or(VIEW);

  private static final DescribedPredicate<JavaClass> CONTRACT =
      DescribedPredicate.describe(
          "a contract between adapters",
          type -> CONTRACTS.stream().anyMatch(name -> outermost(type).getName().equals(name)));

  private static DescribedPredicate<JavaClass> inPackages(String... packages) {
    return resideInAnyPackage(packages);
  }

  private static DescribedPredicate<JavaClass> mppClassesExcept(String... packages) {
    return MPP_CLASSES.and(not(inPackages(packages)));
  }

  private static void mayUseOnly(DescribedPredicate<JavaClass> source, String... packages) {
    classes()
        .that(source)
        .should()
        .onlyDependOnClassesThat(inPackages(packages))
        .check(PRODUCTION_CLASSES);
  }

  private static void mustNotUse(
      DescribedPredicate<JavaClass> source, DescribedPredicate<JavaClass> forbidden) {
    noClasses().that(source).should().dependOnClassesThat(forbidden).check(PRODUCTION_CLASSES);
  }

  @Test
  void coreIsJdkAndAnnotationsOnly() {
    mayUseOnly(CORE, "dev.mpp.core..", "java..", "org.jspecify..", RECORD_ANNOTATIONS);
  }

  @Test
  void viewUsesOnlyCore() {
    mayUseOnly(
        VIEW, "dev.mpp.view..", "dev.mpp.core..", "java..", "org.jspecify..", RECORD_ANNOTATIONS);
  }

  @Test
  void coreAndViewDoNoInputOutputAndStartNoThread() {
    mustNotUse(PURE, inPackages("java.io", "java.nio.file..", "java.nio.channels..", "java.sql.."));
    // Reading an IPv6 literal is pure.
    mustNotUse(PURE, inPackages("java.net..").and(not(equivalentTo(Inet6Address.class))));
    mustNotUse(PURE, inPackages("java.util.concurrent..").or(assignableTo(Thread.class)));
  }

  @Test
  void coreAndViewUseNoClockOrRandomness() {
    mustNotUse(PURE, equivalentTo(Clock.class));
    noClasses().that(PURE).should().callMethod(System.class, "nanoTime").check(PRODUCTION_CLASSES);
    noClasses()
        .that(PURE)
        .should()
        .callMethod(System.class, "currentTimeMillis")
        .check(PRODUCTION_CLASSES);
    noClasses().that(PURE).should().callMethod(Instant.class, "now").check(PRODUCTION_CLASSES);
    noClasses().that(PURE).should().callMethod(Math.class, "random").check(PRODUCTION_CLASSES);
  }

  @Test
  void adminUsesOnlyServerAccessAndCore() {
    mustNotUse(
        inPackages("dev.mpp.node.admin.."),
        mppClassesExcept(
            "dev.mpp.node.admin..",
            "dev.mpp.node.mysql..",
            "dev.mpp.mysqlguard..",
            "dev.mpp.core.."));
  }

  @Test
  void configUsesNeitherDaemonNorAdminNorView() {
    mustNotUse(
        inPackages("dev.mpp.node.config..", "dev.mpp.access.."),
        mppClassesExcept(
            "dev.mpp.node.config..",
            "dev.mpp.access..",
            "dev.mpp.node.mysql.account..",
            "dev.mpp.tls..",
            "dev.mpp.dns..",
            "dev.mpp.proto..",
            "dev.mpp.core.."));
  }

  @Test
  void protoHasNoMppDependencies() {
    mustNotUse(
        inPackages("dev.mpp.v1..", "dev.mpp.proto.."),
        mppClassesExcept("dev.mpp.v1..", "dev.mpp.proto.."));
  }

  @Test
  void clientLibraryUsesOnlyJdkHikariCpAndDriver() {
    mayUseOnly(
        inPackages("dev.mpp.client.."),
        "dev.mpp.client..",
        "java..",
        "javax.sql..",
        "javax.net..",
        "com.mysql.cj..", // Optional: only Connector/J loads the socket factory written for it.
        "com.zaxxer.hikari",
        "com.zaxxer.hikari.pool",
        "org.jspecify..");
  }

  @Test
  void routerUsesOnlyNettyAndSharedWatcher() {
    mayUseOnly(
        inPackages("dev.mpp.client.routing"),
        "dev.mpp.client.routing",
        "java..",
        "javax.net..",
        "org.jspecify..");
    mayUseOnly(
        inPackages("dev.mpp.router.."),
        "dev.mpp.router..",
        "dev.mpp.client.routing",
        "java..",
        "javax.net..",
        "com.sun.management",
        "io.netty..",
        "org.jspecify..");
  }

  @Test
  void dnsResponderHasNoMppDependencies() {
    mustNotUse(inPackages("dev.mpp.dns.."), mppClassesExcept("dev.mpp.dns.."));
  }

  @Test
  void connectionGuardHasNoMppDependencies() {
    mustNotUse(inPackages("dev.mpp.mysqlguard.."), mppClassesExcept("dev.mpp.mysqlguard.."));
  }

  /** The allowed libraries are clients for the probed protocols: MySQL, DNS and gRPC. */
  @Test
  void checkpointsImportsCoreAndItsClientsOnly() {
    mayUseOnly(
        inPackages("dev.mpp.checkpoints.."),
        "dev.mpp.checkpoints..",
        "dev.mpp.core..",
        "java..",
        "javax.crypto..",
        "javax.net..",
        "jdk.net..",
        "org.jspecify..",
        "dev.mpp.mysqlguard..",
        "org.xbill.DNS..",
        "io.grpc..",
        "io.netty..",
        "com.google.protobuf..");
  }

  /**
   * Adapters share only core types, the contracts and the view. Only the event loop depends on all
   * adapters.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "api",
        "config",
        "dns",
        "http",
        "leasestore",
        "mysql",
        "peers",
        "store",
        "instance"
      })
  void adaptersDoNotImportEachOther(String name) {
    String adapterPackage = "dev.mpp.node." + name + "..";
    var allowed =
        inPackages(
                adapterPackage,
                "dev.mpp.node.wire..",
                "dev.mpp.node.metrics",
                "dev.mpp.node.history",
                "dev.mpp.node.routing")
            .or(CONTRACT);
    mustNotUse(inPackages(adapterPackage), inPackages("dev.mpp.node..").and(not(allowed)));
  }

  /**
   * CLI code that starts a node or a router, logs in to servers, queries name servers or accesses a
   * node's files.
   */
  private static final DescribedPredicate<JavaClass> TOOLS =
      inPackages(
              "dev.mpp.cli.config..",
              "dev.mpp.cli.dns..",
              "dev.mpp.cli.drill..",
              "dev.mpp.cli.init..",
              "dev.mpp.cli.install..",
              "dev.mpp.cli.mysql..",
              "dev.mpp.cli.plan..",
              "dev.mpp.cli.router..",
              "dev.mpp.cli.token..",
              "dev.mpp.cli.training..")
          .or(nameMatching("dev[.]mpp[.]cli[.](Main|NodeCommand)"));

  @Test
  void cliReachesNodesOnlyThroughApi() {
    mayUseOnly(
        inPackages("dev.mpp.cli..").and(not(TOOLS)),
        "dev.mpp.cli..",
        "dev.mpp.v1..",
        "dev.mpp.proto..",
        "dev.mpp.access..",
        "dev.mpp.tls..",
        "dev.mpp.certs..",
        "dev.mpp.core.check..",
        "dev.mpp.core.text..",
        "dev.mpp.json..",
        "java..",
        "javax.net.ssl..",
        "sun.misc..", // for the terminal resize signal
        "io.grpc..",
        "io.netty..",
        "com.google.protobuf..",
        "com.google.common..",
        "picocli..",
        "com.fasterxml.jackson..",
        "org.yaml.snakeyaml..",
        "org.jspecify..");
  }

  /** The daemon and the CLI share this code, so it must depend on neither. */
  @Test
  void certificateCodeUsesOnlyJdkAndBouncyCastle() {
    mayUseOnly(
        inPackages("dev.mpp.tls.."),
        "dev.mpp.tls..",
        "java..",
        "javax.net.ssl..",
        "javax.security.auth.x500..",
        "org.bouncycastle..",
        "org.jspecify..");
    mayUseOnly(
        inPackages("dev.mpp.certs.."),
        "dev.mpp.certs..",
        "dev.mpp.tls..",
        "java..",
        "javax.security.auth.x500..",
        "org.bouncycastle..",
        "org.jspecify..");
  }

  @Test
  void onlyToolsAndChaosTestsImportNode() {
    String[] restrictedPackages = {"dev.mpp.node..", "dev.mpp.chaos.."};
    mustNotUse(
        mppClassesExcept(restrictedPackages).and(not(TOOLS)), inPackages(restrictedPackages));
  }

  @Test
  void nodeDoesNotImportChaosTests() {
    mustNotUse(inPackages("dev.mpp.node.."), inPackages("dev.mpp.chaos.."));
  }

  /** The checkers must share no code with the system under test. */
  @Test
  void checkersHaveNoMppDependencies() {
    mustNotUse(inPackages("dev.mpp.chaos.check.."), mppClassesExcept("dev.mpp.chaos.check.."));
  }

  @Test
  void clientsAndScriptsUseNoMppInternals() {
    var whiteBoxTools =
        inPackages("dev.mpp.chaos.sim..", "dev.mpp.chaos.bench..", "dev.mpp.chaos.bugs..");
    mustNotUse(
        inPackages("dev.mpp.chaos..").and(not(whiteBoxTools)),
        mppClassesExcept("dev.mpp.chaos..", "dev.mpp.servers.."));
  }

  @Test
  void packagesHaveNoDependencyCycles() {
    Map<String, Set<String>> dependencies = new TreeMap<>();
    for (JavaClass type : PRODUCTION_CLASSES) {
      for (Dependency d : type.getDirectDependenciesFromSelf()) {
        String targetPackage = d.getTargetClass().getBaseComponentType().getPackageName();
        if (targetPackage.startsWith("dev.mpp.") && !targetPackage.equals(type.getPackageName())) {
          dependencies
              .computeIfAbsent(type.getPackageName(), p -> new TreeSet<>())
              .add(targetPackage);
        }
      }
    }
    // Repeatedly remove packages without remaining dependencies. Only cycles and their dependents
    // are left.
    boolean removedAny = true;
    while (removedAny) {
      dependencies.values().forEach(targets -> targets.retainAll(dependencies.keySet()));
      removedAny = dependencies.values().removeIf(Set::isEmpty);
    }
    assertEquals(Map.of(), dependencies);
  }

  @Test
  void serviceComponentsHaveNoDependencyCycles() {
    SliceAssignment byTopLevelClass =
        new SliceAssignment() {
          @Override
          public SliceIdentifier getIdentifierOf(JavaClass type) {
            return inPackages("dev.mpp.core.service..").test(type)
                ? SliceIdentifier.of(outermost(type.getBaseComponentType()).getName())
                : SliceIdentifier.ignore();
          }

          @Override
          public String getDescription() {
            return "the top-level classes of core.service";
          }
        };
    slices().assignedFrom(byTopLevelClass).should().beFreeOfCycles().check(PRODUCTION_CLASSES);
  }

  @Test
  void serviceContextContainsNoCoordinator() {
    var basicState =
        inPackages(
            "dev.mpp.core.service.state",
            "dev.mpp.core.service.server",
            "dev.mpp.core.service.writability",
            "dev.mpp.core.service.command");
    mustNotUse(basicState, inPackages("dev.mpp.core.service..").and(not(basicState)));
  }

  @Test
  void fencingDependsOnNeitherPromotionNorEligibility() {
    noClasses()
        .that()
        .resideInAPackage("dev.mpp.core.service.fencing")
        .should()
        .transitivelyDependOnClassesThat(
            inPackages("dev.mpp.core.service.promotion", "dev.mpp.core.service.eligibility"))
        .check(PRODUCTION_CLASSES);
  }

  @Test
  void fencingPromotionAndHandoverDoNotDependOnFailsafeMode() {
    mustNotUse(
        inPackages(
            "dev.mpp.core.service.fencing",
            "dev.mpp.core.service.promotion",
            "dev.mpp.core.service.lifecycle",
            "dev.mpp.core.service.continuity",
            "dev.mpp.core.service.singlesite"),
        inPackages("dev.mpp.core.service.failsafe"));
  }

  @Test
  void serviceComponentsKeepMutableFieldsPrivate() {
    fields()
        .that()
        .areDeclaredInClassesThat(inPackages("dev.mpp.core.service.."))
        .and()
        .areNotFinal()
        .should()
        .bePrivate()
        .check(PRODUCTION_CLASSES);
  }

  /** Proves that the rule helpers can fail. */
  @Test
  void rulesDetectViolations() {
    var demo = inPackages("dev.mpp.chaos.demo..");
    assertThrows(AssertionError.class, () -> mustNotUse(demo, inPackages("java.nio.file..")));
    assertThrows(AssertionError.class, () -> mayUseOnly(demo, "dev.mpp.."));
  }

  private static JavaClass outermost(JavaClass type) {
    return type.getEnclosingClass().map(ArchitectureTest::outermost).orElse(type);
  }
}

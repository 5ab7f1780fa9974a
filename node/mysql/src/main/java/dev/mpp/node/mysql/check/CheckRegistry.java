package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.check.ServerCheck.ServerUsage;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Lists the server checks of {@code mpp mysql check}, {@code mpp init} and {@code mpp ready}.
 * Findings of equal severity are reported in the order of this list. Thread-safe.
 */
final class CheckRegistry {
  private static final List<Registration> CHECKS =
      List.of(
          register(UnsupportedClusterCheck::new, Scope.POOL_MEMBER, Scope.GALERA_MEMBER),
          register(GaleraCheck::new, Scope.GALERA_MEMBER),
          register(InstalledSchemaCheck::new, Scope.READINESS),
          register(
              ServerSupportCheck::new, Scope.POOL_MEMBER, Scope.EXTERNAL_REPLICA, Scope.READINESS),
          register(ReadOnlyBypassCheck::forInspection, Scope.READINESS),
          register(SchemaContentCheck::new, Scope.READINESS),
          register(DurabilityCheck::new, Scope.READINESS),
          register(ReplicationLoginCheck::new, Scope.READINESS),
          register(ChannelCertificateCheck::new, Scope.READINESS),
          register(StopHookCheck::new, Scope.READINESS),
          register(SettingCheck::new, Scope.POOL_MEMBER),
          register(ApplierAccountCheck::new, Scope.POOL_MEMBER),
          register(BinlogFilterCheck::new, Scope.POOL_MEMBER),
          register(GtidLengthCheck::new, Scope.POOL_MEMBER, Scope.READINESS),
          register(ReplicationFilterCheck::new, Scope.POOL_MEMBER),
          register(NameResolutionCheck::new, Scope.POOL_MEMBER),
          register(ApplicationEventCheck::new, Scope.POOL_MEMBER),
          register(ExternalReplicaCheck::new, Scope.EXTERNAL_REPLICA),
          register(SchemaObjectCheck::new, Scope.POOL_MEMBER, Scope.EXTERNAL_REPLICA),
          register(AccountCheck::new, Scope.POOL_MEMBER, Scope.EXTERNAL_REPLICA),
          register(RejoinAccountCheck::new, Scope.POOL_MEMBER, Scope.READINESS),
          register(ProbeAccountCheck::new, Scope.POOL_MEMBER),
          register(FenceBypassCheck::new, Scope.POOL_MEMBER),
          register(DefinerCheck::new, Scope.POOL_MEMBER, Scope.READINESS),
          register(AdministratorRoleCheck::new, Scope.POOL_MEMBER, Scope.READINESS),
          register(SchemaAccessCheck::new, Scope.POOL_MEMBER, Scope.READINESS),
          register(LockHolderCheck::new, Scope.POOL_MEMBER),
          register(ReplicationCheck::new, Scope.POOL_MEMBER),
          register(OutsideChannelCheck::new, Scope.POOL_MEMBER, Scope.READINESS),
          register(InitSqlCheck::new, Scope.POOL_MEMBER),
          register(ApplicationTableCheck::new, Scope.POOL_MEMBER),
          register(ClonePluginCheck::new, Scope.POOL_MEMBER),
          register(InitRplRoleCheck::new, Scope.POOL_MEMBER),
          register(EncryptionCheck::new, Scope.POOL_MEMBER, Scope.GALERA_MEMBER));

  /** Where a check runs. */
  enum Scope {
    /** In {@link ServerCheck}, for a pool member of a service that uses replication. */
    POOL_MEMBER,
    /** In {@link ServerCheck}, for a member of a service with {@code logic: cluster}. */
    GALERA_MEMBER,
    /** In {@link ServerCheck}, for a replica outside the pools. */
    EXTERNAL_REPLICA,
    /**
     * In {@link ServerInspector}, about every 10 s with MPP's account. An error makes the service
     * DEGRADED and blocks an unforced switchover.
     */
    READINESS;

    /** Returns the scope that {@link ServerCheck} applies to a server. */
    static Scope of(Requirements requirements) {
      if (requirements.usage() == ServerUsage.EXTERNAL_REPLICA) {
        return EXTERNAL_REPLICA;
      }
      return switch (requirements.kind()) {
        case FAILOVER -> POOL_MEMBER;
        case CLUSTER -> GALERA_MEMBER;
      };
    }
  }

  private record Registration(Supplier<Check> factory, Set<Scope> scopes) {}

  private CheckRegistry() {}

  private static Registration register(Supplier<Check> factory, Scope... scopes) {
    return new Registration(factory, Set.of(scopes));
  }

  /** Returns new instances of the scope's checks, for use with one server. */
  static List<Check> createChecks(Scope scope) {
    return CHECKS.stream()
        .filter(registration -> registration.scopes().contains(scope))
        .map(registration -> registration.factory().get())
        .toList();
  }
}

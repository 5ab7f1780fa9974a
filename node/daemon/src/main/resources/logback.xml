<!-- MPP's default logging. To replace this file, see docs/how-to/monitoring.md#configure-logging. -->
<configuration>
  <include resource="dev/mpp/logging/defaults.xml"/>
  <include resource="dev/mpp/logging/stderr-${MPP_LOG_FORMAT:-text}.xml"/>
</configuration>

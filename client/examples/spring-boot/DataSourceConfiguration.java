package example;

import com.zaxxer.hikari.HikariConfig;
import dev.mpp.client.MppDataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration
class DataSourceConfiguration {
  @Bean
  @ConfigurationProperties("spring.datasource.hikari")
  HikariConfig poolConfig() {
    return new HikariConfig();
  }

  @Bean
  MppDataSource dataSource(
      HikariConfig poolConfig,
      @Value("${mpp.service}") String service,
      @Value("${mpp.nodes}") String[] nodes,
      @Value("${mpp.allowed-servers}") String[] servers) {
    return MppDataSource.builder(service).nodes(nodes).allowedServers(servers).build(poolConfig);
  }
}

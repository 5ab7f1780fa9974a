package dev.mpp.node.config;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The HTTPS listener for remote access to the dashboard and API.
 *
 * @param port the TCP port at the site's address
 * @param certificate a PEM certificate followed by any intermediates
 * @param key an unencrypted key in PEM format
 * @param openid an identity provider accepted in addition to access tokens
 */
public record HttpsConfig(
    @ConfigKey("port") int port,
    @ConfigKey("certificate") Path certificate,
    @ConfigKey("key") Path key,
    @ConfigKey("openid") Optional<OpenIdConfig> openid) {}

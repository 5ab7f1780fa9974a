/** Publishes each service's routing to proxies and key-value stores. See ADR 51. */
@NullMarked
package dev.mpp.node.publish;

import org.jspecify.annotations.NullMarked;

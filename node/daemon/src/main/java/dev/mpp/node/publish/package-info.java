/**
 * Publishes each service's routing to proxies and key-value stores. See
 * docs/concepts/routing.md#publishers.
 */
@NullMarked
package dev.mpp.node.publish;

import org.jspecify.annotations.NullMarked;

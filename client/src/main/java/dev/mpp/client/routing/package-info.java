/**
 * Watches the routing API of a service's nodes, for the connection pool and for {@code mpp router}.
 * Needs only the JDK. Not an API for applications: any release may change it.
 */
@NullMarked
package dev.mpp.client.routing;

import org.jspecify.annotations.NullMarked;

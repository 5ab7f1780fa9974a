/** The client library for Java applications. Start with {@link dev.mpp.client.MppDataSource}. */
@NullMarked
package dev.mpp.client;

import org.jspecify.annotations.NullMarked;

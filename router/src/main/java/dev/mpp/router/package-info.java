/**
 * A TCP proxy beside the application, which turns every role change into one lost connection
 * followed by a slow login. It forwards bytes or closes connections: it holds no password, does not
 * terminate TLS, never repeats a statement and never invents a packet. No safety rule depends on
 * it.
 *
 * <p>{@link dev.mpp.router.Router} is the entry point. One event loop owns all state.
 */
@NullMarked
package dev.mpp.router;

import org.jspecify.annotations.NullMarked;

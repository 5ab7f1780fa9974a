/** Connects clients to servers and forwards their bytes. Knows nothing about nodes or roles. */
@NullMarked
package dev.mpp.router.session;

import org.jspecify.annotations.NullMarked;

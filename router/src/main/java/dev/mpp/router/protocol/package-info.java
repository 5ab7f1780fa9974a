/** Follows the MySQL client/server protocol far enough to know when a connection may be closed. */
@NullMarked
package dev.mpp.router.protocol;

import org.jspecify.annotations.NullMarked;

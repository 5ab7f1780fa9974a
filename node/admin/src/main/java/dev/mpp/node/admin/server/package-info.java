/**
 * Inspects and configures whole servers: replication setup, errant GTIDs, pool membership, XA
 * completion, password rotation and uninstalling.
 */
@NullMarked
package dev.mpp.node.admin.server;

import org.jspecify.annotations.NullMarked;

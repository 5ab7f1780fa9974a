/**
 * Procedures that an administrator runs on servers. This package holds the sessions, lock, disk
 * reserve and refusals that its subpackages share.
 */
@NullMarked
package dev.mpp.node.admin;

import org.jspecify.annotations.NullMarked;

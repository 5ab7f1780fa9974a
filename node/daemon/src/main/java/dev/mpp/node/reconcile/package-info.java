/**
 * The retry and reporting loop that keeps name servers, proxies and key-value stores up to date.
 */
@NullMarked
package dev.mpp.node.reconcile;

import org.jspecify.annotations.NullMarked;

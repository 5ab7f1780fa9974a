/**
 * Test clients that resolve the service name through DNS and connect to MySQL. They are independent
 * of MPP's code.
 */
@NullMarked
package dev.mpp.chaos.client;

import org.jspecify.annotations.NullMarked;

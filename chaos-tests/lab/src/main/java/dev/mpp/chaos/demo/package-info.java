/**
 * The single-machine demo. A supervisor runs two sites with real MariaDB servers, a witness and
 * checkpoint targets, and lets the user inject faults.
 */
@NullMarked
package dev.mpp.chaos.demo;

import org.jspecify.annotations.NullMarked;

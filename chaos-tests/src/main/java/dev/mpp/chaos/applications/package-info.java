/**
 * Real programs with the connection pools that people have, beside a lab that is broken: how long
 * their writes fail.
 */
@NullMarked
package dev.mpp.chaos.applications;

import org.jspecify.annotations.NullMarked;
